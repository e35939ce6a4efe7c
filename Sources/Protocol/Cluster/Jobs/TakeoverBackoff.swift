/// Adapts the timeout after which a node takes over from a silent coordinator. Overloaded nodes look dead, so
/// each mistaken takeover doubles the timeout, to avoid repeating it with the next job (Jobs.md, Taking
/// over).
struct TakeoverBackoff: Sendable {
    /// The maximum number of doublings, which turn 3 s into 24 s.
    static let maxDoublings = 3
    /// One doubling is undone after this time without a mistake.
    static let decayInterval = Span.seconds(60)

    /// The recent takeovers, with the former coordinator's process id and the time.
    private var recentTakeovers: [NodeID: (start: UInt64, at: Instant)] = [:]
    private(set) var mistakes = 0
    private var since = Instant.zero

    /// This node's `LocalHealth` score. A slow node receives messages late, so it waits longer.
    var healthScore = 0
    /// The `FalseSuspicions.level` of the cluster. Each level adds one base timeout.
    var overload = 0

    /// How long a coordinator may be silent. Every three points of `healthScore` add one base timeout, unless
    /// the doublings for mistakes give more.
    var silence: Span { TakeOver.silence * max(1 << mistakes, 1 + healthScore / 3 + overload) }

    /// Records a takeover from `node`.
    mutating func takes(from node: NodeID, start: UInt64, now: Instant) {
        recentTakeovers[node] = (start, now)
    }

    /// Records a message from `node`. Recent takeovers from the same process count as one mistake.
    mutating func heard(_ node: NodeID, start: UInt64?, now: Instant) {
        guard !recentTakeovers.isEmpty, let last = recentTakeovers[node] else { return }
        recentTakeovers[node] = nil
        guard last.start == start, now - last.at <= Self.decayInterval else { return }
        mistakes = min(Self.maxDoublings, mistakes + 1)
        since = now
    }

    /// Undoes one doubling for each period without mistakes.
    mutating func decay(_ now: Instant) {
        while mistakes > 0, now - since >= Self.decayInterval {
            mistakes -= 1
            since = since + Self.decayInterval
        }
    }
}
