public import Cluster

/// A network event that the transport reports. Events come in order from one thread, so the handler can feed
/// them straight into `Cluster.Node`. The handler must not block.
public enum TransportEvent: Sendable {
    /// The control link to a peer is established. The event repeats if another dial reaches the same peer.
    case linkUp(LinkUp)
    /// The control link ended.
    case linkLost(LinkPeer, LinkLoss)
    /// The connection attempt (dial) with this number failed.
    case dialFailed(UInt64, FailedDial)
    /// A control frame's payload.
    case control([UInt8], stream: UInt32, from: LinkPeer)
    /// A datagram was decrypted. Its target may be another node that had this address before.
    case datagram(SealedDatagram, from: Address)
    /// A connection was refused or closed because of the peer's behaviour. The reason is for the log.
    case refused(Address, String)
}

/// Describes an established link.
public struct LinkUp: Sendable {
    /// The node at the other end.
    public let peer: LinkPeer
    /// The remote address. For an incoming connection, its port is not the peer's listening port.
    public let seenAt: Address
    /// The number of the dial that led to it; nil when the peer called.
    public let dial: UInt64?
    /// The cluster key of the handshake. If it is not the current key, the peer needs to be sent that one.
    public let key: KeyID
    /// The version that both speak.
    public let version: UInt8
    /// The features that both have.
    public let features: UInt32
}

/// How a link ended.
public enum LinkLoss: Equatable, Sendable, CustomStringConvertible {
    /// The peer closed the link with a goodbye.
    case goodbye(Goodbye)
    /// This node closed the link.
    case closedHere
    /// Another connection of the same peer took its place.
    case replaced
    /// The connection broke without a goodbye. The reason is for the log.
    case broken(String)
    /// This node closed the link without a goodbye, because the peer broke a rule or does not keep up. The
    /// reason is for the log.
    case cut(String)

    public var description: String {
        switch self {
        case .goodbye(let reason): "the node closed the connection (\(reason))"
        case .closedHere: "closed by this node"
        case .replaced: "replaced by a newer connection"
        case .broken(let reason): reason
        case .cut(let reason): "closed: \(reason)"
        }
    }
}

/// The reason that a node gives for closing a link.
public enum Goodbye: UInt8, Sendable {
    /// The link is not needed, or the process ends.
    case done = 0
    /// Both nodes dialled at once, and the other link is kept.
    case duplicate = 1
    /// The peer may not have a link, or not another one.
    case unwelcome = 2
}

/// Why a dial led to no link.
public enum FailedDial: Error, Equatable, Sendable, CustomStringConvertible {
    /// The host answers and nobody listens there.
    case refused
    /// The host did not answer within the connect timeout.
    case timedOut
    /// The host accepted the connection, but the handshake timed out, as with a stopped process.
    case mute
    /// The node answered, but the handshake timed out when packets of full size had to get through.
    case stalled
    /// There is no route to the host.
    case unreachable(String)
    /// The name has no address.
    case unresolved(String)
    /// The connection was accepted, but the handshake failed.
    case handshake(HandshakeFailure)
    /// A link was established, but to a different node than expected.
    case otherNode(NodeID)
    /// The connection closed before the link was established.
    case cut
    /// The peer closed the connection after learning this node's identity. This node is banned or has an old
    /// cluster key, unless the peer died at that moment.
    case rejected
    /// Another dial to the same node is under way.
    case crossed
    /// The node wants no link, or no further one.
    case unwelcome
    /// The transport is shutting down.
    case closing

    public var description: String {
        switch self {
        case .refused: "nothing listens at this address"
        case .timedOut: "no answer in time"
        case .mute: "the machine answers, but the node does not"
        case .stalled:
            "small packets get through, but large ones do not; lower the MTU of the network interfaces"
        case .unreachable(let reason): "no route: \(reason)"
        case .unresolved(let name): "the host name \(name) cannot be resolved"
        case .handshake(let failure): failure.description
        case .otherNode(let node): "the address belongs to node \(node)"
        case .cut: "the connection closed during the handshake"
        case .rejected:
            "the peer closed the connection after this node identified itself; this node may be banned, or "
                + "have an old cluster key"
        case .crossed: "another connection to the same node is being opened"
        case .unwelcome: "the node accepts no more connections"
        case .closing: "this node is shutting down"
        }
    }
}

/// Counts of what went over the network, since the transport was opened.
public struct TransportCounts: Equatable, Sendable {
    /// Datagrams sealed and handed to the network, and their bytes.
    public var datagramsSent = 0
    public var datagramBytesSent = 0
    /// Datagrams that could be opened, and their bytes.
    public var datagramsReceived = 0
    public var datagramBytesReceived = 0
    /// The numbers of dropped packets, by reason.
    public var datagramsOfWrongSize = 0
    public var datagramsOfOtherVersion = 0
    public var datagramsUnderUnknownKey = 0
    public var datagramsForged = 0
    /// Datagrams that could not be sent: too long, no key, no address, or a full socket.
    public var datagramsUnsent = 0
    /// Connections refused because too many handshakes were unfinished.
    public var connectionsTurnedAway = 0
    /// Handshakes that failed.
    public var handshakesFailed = 0
    /// The frames of closed links. An open link is added when it closes.
    public var frames = FrameCounts()

    public init() {}

    /// Combines these datagram counts with the connection counts of `links`.
    func adding(_ links: TransportCounts) -> TransportCounts {
        var all = self
        all.connectionsTurnedAway = links.connectionsTurnedAway
        all.handshakesFailed = links.handshakesFailed
        all.frames = links.frames
        return all
    }

    mutating func add(_ sums: FrameCounts) {
        frames.framesSent += sums.framesSent
        frames.bytesSent += sums.bytesSent
        frames.framesReceived += sums.framesReceived
        frames.bytesReceived += sums.bytesReceived
    }
}

/// Frames, and bytes of their payloads.
public struct FrameCounts: Equatable, Sendable {
    /// Frames sealed.
    public var framesSent = 0
    public var bytesSent = 0
    /// Frames opened.
    public var framesReceived = 0
    public var bytesReceived = 0

    public init() {}
}
