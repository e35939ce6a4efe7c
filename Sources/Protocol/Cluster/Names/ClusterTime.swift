/// The time of day by which schedules run. It is the median of the nodes' clocks, so that a wrong clock
/// neither skips updates nor searches the wrong dates (Names.md, Clocks).
struct ClusterTime: Sendable {
    /// Times and counters stay below this number, so that their sums cannot overflow.
    static let limit = 1 << 48
    /// A clock that shows a time before 2025 has not been set.
    private static let earliest = 1_735_689_600
    /// A reading outlasts a short split of the network.
    private static let readingLasts = Span.seconds(3600)

    private var readings: [NodeID: (seconds: Int, at: Instant)] = [:]

    static func isPlausible(_ seconds: Int) -> Bool { (-limit..<limit).contains(seconds) }

    mutating func note(_ seconds: Int, of node: NodeID, now: Instant) {
        guard Self.isPlausible(seconds) else { return }
        readings[node] = (seconds, now)
    }

    /// Forgets the old readings of other nodes.
    mutating func expire(keeping me: NodeID, now: Instant) {
        readings = readings.filter { $0.key == me || now - $0.value.at < Self.readingLasts }
    }

    /// Returns what a node's clock shows, in seconds since 1970.
    func clock(of node: NodeID, now: Instant) -> Int? {
        readings[node].map { $0.seconds + Int((now - $0.at).seconds) }
    }

    /// Returns the median of the known clocks. Of two, the earlier one counts.
    func seconds(now: Instant) -> Int? {
        let all = readings.keys.compactMap { clock(of: $0, now: now) }.sorted()
        let set = all.filter { $0 >= Self.earliest }
        return set.isEmpty ? all.last : set[(set.count - 1) / 2]
    }
}
