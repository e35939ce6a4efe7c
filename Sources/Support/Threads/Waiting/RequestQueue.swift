/// Counts the requests of this process to a limited host, to tell a wait for a permit from a silent server.
struct RequestQueue: Sendable {
    /// A shorter wait for a permit is only the round trip to the node that grants it.
    private static let minDelay = Duration.milliseconds(100)
    /// The server is not blamed until a delayed request has run for this long.
    private static let responseTime = Duration.seconds(2)

    let host: String
    private var waiting = 0
    private var running = 0
    private var lastDelayedStart: ContinuousClock.Instant?

    init(host: String) { self.host = host }

    /// Returns whether the readers of the host are idle because of the limit.
    func delaysReaders(at now: ContinuousClock.Instant) -> Bool {
        waiting > 0 && running == 0 || lastDelayedStart.map { now - $0 < Self.responseTime } == true
    }

    mutating func add() { waiting += 1 }

    /// Records that a request starts, and returns whether the limit has delayed it.
    mutating func admit(waitingSince: ContinuousClock.Instant, at now: ContinuousClock.Instant) -> Bool {
        waiting -= 1
        running += 1
        guard now - waitingSince >= Self.minDelay else { return false }
        lastDelayedStart = now
        return true
    }

    mutating func finish() { running -= 1 }
}
