/// Lifeguard's local health score, which estimates whether this node itself is slow. Zero is healthy, and
/// probe timeouts are multiplied by the score plus one.
///
/// Lifeguard section IV-A: a node whose probes fail while its relays stay silent too is more likely slow
/// itself than surrounded by dead members.
public struct LocalHealth: Equatable, Sendable {
    public private(set) var score = 0
    public let worst: Int

    public init(worst: Int) { self.worst = worst }

    /// The factor by which all probe timeouts are multiplied.
    public var scale: Int { score + 1 }

    /// A probe was answered.
    public mutating func probeAnswered() { score = max(0, score - 1) }

    /// A probe failed. Relays that said `nack` show that our own network works; each silent one counts
    /// against us.
    public mutating func probeFailed(silentRelays: Int) { score = min(worst, score + silentRelays) }

    /// Others suspected us.
    public mutating func refuted() { score = min(worst, score + 1) }

    /// Records that this process was paused or overloaded.
    public mutating func wasLate() { score = min(worst, score + 1) }
}
