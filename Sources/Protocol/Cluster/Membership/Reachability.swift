// Nodes tell each other which peers they cannot dial. Every node thus knows of every pair whether it can
// exchange data (Networks.md).

/// Why a node cannot dial a live peer.
public enum DialObstacle: UInt8, CaseIterable, Sendable {
    /// Connection attempts get no answer.
    case noAnswer
    /// A firewall or a router refuses them, or another node answers.
    case refused
    /// Small packets pass, and those of full size are dropped.
    case largePackets
}

/// What a node has found out about its connections. It is part of the node's signed record. A node that has
/// it also dials back on request.
public struct Reachability: Hashable, Sendable {
    /// The maximum number of entries of `undialable` in a record. With more, the largest record would not
    /// fit into the bytes of a record.
    public static let maxListed = 6

    /// Whether the node's address is the one that a peer has observed, so that it may change.
    public var isAddressObserved = false
    /// Whether no peer can dial the node, as behind a firewall or NAT.
    public var isDialOnly = false
    /// The live peers that the node cannot dial, except those that are dial-only.
    public var undialable: [NodeID: DialObstacle] = [:]
    /// Whether `undialable` is incomplete.
    public var hasMore = false

    public init() {}

    /// Whether some connection from or to the node fails.
    public var hasFaults: Bool { isDialOnly || !undialable.isEmpty }

    /// The value with no more entries than a record has room for.
    var shortened: Reachability {
        guard undialable.count > Self.maxListed else { return self }
        var short = self
        let listed = undialable.sorted { $0.key < $1.key }.prefix(Self.maxListed)
        short.undialable = Dictionary(uniqueKeysWithValues: listed.map { ($0.key, $0.value) })
        short.hasMore = true
        return short
    }

    /// The size in a record, in bytes.
    var encodedSize: Int { 3 + 9 * undialable.count }
}

/// A node with what is known of its connections.
public struct NetworkNode: Sendable {
    public let id: NodeID
    public let reachability: Reachability?

    public init(_ id: NodeID, _ reachability: Reachability?) {
        self.id = id
        self.reachability = reachability
    }

    /// Returns whether this node can open a connection to another, as far as is known.
    public func canDial(_ other: NetworkNode) -> Bool {
        guard other.reachability?.isDialOnly != true, reachability?.undialable[other.id] == nil else {
            return false
        }
        // The other node may be among those that the list leaves out.
        return reachability?.hasMore != true || other.reachability?.undialable[id] == nil
    }

    /// Returns whether two nodes can exchange tasks and data in both directions.
    public func isConnected(to other: NetworkNode) -> Bool {
        // A path that drops large packets stops a handshake from either side, so one finding is enough. The
        // other node's may never arrive.
        let dropsPackets =
            reachability?.undialable[other.id] == .largePackets
            || other.reachability?.undialable[id] == .largePackets
        return id == other.id || !dropsPackets && (canDial(other) || other.canDial(self))
    }
}

/// A message on a link about opening connections. Only nodes with a `Reachability` get one.
public enum DialMessage: Equatable, Sendable {
    /// Asks the receiver to open a bulk link on which it serves the sender.
    case dialBack
    /// The sender has dialled the receiver at this address, and cannot at the one in its record.
    case reached(at: Address)
}

/// How a node gets a bulk link on which a peer serves it.
public enum BulkRoute: Equatable, Sendable {
    /// Dial the peer. With `mayDialBack`, ask it to dial back if that fails or takes long.
    case dial(Address, mayDialBack: Bool)
    /// Ask the peer to dial back.
    case dialBack
    /// Try again shortly, when the peer has opened its control link.
    case later
    /// Neither node can dial the other.
    case impossible
}
