/// Schedules the resending of an unanswered message with exponential backoff, so that repeats do not overload
/// a slow node further (Jobs.md, Overload).
struct RetryBackoff: Equatable, Sendable {
    static let first = Span.seconds(1)
    static let last = Span.seconds(16)

    private(set) var due: Instant
    private var wait = Self.first

    /// Schedules the first send at once, or at `due`.
    init(at due: Instant = Instant(nanoseconds: .min)) { self.due = due }

    /// Schedules the retry of a message that was sent at `now`.
    init(after now: Instant) { due = now + Self.first }

    /// Returns whether to send now, and if so schedules the next retry.
    mutating func fireIfDue(_ now: Instant) -> Bool {
        guard due <= now else { return false }
        due = now + wait
        wait = min(Self.last, wait * 2)
        return true
    }

    /// Extends the deadlines by the time for which this process was paused.
    func stalled(_ length: Span) -> RetryBackoff {
        var later = self
        later.due = due + length
        return later
    }
}
