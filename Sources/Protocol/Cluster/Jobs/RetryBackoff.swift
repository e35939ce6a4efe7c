/// When something is said again to a node that has not answered: later each time, because a node that is slow
/// has to read all of it (Jobs.md, Overload).
struct RetryBackoff: Equatable, Sendable {
    static let first = Span.seconds(1)
    static let last = Span.seconds(16)

    private(set) var due: Instant
    private var wait = Self.first

    /// Due at once, or at `due`.
    init(at due: Instant = Instant(nanoseconds: .min)) { self.due = due }

    /// It was said at `now`.
    init(after now: Instant) { due = now + Self.first }

    /// True when it is to be said again now.
    mutating func isDue(_ now: Instant) -> Bool {
        guard due <= now else { return false }
        due = now + wait
        wait = min(Self.last, wait * 2)
        return true
    }

    /// Our own stall extends the wait.
    func stalled(_ length: Span) -> RetryBackoff {
        var later = self
        later.due = due + length
        return later
    }
}
