// This file defines the messages between nodes and their encoded sizes, which the transport keeps to and the
// simulator counts. The runtime has decrypted and verified every message that arrives here.

/// An encrypted UDP packet of at most 1200 bytes, for probes, gossip and other short messages
/// (LinksAndKeys.md, Frames and datagrams).
public struct Datagram: Equatable, Sendable {
    /// The payload of a datagram.
    public enum Message: Equatable, Sendable {
        /// Requests an ack with this nonce.
        case ping(UInt64)
        /// Answers a ping with its nonce. It is also relayed for an indirect probe.
        case ack(UInt64)
        /// Asks the receiver to ping a node, and to answer with an ack or nack of this nonce.
        case pingRequest(NodeID, UInt64)
        /// The relay lives but the target has not answered it (Lifeguard section IV-A).
        case nack(UInt64)
        /// Carries no payload besides the datagram's rumours.
        case gossip
        /// The digests of the sender's member table and key table.
        case digest(MemberTable.Root, keys: UInt64)
        /// Reports that a datagram for this node id reached a different node.
        case notMe(NodeID)
        /// Asks whether another process with the sender's key runs at this address.
        case echo(UInt64)
        /// Answers an echo with the uptime in seconds, which decides which clone exits.
        case echoReply(UInt64, seniority: UInt32)
        /// Try to connect to `target`, and say whether its host refuses.
        case dialRequest(NodeID, UInt64)
        case dialReport(UInt64, refused: Bool)
        /// A job's header changed (Jobs.md, The job table).
        case job(JobRumour)
    }

    public let sender: NodeID
    public let start: StartID
    public let target: NodeID
    public let message: Message
    public var rumours: [Rumour]

    public init(sender: NodeID, start: StartID, target: NodeID, message: Message, rumours: [Rumour] = []) {
        self.sender = sender
        self.start = start
        self.target = target
        self.message = message
        self.rumours = rumours
    }

    /// The fixed bytes of a datagram: IPv4 and UDP 28; version 1 and key id 4 in plaintext; nonce 24 and tag
    /// 16; sender, start id and target 24; message tag 1.
    public static let overhead = 28 + 5 + 40 + 24 + 1

    /// Bytes on the wire, IP and UDP headers included.
    public var encodedSize: Int {
        var size = Datagram.overhead + message.encodedSize
        for rumour in rumours { size += rumour.encodedSize }
        return size
    }
}

extension Datagram.Message {
    /// The size in bytes of the largest message that shares a datagram with rumours, which is `digest`.
    static let maxBesideRumours = 28

    /// Bytes of the message's own fields.
    var encodedSize: Int {
        switch self {
        case .ping, .ack, .nack, .echo, .notMe: 8
        case .pingRequest, .dialRequest: 19
        case .gossip: 1
        case .digest: 28
        case .echoReply: 13
        case .dialReport: 12
        case .job: JobRumour.encodedSize
        }
    }
}

/// One row of a table as anti-entropy carries it.
public struct TableEntry: Equatable, Sendable {
    public let record: AliveRecord
    public let version: Version
    public let status: MemberStatus
    /// Whether a dead member announced its shutdown.
    public let hasShutDown: Bool

    public init(record: AliveRecord, version: Version, status: MemberStatus, hasShutDown: Bool = false) {
        self.hasShutDown = hasShutDown
        self.record = record
        self.version = version
        self.status = status
    }

    /// The size in bytes: the record, 8 for version and status, 6 for framing, and 2 for a shutdown.
    public var encodedSize: Int { record.encodedSize + (hasShutDown ? 16 : 14) }
}

/// A message on a link, in order and sealed by the session (LinksAndKeys.md, Frames and datagrams).
public enum Frame: Equatable, Sendable {
    /// The first frame of both sides: who I am, my digests, what I believe of you, and where I see you.
    case hello(AliveRecord, MemberTable.Root, keys: UInt64, ofYou: Rumour?, seenAt: Address?)
    /// A datagram's content, when datagrams do not get through.
    case packet(Datagram.Message, [Rumour])
    /// The 256 bucket digests of the sender's member table, sent after the root digests differed.
    case buckets([UInt64])
    /// My rows in the buckets that differ; `wanted` asks for yours in them.
    case entries([TableEntry], wanted: [UInt8])
    /// The sender's key table, sent after the key digests differed.
    case keys(KeyTable)
    /// A message about one job.
    case job(JobMessage)
    /// A message that synchronises job tables.
    case jobTable(JobTableMessage)
    /// A message about the permits for requests to limited hosts.
    case permits(PermitMessage)
    /// A message that synchronises the names of results.
    case names(NameMessage)
    /// A message about opening connections.
    case dialling(DialMessage)

    /// Bytes on the wire: length 4, type and stream 5, tag 16, TCP and IP headers 40, the content, and 4 that
    /// say what it is.
    public var encodedSize: Int {
        let content =
            switch self {
            case .hello(let record, _, _, let rumour, let seen):
                record.encodedSize + 32 + (rumour?.encodedSize ?? 0) + (seen?.text.utf8.count ?? 0)
            case .packet(let message, let rumours):
                message.encodedSize + rumours.reduce(1) { $0 + $1.encodedSize }
            case .buckets(let digests): 3 + 8 * digests.count
            case .entries(let entries, let wanted): entries.reduce(3 + wanted.count) { $0 + $1.encodedSize }
            case .keys(let table): table.encodedSize
            case .job(let message): message.encodedSize
            case .jobTable(let message): message.encodedSize
            case .permits(let message): message.encodedSize
            case .names(let message): message.encodedSize
            case .dialling(.dialBack): 2
            case .dialling(.reached(let address)): 2 + address.text.utf8.count
            }
        return 69 + content
    }
}
