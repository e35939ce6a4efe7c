package import Cluster
import NodeState
import Synchronization
package import Threads

/// Knows from their headers which jobs are running on this node, which plans they had, and which were
/// deleted. Its methods never block, so the protocol's thread may call them.
package final class JobRegistry: Sendable {
    /// The local state of one running job.
    struct Work {
        var request: Digest?
        var run = RunID.first
        /// Is set when the latest planning is no longer needed.
        var planning = StopSignal()
        /// The planning that waits for its needs.
        var suspended: PlanMaker.Planning?
        let stop = StopSignal()
        /// When this node heard that the job runs.
        let since: NodeClock.Instant
        var phases: PhaseTimes

        init(since: NodeClock.Instant) {
            self.since = since
            phases = PhaseTimes(since: since)
        }
    }

    /// Is set once the node shuts down.
    package let isClosing = StopSignal()
    private let clock: NodeClock
    private let running = Mutex<[JobID: Work]>([:])
    /// The latest plan of each job, which a resumed job reuses. It is remembered after the job ends.
    private let plans = Mutex<[JobID: Digest]>([:])
    private let needs = Mutex(DiskNeeds())

    init(clock: NodeClock) { self.clock = clock }

    /// Returns the state of a job, or nil unless it is running.
    subscript(job: JobID) -> Work? { running.withLock { $0[job] } }

    /// Records the request, plan and phase that a header names.
    ///
    /// - Returns: whether the header ends work on this node, whose stop signal is then set.
    func note(_ header: JobHeader) -> Bool {
        needs.withLock { $0.note(header) }
        if let plan = header.termState.plan, !header.isDeleted { setPlan(plan, of: header.id) }
        guard header.isLive else {
            let work = running.withLock { $0.removeValue(forKey: header.id) }
            work?.stop.set()
            work?.planning.set()
            return work != nil
        }
        edit(header.id) {
            $0.request = header.request
            $0.run = header.state.run
            $0.phases.enter(header.termState.phase, at: clock.now)
        }
        return false
    }

    /// Returns the signal that is set when the job ends or the node shuts down.
    func stopSignal(of job: JobID) -> StopSignal { edit(job) { $0.stop } }

    /// Stops a job's planning. Returns the signal of the next, and the planning that was suspended.
    func beginPlanning(_ job: JobID) -> (stop: StopSignal, suspended: PlanMaker.Planning?) {
        let stop = StopSignal()
        let (former, suspended) = edit(job) { (exchange(&$0.planning, with: stop), $0.suspended.take()) }
        former.set()
        return (stop, suspended)
    }

    /// Keeps a job's planning until it continues or the job ends.
    func suspend(_ planning: PlanMaker.Planning) {
        running.withLock { if !planning.stop.isSet { $0[planning.job]?.suspended = planning } }
    }

    /// Stops all jobs.
    func close() {
        isClosing.set()
        for work in running.withLock({ Array($0.values) }) { work.stop.set() }
    }

    // MARK: Plans

    func latestPlan(of job: JobID) -> Digest? { plans.withLock { $0[job] } }

    func setPlan(_ plan: Digest?, of job: JobID) { plans.withLock { $0[job] = plan } }

    /// The plans of the jobs that have not ended.
    var livePlans: [JobID: Digest] {
        let jobs = running.withLock { Array($0.keys) }
        return plans.withLock { plans in jobs.reduce(into: [:]) { $0[$1] = plans[$1] } }
    }

    // MARK: Deleted jobs

    /// Returns whether a job was deleted, in which case late results are discarded.
    package func isDeleted(_ job: JobID) -> Bool { needs.withLock { $0.deleted.contains(job) } }

    /// Maps each request or plan that is still in use to one job that uses it.
    func remainingUsers(of contents: [Digest]) -> [Digest: JobID] {
        needs.withLock { $0.remainingUsers(of: contents) }
    }

    /// Returns the plans of the other jobs that still need their task results.
    func plansInUse(besides job: JobID) -> [(plan: Digest, job: JobID)] {
        needs.withLock { $0.plansInUse(besides: job) }
    }

    private func edit<Result: Sendable>(_ job: JobID, _ change: (inout Work) -> Result) -> Result {
        running.withLock { change(&$0[job, default: Work(since: clock.now)]) }
    }
}
