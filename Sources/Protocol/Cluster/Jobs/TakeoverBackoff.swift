// Starved nodes are silent like dead ones. Whoever took a job from a coordinator that lives has judged too
// early, and does so again with the next job, unless it learns from it (Jobs.md, Taking over).

/// How long a node waits for silent coordinators.
struct TakeoverBackoff: Sendable {
    /// After so many mistakes it grows no more: 3 s become 24.
    static let most = 3
    /// A mistake is forgiven after this time without another.
    static let memory = Span.seconds(60)

    /// Take-overs of the last minute: from which start of a node, and when.
    private var taken: [NodeID: (start: UInt64, at: Instant)] = [:]
    private(set) var mistakes = 0
    private var since = Instant.zero

    /// This node's local health score (`LocalHealth`): one that is slow itself hears others late.
    var healthScore = 0

    /// How long a coordinator may be silent.
    var silence: Span { TakeOver.silence * max(1 << mistakes, 1 + healthScore / 3) }

    /// This node takes a job from `node`.
    mutating func takes(from node: NodeID, start: UInt64, now: Instant) {
        taken[node] = (start, now)
    }

    /// `node` speaks, in a process of this start. If a job was taken from it, that was a mistake; all that
    /// were taken at about the same time are one.
    mutating func heard(_ node: NodeID, start: UInt64?, now: Instant) {
        guard !taken.isEmpty, let last = taken[node] else { return }
        taken[node] = nil
        guard last.start == start, now - last.at <= Self.memory else { return }
        mistakes = min(Self.most, mistakes + 1)
        since = now
    }

    /// Time without mistakes makes up for one after the other.
    mutating func decay(_ now: Instant) {
        while mistakes > 0, now - since >= Self.memory {
            mistakes -= 1
            since = since + Self.memory
        }
    }
}
