/// Runs a node's claimed tasks of all jobs, within its slots (concurrent tasks) and memory. It reports its
/// claims to each coordinator in heartbeats (Stealing.md, Claims).
public struct Worker: Sendable {
    static let heartbeatEvery = Span.seconds(1)
    /// A job that has had no slot for this long reports the reason.
    static let starvedAfter = Span.seconds(3)
    /// Each waiting task keeps a thread, so one user may have only this many for each slot.
    static let waitingPerSlot = 8

    /// An action for the node to perform.
    public enum Action: Equatable, Sendable {
        /// Run this task. It is `isolated` in a child process if it has crashed a node twice.
        case start(JobID, TaskID, plan: Digest, isolated: Bool)
        /// Stop this task if it still runs.
        case stop(JobID, TaskID)
        /// Tell the coordinator that this task failed here.
        case failed(JobID, TaskID, plan: Digest, reason: JobReason)
        /// Send the coordinator of this job a heartbeat now.
        case beat(JobID)
        /// Get the plan's content.
        case fetchPlan(JobID, Digest)
    }

    /// The time of a job's next heartbeat.
    private struct NextHeartbeat: Sendable {
        var earliest: Instant
        /// The further delay, which ends when there is something to report.
        var slack = Span.zero

        var due: Instant { earliest + slack }
    }

    private let me: NodeID
    private(set) var claimedWork: [JobID: ClaimedWork] = [:]
    private var slots: Int
    private var memory: Int
    private var hasRoom = true
    private var isSaturated = false
    private var sequence: UInt64 = 0
    var slotTime = SlotTime()
    private var nextHeartbeats: [JobID: NextHeartbeat] = [:]
    /// The tasks that crashed earlier processes of this node, by plan.
    private var crashingTasks: [Digest: TaskSet] = [:]

    /// A node's worker, with this many slots and bytes for tasks.
    public init(of me: NodeID, slots: Int, memory: Int) {
        self.me = me
        self.slots = max(0, slots)
        self.memory = max(0, memory)
    }

    /// When the next heartbeat is due.
    public var nextDeadline: Instant? { nextHeartbeats.values.lazy.map(\.due).min() }

    /// Slots without a task.
    public var idleSlots: Int { max(0, slots - claimedWork.values.reduce(0) { $0 + $1.activeCount }) }

    /// The numbers of running and queued tasks on this node, over all jobs.
    public var load: (running: Int, queued: Int) {
        claimedWork.values.reduce((0, 0)) { ($0.0 + $1.activeCount, $0.1 + $1.queue.count) }
    }

    /// Whether a slot is free, and no job has a queued task that could start or that waits for its plan.
    public var needsWork: Bool {
        hasRoom && idleSlots > 0 && claimedWork.values.allSatisfy { $0.queue.isEmpty || isStalled($0.job) }
    }

    /// Returns whether a job may start no more tasks because of those that wait. The slots of waiting tasks
    /// go to other jobs, since further tasks of the same job would wait as well.
    public func isStalled(_ job: JobID) -> Bool {
        guard let share = claimedWork[job] else { return false }
        func waiting(_ share: ClaimedWork) -> Int { share.running.values.count { $0.wait != nil } }
        let ofOwner = claimedWork.values.reduce(0) { $0 + ($1.owner == share.owner ? waiting($1) : 0) }
        return waiting(share) > 0 && share.running.count >= slots
            || ofOwner >= Self.waitingPerSlot * max(1, slots)
    }

    /// Whether an owner has nothing queued here, and fewer tasks running than another.
    func lacksWork(of owner: String) -> Bool {
        let running = running
        return hasRoom && running[owner, default: 0] < running.values.max() ?? 0
            && claimedWork.values.allSatisfy { $0.owner != owner || $0.queue.isEmpty || isStalled($0.job) }
    }

    /// The number of tasks by their owners.
    private var running: [String: Int] {
        claimedWork.values.reduce(into: [:]) { $0[$1.owner, default: 0] += $1.activeCount }
    }

    /// Returns the tasks of a job that this node has claimed.
    public func claimedTasks(of job: JobID) -> TaskSet { claimedWork[job]?.claimedTasks ?? TaskSet() }

