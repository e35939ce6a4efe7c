/// Spaces attempts by 1, 2, 4 … seconds, so that they do not overload a slow node or server further (Jobs.md,
/// Overload).
public struct Backoff: Equatable, Sendable {
    static let shortest = Span.seconds(1)
    /// The longest pause before an unanswered message is sent again.
    static let longestForMessages = Span.seconds(16)
    /// The longest pause before failed work is tried again.
    static let longestForWork = Span.seconds(60)
    /// How long failed work is tried again. Most servers are back within minutes.
    public static let timeout = Span.seconds(15 * 60)

    /// The time of the next attempt.
    public internal(set) var due: Instant
    private let began: Instant
    private var pause = Self.shortest
    private let longest: Span

    /// Schedules the first attempt at once, or at `due`.
    init(at due: Instant = Instant(nanoseconds: .min), longest: Span = Self.longestForMessages) {
        self.due = due
        self.longest = longest
        began = due
    }

    /// Schedules the retry of a message that was sent at `now`.
    init(after now: Instant) { self.init(at: now + Self.shortest) }

    /// Schedules the retry of work that has failed for the first time.
    init(failedAt now: Instant) {
        self.init(at: now, longest: Self.longestForWork)
        postpone(from: now)
    }

    /// Schedules the next attempt, and doubles the pause after that one.
    mutating func postpone(from now: Instant) {
        due = now + pause
        pause = min(longest, pause * 2)
    }

    /// Returns whether an attempt is due, and if so schedules the next one.
    mutating func fireIfDue(_ now: Instant) -> Bool {
        guard due <= now else { return false }
        postpone(from: now)
        return true
    }

    /// Records another failure, and returns false after the timeout. Duplicate reports change nothing.
    mutating func failedAgain(now: Instant) -> Bool { !fireIfDue(now) || now - began < Self.timeout }
}
