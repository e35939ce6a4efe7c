/// The time of the jobs, which stands still while this process is paused or lags. The silence of other nodes
/// proves nothing then, so no deadline of a job comes closer (Members.md, Stalls).
struct JobClock: Sendable {
    /// How long the clock has been stopped in all.
    private var stopped = Span.zero
    private var latest = Instant(nanoseconds: .min)

    /// Returns the time of the jobs at a time of the process. A lag is noticed only afterwards, so the clock
    /// waits at its latest reading, and never goes back.
    func time(at now: Instant) -> Instant { max(latest, now - stopped) }

    /// Returns `time(at:)`, and remembers that the jobs have seen it.
    mutating func read(at now: Instant) -> Instant {
        latest = time(at: now)
        return latest
    }

    /// Returns a time of the process at which the clock has reached `deadline`.
    func processTime(of deadline: Instant) -> Instant {
        deadline == .never || deadline <= latest ? deadline : deadline + stopped
    }

    mutating func stop(for length: Span) { stopped = stopped + length }
}