    /// The measured speed for a job, 0 before the first measurement.
    func secondsPerCost(of job: JobID) -> Double {
        guard let model = claimedWork[job]?.model, model.measured > 0 else { return 0 }
        return model.secondsPerCost
    }

    // MARK: Events

    /// Accepts granted tasks. A grant of a later run replaces the claimed tasks, and one of an earlier run is
    /// ignored.
    mutating func granted(
        _ grant: Grant, of job: JobID, owner: String = "", run: RunID, plan: JobPlan?, held: StoredBlobs?,
        now: Instant
    ) -> [Action] {
        var actions: [Action] = []
        if let share = claimedWork[job], share.run != run || share.digest != grant.plan {
            guard share.run < run || (share.run == run && share.isEmpty) else { return [] }
            actions += end(job)
        }
        guard hasRoom, !grant.areCopies || idleSlots > 0 else { return actions }
        let isNew = claimedWork[job] == nil
        var share = claimedWork[job] ?? ClaimedWork(job: job, of: me, run: run, plan: grant.plan, known: plan)
        var grant = grant
        if let crashingTasks = crashingTasks[grant.plan] {
            grant.isolated = grant.isolated.union(crashingTasks.intersection(grant.tasks))
        }
        share.isSaturated = isSaturated
        share.owner = owner
        share.granted(grant, held: held)
        claimedWork[job] = share
        if isNew, plan == nil { actions.append(.fetchPlan(job, grant.plan)) }
        return actions + startTasks(now) + beat(job, now)
    }

    /// A plan's content arrived.
    mutating func planKnown(_ plan: JobPlan, now: Instant) -> [Action] {
        for job in claimedWork.keys.sorted() { claimedWork[job]?.planKnown(plan) }
        return startTasks(now)
    }

    /// Records the progress of a running task.
    mutating func progressed(_ task: TaskID, of job: JobID, to progress: UInt32, now: Instant) {
        claimedWork[job]?.progressed(task, to: progress, now: now)
    }

    /// A running task began to wait, or continues if the reason is empty.
    mutating func waits(_ task: TaskID, of job: JobID, for reason: JobReason, now: Instant) -> [Action] {
        claimedWork[job]?.waits(task, for: reason, now: now)
        return startTasks(now)
    }

    /// Records a result, and returns the task's duration if it was still running here.
    mutating func finished(_ result: TaskResult, of job: JobID, now: Instant) -> (
        took: Span?, actions: [Action]
    ) {
        let took = claimedWork[job]?.finished(result, now: now)
        noteNews(of: job)
        return (took ?? nil, startTasks(now))
    }

    /// A task failed here, or its result found no disk space.
    mutating func failed(_ task: TaskID, of job: JobID, now: Instant) -> [Action] {
        claimedWork[job]?.lose(task)
        return startTasks(now) + beat(job, now)
    }

    /// Makes these tasks run in a child process here, whatever their grant says.
    mutating func isolate(_ tasks: TaskSet, of plan: Digest) {
        if !tasks.isEmpty { crashingTasks[plan] = tasks }
    }

    /// The blob of a finished task is gone here.
    mutating func lostBlob(_ task: TaskID, of job: JobID, plan: Digest) {
        if claimedWork[job]?.digest == plan { claimedWork[job]?.lostBlob(task) }
        noteNews(of: job)
    }

    /// The coordinator answered.
    mutating func replied(_ reply: HeartbeatReply, of job: JobID, now: Instant) -> [Action] {
        let stopped = claimedWork[job]?.replied(reply) ?? []
        if !stopped.isEmpty || !reply.elsewhere.isEmpty { noteNews(of: job) }
        if claimedWork[job]?.isEmpty == true { nextHeartbeats[job] = nil }
        return stopped.map { .stop(job, $0) } + startTasks(now)
    }

