/// Decides when this node checks a schedule that is due. Nodes take turns in the order of rendezvous hashing,
/// so a node that is alive but cannot search delays an update, and does not prevent it (Names.md, Updates).
struct UpdateTurns: Sendable {
    /// This many nodes may check one schedule, each this long after the one before.
    static let runners = 3
    static let turn = Span.seconds(30)
    /// After a failure, the next node tries soon. Once all have failed, they wait longer.
    static let shortRetry = Span.seconds(10)
    static let longRetry = Span.seconds(600)
    /// A submission that takes longer counts as failed.
    static let submissionTimeout = Span.seconds(600)

    /// Since when each name has been due, and the order of its last check at that time.
    private var waits: [String: (order: Int, since: Instant)] = [:]
    private(set) var attempts: [String: ScheduledUpdate] = [:]
    /// When the attempts that have finished their check began to submit their job.
    var submissions: [String: Instant] = [:]
    /// What the checks are waiting for.
    var reasons: [String: String] = [:]

    /// Returns the nodes that check a schedule, in their order. The coordinator of the current version is
    /// first, because it can read the inputs and has cached their headers. If all nodes have faults, they
    /// still try, so that the schedule shows an error.
    static func runners(of status: NameStatus, _ view: PeerView) -> [NodeID] {
        let alive = view.peers.filter { view.isAlive($0.id) }
        let able = alive.filter(\.canCoordinateAndStore)
        let (salt, last) = (status.record.schedule?.salt.low ?? 0, status.currentJob?.term.node)
        let scored = (able.isEmpty ? alive : able).map {
            ($0.id == last ? 0 : scrambled(salt ^ scrambled($0.id.short)), $0.id)
        }
        return scored.sorted { $0 < $1 }.prefix(runners).map(\.1)
    }

    /// Returns the attempt that this node begins now, if it is its turn.
    mutating func begin(_ state: NameState, _ view: PeerView, jobs: JobTable = JobTable(), now: Instant)
        -> ScheduledUpdate?
    {
        let status = state.status
        let (record, check) = (status.record, status.record.check)
        guard let schedule = record.schedule, status.running == nil, let due = state.due,
            state.awaitedInput == nil
        else {
            waits[record.name] = nil
            return nil
        }
        if waits[record.name]?.order != check.order { waits[record.name] = (check.order, now) }
        let runners = Self.runners(of: status, view)
        guard attempts[record.name] == nil,
            let rank = runners.firstIndex(of: view.me), let since = waits[record.name]?.since
        else { return nil }
        let trigger = max(record.trigger.number, check.trigger)
        let failures = (due, trigger) == (check.due, check.trigger) ? check.failures : 0
        let pause = failures == 0 ? Span.zero : failures < Self.runners ? Self.shortRetry : Self.longRetry
        guard now - since >= pause + Self.turn * ((rank + failures) % runners.count) else { return nil }
        // A regular due time has the same job on nodes that have not heard of a trigger.
        let number = due == record.trigger.time ? trigger : 0
        var job = schedule.jobID(due: due, trigger: number)
        // A clock that was ahead may have used this id for an older version.
        if state.isOutdated || jobs[job]?.isDeleted == true
            || record.versions.dropFirst().contains(where: { $0.job == job })
        {
            job = schedule.jobID(due: due, trigger: number, check: check.order)
        }
        attempts[record.name] = ScheduledUpdate(
            name: record.name, schedule: schedule, due: due, job: job, inputs: state.inputJobs,
            current: status.comparableVersion, trigger: trigger, lastCheck: check.order, began: now)
        return attempts[record.name]
    }

    /// Returns whether an attempt still counts. It does not if another node was quicker, or the request has
    /// changed.
    func isWanted(_ update: ScheduledUpdate, _ status: NameStatus) -> Bool {
        let record = status.record
        guard attempts[update.name] == update, record.schedule?.salt == update.schedule.salt,
            !status.isRevoked
        else { return false }
        if update.trigger > record.check.trigger { return true }
        guard record.schedule?.isPaused == false else { return false }
        return record.check.order == update.lastCheck
            || record.check.failures > 0 && record.check.due <= update.due
    }

    mutating func end(_ update: ScheduledUpdate) {
        guard attempts[update.name] == update else { return }
        (attempts[update.name], submissions[update.name], reasons[update.name]) = (nil, nil, nil)
    }
}
