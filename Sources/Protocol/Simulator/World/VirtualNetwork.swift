public import Cluster

/// The latency and error rates of the simulated network. All randomness comes from the run's seed.
public struct NetworkConditions: Equatable, Sendable {
    /// The minimum one-way delay.
    public var latency = Span.milliseconds(1)
    /// The mean of an additional, exponentially distributed delay.
    public var jitter = Span.milliseconds(1)
    /// The fraction of datagrams that are lost. A lost TCP segment is delayed instead.
    public var loss = 0.0
    public var duplicates = 0.0
    /// The fraction of datagrams that take up to 50 ms longer, and so arrive out of order.
    public var reordered = 0.0
    /// The fraction of datagrams that an attacker replays seconds later.
    public var replayed = 0.0

    public init() {}
}

/// The simulated network, which decides whether and when a packet reaches another machine.
struct VirtualNetwork {
    /// The faults that restrict one machine's traffic.
    struct Port: Equatable {
        /// Machines of different groups do not hear each other; -1 is a bridge that everybody hears.
        var group = 0
        var mute = false
        var deaf = false
        var blocksUDP = false
        var blocksTCP = false
        /// The machine's protocol version. Versions more than one apart cannot communicate.
        var release = 1
        var isAsleep = false
    }

    var conditions: NetworkConditions
    var ports: [Port]
    var topology = Topology()
    var generator: SeededGenerator
    /// A blocked link breaks after this time.
    static let linkTimeout: Int64 = 15_000_000_000
    /// A dial without an answer fails after this time.
    static let connectLimit: Int64 = 3_000_000_000
    /// A handshake that does not end fails after this time.
    static let handshakeLimit: Int64 = 5_000_000_000

    init(conditions: NetworkConditions, machines: Int, generator: SeededGenerator) {
        self.conditions = conditions
        self.generator = generator
        ports = Array(repeating: Port(), count: machines)
    }

    /// Whether packets get from one machine to another at all.
    @inline(__always)
    func reaches(_ from: Int, _ to: Int) -> Bool {
        let (a, b) = (ports[from], ports[to])
        if from == to { return true }
        if a.isAsleep || b.isAsleep || abs(a.release - b.release) > 1 { return false }
        if topology.fault(between: from, and: to) == .cut { return false }
        return !a.mute && !b.deaf && (a.group == b.group || a.group == -1 || b.group == -1)
    }

    func carriesUDP(_ from: Int, _ to: Int) -> Bool {
        reaches(from, to) && (from == to || !(ports[from].blocksUDP || ports[to].blocksUDP))
    }

    /// Returns whether a TCP connection works, which needs a path in both directions.
    func carriesTCP(_ from: Int, _ to: Int) -> Bool {
        reaches(from, to) && reaches(to, from)
            && (from == to || !(ports[from].blocksTCP || ports[to].blocksTCP))
    }

    /// Draws a one-way delay in nanoseconds.
    mutating func packetDelay() -> Int64 {
        let jitter = conditions.jitter.nanoseconds
        var span = conditions.latency.nanoseconds
        if jitter > 0 { span += Int64(-VirtualNetwork.log(generator.unit()) * Double(jitter)) }
        if conditions.reordered > 0, generator.chance(conditions.reordered) {
            span += Int64(generator.below(50_000_000))
        }
        return span
    }

    /// Draws the delay of a TCP segment. Each loss adds a retransmission timeout that doubles from 0.2 s.
    mutating func segmentDelay() -> Int64 {
        var span = packetDelay()
        var wait: Int64 = 200_000_000
        while conditions.loss > 0, wait < 6_000_000_000, generator.chance(conditions.loss) {
            span += wait
            wait *= 2
        }
        return span
    }

    /// Computes the natural logarithm in (0, 1] by halving and a series. It avoids the C library, so that
    /// every platform gives the same bits.
    static func log(_ x: Double) -> Double {
        let value = max(x, 0x1p-60)
        let exponent = Double(value.exponent)
        let z = (value.significand - 1) / (value.significand + 1)
        let square = z * z
        var term = z
        var sum = z
        for k in 1..<12 {
            term *= square
            sum += term / Double(2 * k + 1)
        }
        return exponent * 0.693_147_180_559_945_3 + 2 * sum
    }
}

/// A datagram under way.
struct Packet {
    let datagram: Datagram
    let from: Int
    let to: Int
    let key: KeyID
    /// For a replay, the generation of the process that received the original.
    let replayOf: Int?
}

/// One connection between two processes.
struct Link {
    enum Item {
        case frame(Frame)
        case goodbye
    }

    /// Each pair has the value of the dialling side first. Pairs about traffic are indexed by the sender.
    let machines: (Int, Int)
    let generations: (Int, Int)
    let ids: (NodeID, NodeID)
    let starts: (StartID, StartID)
    /// The time when both ends learn that the link is up.
    let since: Int64
    var isUp = true
    /// Whether one of the machines has changed its address, so that nothing arrives any more.
    var isSevered = false
    /// The items in flight, with their arrival times.
    var queues: ([(Int64, Item)], [(Int64, Item)]) = ([], [])
    var lastArrival: (Int64, Int64) = (0, 0)
    var blockedSince: (Int64, Int64) = (.max, .max)
    /// Whether the delivery of the next item is scheduled.
    var pumping: (Bool, Bool) = (false, false)
}