    /// Answers an idle node's request for tasks of `job`. `given` is empty if there are none to give.
    mutating func asked(
        _ ask: AskForWork, of job: JobID, by thief: NodeID, over link: LinkMeasure,
        assemblesHere: Bool = false, now: Instant
    ) -> (given: TaskSet, actions: [Action]) {
        let given =
            claimedWork[job]?.asked(
                ask, by: thief, slots: slots, over: link, assemblesHere: assemblesHere, now: now) ?? TaskSet()
        // After a refusal, the coordinator must learn that the thief has taken nothing.
        noteNews(of: job)
        return (given, given.isEmpty ? [] : beat(job, now))
    }

    /// The job ended, or another run of it began.
    mutating func end(_ job: JobID) -> [Action] {
        nextHeartbeats[job] = nil
        return claimedWork.removeValue(forKey: job)?.running.keys.sorted().map { .stop(job, $0) } ?? []
    }

    /// Reports the claimed tasks to a new coordinator at once.
    mutating func coordinatorChanged(_ job: JobID, now: Instant) -> [Action] {
        claimedWork[job]?.isEmpty == false ? beat(job, now) : []
    }

    /// Records whether this node's link is saturated, as the runtime measures it.
    mutating func saturated(_ isSaturated: Bool) {
        self.isSaturated = isSaturated
        for job in claimedWork.keys.sorted() { claimedWork[job]?.isSaturated = isSaturated }
    }

    /// The configuration or the disk changed. Without disk space nothing is claimed that has not started.
    mutating func resized(slots: Int, memory: Int, hasRoom: Bool, now: Instant) -> [Action] {
        let lostRoom = self.hasRoom && !hasRoom
        self.slots = max(0, slots)
        self.memory = max(0, memory)
        self.hasRoom = hasRoom
        guard lostRoom else { return startTasks(now) }
        for job in claimedWork.keys.sorted() { claimedWork[job]?.loseQueue() }
        return claimedWork.keys.sorted().flatMap { beat($0, now) }
    }

    /// Gives up the running tasks, because their results cannot be stored. That is no failed attempt.
    mutating func abandonTasks(now: Instant) -> [Action] {
        claimedWork.keys.sorted().flatMap { job -> [Action] in
            let running = claimedWork[job]?.running.keys.sorted() ?? []
            for task in running { claimedWork[job]?.lose(task) }
            return running.isEmpty ? [] : running.map { .stop(job, $0) } + beat(job, now)
        }
    }

    /// Sends the heartbeats that are due, and stops hanging tasks, which count as failed here. A copy runs
    /// elsewhere by now, and a task that hangs everywhere must not keep its job from ending.
    mutating func advance(now: Instant) -> [Action] {
        var actions: [Action] = []
        // A job with running tasks always has a next heartbeat, so hangs need no timer of their own.
        for job in nextHeartbeats.filter({ $0.value.due <= now }).keys.sorted() {
            guard let share = claimedWork[job] else { continue }
            let hanging = share.hanging(now: now)
            for task in hanging {
                claimedWork[job]?.lose(task)
                actions.append(.stop(job, task))
                let wait = share.running[task]?.wait
                // A lack of memory is no failed attempt; the coordinator just grants the task again.
                guard wait?.code != .waitingForMemory else { continue }
                let text =
                    wait.map { "gave up \($0)" }
                    ?? "it made no progress for over \(Int(ClaimedWork.hangsAfter.seconds)) s"
                actions.append(.failed(job, task, plan: share.digest, reason: JobReason(text, code: .hung)))
            }
            if !hanging.isEmpty { actions += startTasks(now) }
            actions += beat(job, now)
        }
        return actions
    }

    /// Gives all running tasks more time before they count as hung.
    mutating func extendTimeouts(by length: Span) {
        for job in claimedWork.keys.sorted() { claimedWork[job]?.extendTimeouts(by: length) }
    }

    mutating func hastenHeartbeats(by length: Span) {
        for (job, next) in nextHeartbeats { nextHeartbeats[job]?.earliest = next.earliest - length }
    }

