/// Collects the changed headers of child jobs at their parent's coordinator, which sends them to all nodes in
/// batches. Gossip would cost every node dozens of datagrams and a new link for each change (ChildJobs.md).
struct HeaderRelay: Equatable, Sendable {
    /// The pause after a batch is this long for each node, which bounds the rate of the messages.
    static let pausePerNode = Span.milliseconds(15)

    private var pending: Set<JobID> = []
    /// The term under which each running sheet was passed on.
    private var announced: [JobID: Term] = [:]
    private var pausedUntil = Instant(nanoseconds: .min)
    /// The time at which `batch` must next be called.
    private(set) var nextDeadline: Instant?

    mutating func add(_ job: JobID, now: Instant) {
        pending.insert(job)
        nextDeadline = nextDeadline ?? max(now, pausedUntil)
    }

    /// Returns whether a sheet's header tells of its start, its end or a new coordinator.
    mutating func isMilestone(_ sheet: JobHeader) -> Bool {
        guard sheet.isLive else { return true }
        return announced.updateValue(sheet.term, forKey: sheet.id) != sheet.term
    }

    mutating func forget(_ job: JobID) { announced[job] = nil }

    /// Returns the jobs whose headers have changed since the last batch, and begins a pause if there are any.
    ///
    /// - Parameter slack: makes the pause longer.
    mutating func batch(for nodes: Int, slack: Span, now: Instant) -> [JobID] {
        guard !pending.isEmpty else { return [] }
        pausedUntil = now + Self.pausePerNode * nodes + slack
        nextDeadline = nil
        return exchange(&pending, with: []).sorted()
    }
}
