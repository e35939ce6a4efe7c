/// Counts how a node obtained work since its process started. Only metrics, reports and the simulator use it.
public struct WorkTally: Equatable, Sendable {
    /// The number of requests for work that were granted.
    public internal(set) var grants = 0
    /// The number of grants that came from another worker and not from the coordinator.
    public internal(set) var steals = 0
    /// The idle time before the last grant.
    public internal(set) var lastWait = Span.zero
    /// Whether the last grant was a steal.
    public internal(set) var wasSteal = false
    /// The upper bounds of the histogram buckets for idle times. A final bucket is unbounded.
    public static let waitBounds: [Span] = [1, 2, 5, 10, 20, 50, 100, 200, 500, 1000].map(Span.milliseconds)
    /// The number of waits in each bucket.
    public private(set) var waits = [Int](repeating: 0, count: waitBounds.count + 1)
    /// The sum of all waits.
    public private(set) var waited = Span.zero

    public init() {}

    mutating func granted(after wait: Span, byVictim: Bool) {
        grants += 1
        steals += byVictim ? 1 : 0
        lastWait = wait
        wasSteal = byVictim
        waited = waited + wait
        waits[Self.waitBounds.firstIndex { wait <= $0 } ?? Self.waitBounds.count] += 1
    }
}
