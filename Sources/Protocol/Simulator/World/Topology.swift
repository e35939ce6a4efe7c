import Cluster

/// The firewalls, faulty paths and slow link of the simulated network (`TopologyFault`). It draws no random
/// numbers.
struct Topology {
    /// The way from one machine to another.
    private struct Direction: Hashable {
        let from: Int
        let to: Int
    }

    /// A firewall lets datagrams in from a peer for this many nanoseconds after one went out to it.
    private static let flowTimeout: Int64 = 30_000_000_000
    /// The size of the largest frame that passes a path which drops large packets.
    private static let largestSmallFrame = 1280
    /// The nanoseconds that a packet waits in the queue of the slow link while bulk data fills it.
    private static let queueDelay: Int64 = 100_000_000

    var firewalls: [Int: Firewall] = [:]
    var slowLink: SlowLink?
    private var pathFaults: [Direction: PathFault] = [:]
    /// When each machine behind a firewall last sent a datagram to each peer.
    private var lastSent: [Direction: Int64] = [:]
    /// The time until which bulk data fills the slow link, in each direction.
    private var busyUntil: (toFar: Int64, fromFar: Int64) = (0, 0)

    /// Returns whether there is no fault, and no data is left on a former slow link.
    func isFlat(at now: Int64) -> Bool {
        firewalls.isEmpty && pathFaults.isEmpty && slowLink == nil
            && max(busyUntil.toFar, busyUntil.fromFar) <= now
    }

    /// Ends all faults. Transfers on the slow link still take their time.
    mutating func heal() {
        firewalls = [:]
        pathFaults = [:]
        slowLink = nil
    }

    // MARK: Paths

    @inline(__always)
    func fault(between one: Int, and other: Int) -> PathFault? {
        pathFaults.isEmpty ? nil : pathFaults[Direction(from: one, to: other)]
    }

    mutating func setFault(_ fault: PathFault?, between one: Int, and other: Int) {
        pathFaults[Direction(from: one, to: other)] = fault
        pathFaults[Direction(from: other, to: one)] = fault
    }

    /// Returns whether a frame is too large for its path.
    func drops(_ frame: Frame, from: Int, to: Int) -> Bool {
        fault(between: from, and: to) == .dropsLargePackets && frame.encodedSize > Self.largestSmallFrame
    }

    // MARK: Firewalls

    /// Returns how a firewall makes a dial fail, or nil if none is in the way.
    func dialFailure(from: Int, to: Int) -> DialFailure? {
        guard from != to, let firewall = firewalls[to] else { return nil }
        return firewall == .nat ? .refused : .timedOut
    }

    /// Opens the sender's firewall for the answers to a datagram.
    mutating func noteDatagram(from: Int, to: Int, at now: Int64) {
        if firewalls[from] != nil { lastSent[Direction(from: from, to: to)] = now }
    }

    /// Returns whether a datagram passes the receiver's firewall. Two stateful firewalls open for each other
    /// if both machines send, but NAT changes the ports.
    func admitsDatagram(from: Int, to: Int, at now: Int64) -> Bool {
        guard from != to, let firewall = firewalls[to] else { return true }
        if let other = firewalls[from], firewall == .nat || other == .nat { return false }
        return lastSent[Direction(from: to, to: from)].map { now - $0 < Self.flowTimeout } ?? false
    }

    // MARK: The slow link

    /// Returns the slow link, if it lies between two machines.
    func slowLink(between one: Int, and other: Int) -> SlowLink? {
        guard let slowLink, slowLink.far.contains(one) != slowLink.far.contains(other) else { return nil }
        return slowLink
    }

    /// Returns the nanoseconds that the slow link adds to the way of a packet.
    func delay(from: Int, to: Int, at now: Int64) -> Int64 {
        guard let link = slowLink(between: from, and: to) else { return 0 }
        let isBusy = (link.far.contains(to) ? busyUntil.toFar : busyUntil.fromFar) > now
        return link.roundTrip.nanoseconds / 2 + (isBusy ? Self.queueDelay : 0)
    }

    /// Queues bulk data behind what the slow link is carrying, and returns the time until it has crossed.
    /// That is zero if the link is not on the way.
    mutating func carry(_ bytes: Int, from: Int, to: Int, at now: Int64) -> Span {
        guard let link = slowLink(between: from, and: to) else { return .zero }
        let isToFar = link.far.contains(to)
        let begin = max(now, isToFar ? busyUntil.toFar : busyUntil.fromFar)
        let end = begin + Span.seconds(Double(bytes) / Double(link.bytesPerSecond)).nanoseconds
        if isToFar { busyUntil.toFar = end } else { busyUntil.fromFar = end }
        return Span(nanoseconds: end - now) + link.roundTrip
    }
}
