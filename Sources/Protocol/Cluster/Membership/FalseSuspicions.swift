/// Counts the members that have lately refuted a suspicion. Many of them show that the whole cluster is
/// overloaded, and each further suspicion would add to the load (Members.md, Suspicion).
struct FalseSuspicions: Equatable, Sendable {
    /// A refutation counts for this long, which is the length of the longest suspicion.
    static let memory = Span.seconds(20)
    /// Each time this many members have refuted, probes get one more timeout's worth of time.
    static let membersPerLevel = 6
    /// The level is limited, so that deaths are still detected in an overloaded cluster.
    static let maxLevel = 5
    /// In an overloaded cluster, each refutation gives the other suspects this much more time.
    static let grace = Span.seconds(1)

    private var refutedAt: [NodeID: Instant] = [:]

    /// How overloaded the cluster seems, from 0 to `maxLevel`.
    var level: Int { min(Self.maxLevel, refutedAt.count / Self.membersPerLevel) }

    mutating func refuted(by member: NodeID, at now: Instant) { refutedAt[member] = now }

    /// Forgets the refutations that are too old.
    mutating func advance(to now: Instant) {
        if !refutedAt.isEmpty { refutedAt = refutedAt.filter { now - $0.value < Self.memory } }
    }
}
