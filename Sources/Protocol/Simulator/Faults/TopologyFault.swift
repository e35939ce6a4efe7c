public import Cluster

/// How a machine is kept from being dialled. Its own connections work, and so do the answers to its
/// datagrams.
public enum Firewall: String, CaseIterable, Sendable {
    /// A stateful firewall drops connection attempts.
    case stateful
    /// A NAT router refuses them.
    case nat
}

/// A fault of the path between two machines, in both directions.
public enum PathFault: String, CaseIterable, Sendable {
    case cut
    /// Datagrams and short frames pass, but packets of full size do not.
    case dropsLargePackets
}

/// The one link that all traffic between two sites shares.
public struct SlowLink: Equatable, Sendable {
    /// The machines at the second site.
    public var far: [Int]
    /// The time that the link adds to a round trip while it is idle.
    public var roundTrip: Span
    /// The bandwidth in each direction.
    public var bytesPerSecond: Int

    public init(far: [Int], roundTrip: Span, bytesPerSecond: Int) {
        self.far = far
        self.roundTrip = roundTrip
        self.bytesPerSecond = bytesPerSecond
    }
}

/// A change of which machines can connect to each other, and how fast. Nil ends a fault.
public enum TopologyFault: Equatable, Sendable {
    case firewall(Int, Firewall?)
    case path(Int, Int, PathFault?)
    case slowLink(SlowLink?)
    /// The machine gets another address while its process keeps running. Its connections fall silent.
    case newAddress(Int)

    /// The highest machine index in the fault, or -1 if it names no machine.
    var highestMachine: Int {
        switch self {
        case .firewall(let index, _), .newAddress(let index): index
        case .path(let one, let other, _): max(one, other)
        case .slowLink(let link): link?.far.max() ?? -1
        }
    }
}