    /// Returns the heartbeat that `.beat` asks for.
    ///
    /// - Parameter slack: delays the next one, unless a task starts, ends or changes hands.
    mutating func heartbeat(
        of job: JobID, start: UInt64, holdSequence: UInt64, slack: Span = .zero, now: Instant
    ) -> Heartbeat? {
        // The coordinator stops a copy that exceeds its budget only in the reply to a heartbeat (S13).
        let runsCopy = claimedWork[job]?.running.values.contains(where: \.isCopy) == true
        nextHeartbeats[job]?.slack = runsCopy ? .zero : slack
        sequence += 1
        var beat = claimedWork[job]?.heartbeat(
            start: start, sequence: sequence, holdSequence: holdSequence, now: now)
        beat?.wait = claimedWork[job].flatMap { wait(of: $0, now: now) } ?? .none
        return beat
    }

    private func wait(of share: ClaimedWork, now: Instant) -> JobReason? {
        guard let since = share.starvedSince, now - since >= Self.starvedAfter, !share.queue.isEmpty else {
            return share.wait
        }
        if isStalled(share.job) {
            return claimedWork.sorted { $0.key < $1.key }.lazy.compactMap {
                $1.owner == share.owner ? $1.wait : nil
            }.first
        }
        guard idleSlots == 0 else {
            return JobReason(
                "waiting for memory that the tasks of other jobs are using", code: .waitingForMemory)
        }
        guard running.contains(where: { $0 != share.owner && $1 > 0 }) else { return nil }
        return JobReason("waiting for its turn while the tasks of other users run", code: .waitingForTurn)
    }

    // MARK: Helpers

    /// Starts as many tasks as slots and memory allow. The owner with the fewest running tasks goes first, or
    /// in a tie the one with the least slot time, and then that owner's job with the fewest running tasks. A
    /// task that needs more memory than is free waits for others to finish, but always starts when alone.
    private mutating func startTasks(_ now: Instant) -> [Action] {
        var actions: [Action] = []
        var blocked: Set<JobID> = []
        updateSlotTime(now)
        defer { updateSlotTime(now) }
        while idleSlots > 0 {
            let candidates = claimedWork.values.filter {
                !$0.queue.isEmpty && !blocked.contains($0.job) && !isStalled($0.job)
            }
            let running = running
            let slotTime = slotTime
            func priority(_ share: ClaimedWork) -> (Int, Double, Int, JobID) {
                (
                    running[share.owner] ?? 0, slotTime[share.owner], share.running.count, share.job
                )
            }
            guard
                let (job, owner) = candidates.min(by: { priority($0) < priority($1) }).map({
                    ($0.job, $0.owner)
                })
            else { break }
            let used = claimedWork.values.reduce(0) { $0 + $1.memory }
            let limit = memory
            guard let task = claimedWork[job]?.next(slots: slots, fits: { used == 0 || $0 <= limit - used })
            else {
                blocked.insert(job)
                // Other owners have to wait too, or they would keep taking the memory that this task needs.
                if claimedWork[job]?.plan != nil, running[owner] == 0, used > 0 {
                    blocked.formUnion(candidates.filter { $0.owner != owner }.map(\.job))
                }
                continue
            }
            guard let digest = claimedWork[job]?.digest,
                let isolated = claimedWork[job]?.start(task, now: now)
            else {
                break
            }
            actions.append(.start(job, task, plan: digest, isolated: isolated))
            noteNews(of: job)
        }
        return actions
    }

    private mutating func updateSlotTime(_ now: Instant) {
        var uses: [String: SlotTime.Use] = [:]
        for (job, share) in claimedWork {
            let hasQueue = !share.queue.isEmpty && share.plan != nil
            uses[share.owner, default: .init()].running += share.active.values.map(\.since)
            if hasQueue, !isStalled(job) { uses[share.owner]?.hasQueue = true }
            let since = hasQueue && share.running.isEmpty ? share.starvedSince ?? now : nil
            if since != share.starvedSince { claimedWork[job]?.starvedSince = since }
        }
        slotTime.update(uses, now: now)
    }

    private mutating func noteNews(of job: JobID) { nextHeartbeats[job]?.slack = .zero }

    private mutating func beat(_ job: JobID, _ now: Instant) -> [Action] {
        guard let share = claimedWork[job] else { return [] }
        nextHeartbeats[job] = share.isEmpty ? nil : NextHeartbeat(earliest: now + Self.heartbeatEvery)
        return [.beat(job)]
    }
}
