// The part of a node that computes: it fills its slots from its shares of all jobs, as far as memory goes,
// and tells the coordinators every second what it owns (Stealing.md, Claims).

/// One node's slots, memory and shares.
public struct Worker: Sendable {
    static let heartbeatEvery = Span.seconds(1)
    /// A job that has had no slot for this long says why.
    static let starvedAfter = Span.seconds(3)
    /// Each waiting task keeps a thread, so one user may have only this many for each slot.
    static let waitingPerSlot = 8

    /// What the node has to do.
    public enum Action: Equatable, Sendable {
        /// Run this task; `isolated`: in a child process, because its process died with it twice.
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

    private let me: NodeID
    private(set) var shares: [JobID: Share] = [:]
    private var slots: Int
    private var memory: Int
    private var hasRoom = true
    private var isSaturated = false
    private var sequence: UInt64 = 0
    private var slotTime = SlotTime()
    private var beatAt: [JobID: Instant] = [:]
    /// Tasks that earlier processes of this node died of, by plan.
    private var deadly: [Digest: TaskSet] = [:]

    /// A node's worker, with this many slots and bytes for tasks.
    public init(of me: NodeID, slots: Int, memory: Int) {
        (self.me, self.slots, self.memory) = (me, max(0, slots), max(0, memory))
    }

    /// When the next heartbeat is due, or a task has hung for too long.
    public var nextDeadline: Instant? { (Array(beatAt.values) + shares.values.compactMap(\.hangs)).min() }

    /// Slots without a task.
    public var idleSlots: Int { max(0, slots - shares.values.reduce(0) { $0 + $1.active.count }) }

    /// A slot is free, and no share has a task that could start there or waits for its plan.
    public var isDry: Bool {
        hasRoom && idleSlots > 0 && shares.values.allSatisfy { $0.queue.isEmpty || isStalled($0.job) }
    }

    /// Returns whether a job may start no more tasks because of those that wait. The slots of waiting tasks
    /// go to other jobs, since further tasks of the same job would wait as well.
    public func isStalled(_ job: JobID) -> Bool {
        guard let share = shares[job] else { return false }
        func waiting(_ share: Share) -> Int { share.running.values.count { $0.wait != nil } }
        let ofOwner = shares.values.reduce(0) { $0 + ($1.owner == share.owner ? waiting($1) : 0) }
        return waiting(share) > 0 && share.running.count >= slots
            || ofOwner >= Self.waitingPerSlot * max(1, slots)
    }

    /// Whether an owner has nothing queued here, and fewer tasks running than another.
    func lacksWork(of owner: String) -> Bool {
        let running = running
        return hasRoom && running[owner, default: 0] < running.values.max() ?? 0
            && shares.values.allSatisfy { $0.owner != owner || $0.queue.isEmpty || isStalled($0.job) }
    }

    /// The number of tasks by their owners.
    private var running: [String: Int] {
        shares.values.reduce(into: [:]) { $0[$1.owner, default: 0] += $1.active.count }
    }

    /// What is owned of a job.
    public func owned(of job: JobID) -> TaskSet { shares[job]?.owned ?? TaskSet() }

    /// The measured speed for a job, 0 before the first measurement.
    func secondsPerCost(of job: JobID) -> Double {
        guard let model = shares[job]?.model, model.measured > 0 else { return 0 }
        return model.secondsPerCost
    }

    // MARK: Events

    /// Tasks for us. A later run replaces the share of an earlier one; an earlier one is not obeyed.
    mutating func granted(
        _ grant: Grant, of job: JobID, owner: String = "", run: RunID, plan: JobPlan?, held: Holdings?,
        now: Instant
    ) -> [Action] {
        var actions: [Action] = []
        if let share = shares[job], share.run != run || share.digest != grant.plan {
            guard share.run < run || (share.run == run && share.isEmpty) else { return [] }
            actions += end(job)
        }
        guard hasRoom, !grant.areCopies || idleSlots > 0 else { return actions }
        let isNew = shares[job] == nil
        var share = shares[job] ?? Share(job: job, of: me, run: run, plan: grant.plan, known: plan)
        var grant = grant
        if let deadly = deadly[grant.plan] {
            grant.isolated = grant.isolated.union(deadly.intersection(grant.tasks))
        }
        (share.isSaturated, share.owner) = (isSaturated, owner)
        share.granted(grant, held: held)
        shares[job] = share
        if isNew, plan == nil { actions.append(.fetchPlan(job, grant.plan)) }
        return actions + fill(now) + beat(job, now)
    }

    /// A plan's content arrived.
    mutating func planKnown(_ plan: JobPlan, now: Instant) -> [Action] {
        for job in shares.keys.sorted() { shares[job]?.planKnown(plan) }
        return fill(now)
    }

    /// A running task got on.
    mutating func progressed(_ task: TaskID, of job: JobID, to progress: UInt32, now: Instant) {
        shares[job]?.progressed(task, to: progress, now: now)
    }

    /// A running task began to wait, or continues if the reason is empty.
    mutating func waits(_ task: TaskID, of job: JobID, for reason: JobReason, now: Instant) -> [Action] {
        shares[job]?.waits(task, for: reason, now: now)
        return fill(now)
    }

    /// A result. Returns the time it took, if it was still ours.
    mutating func finished(_ result: TaskResult, of job: JobID, now: Instant) -> (
        took: Span?, actions: [Action]
    ) {
        let took = shares[job]?.finished(result, now: now)
        return (took ?? nil, fill(now))
    }

    /// A task failed here, or its result found no room.
    mutating func failed(_ task: TaskID, of job: JobID, now: Instant) -> [Action] {
        shares[job]?.lose(task)
        return fill(now) + beat(job, now)
    }

    /// Whoever grants these: here they run in a child process.
    mutating func isolate(_ tasks: TaskSet, of plan: Digest) {
        if !tasks.isEmpty { deadly[plan] = tasks }
    }

    /// The blob of a finished task is gone here.
    mutating func lostBlob(_ task: TaskID, of job: JobID, plan: Digest) {
        if shares[job]?.digest == plan { shares[job]?.lostBlob(task) }
    }

    /// The coordinator answered.
    mutating func replied(_ reply: HeartbeatReply, of job: JobID, now: Instant) -> [Action] {
        let stopped = shares[job]?.replied(reply) ?? []
        if shares[job]?.isEmpty == true { beatAt[job] = nil }
        return stopped.map { .stop(job, $0) } + fill(now)
    }

    /// A thief asks for work of `job`. Empty: nothing for it.
    mutating func asked(
        _ ask: AskForWork, of job: JobID, by thief: NodeID, over link: LinkMeasure,
        assemblesHere: Bool = false, now: Instant
    ) -> (given: TaskSet, actions: [Action]) {
        let given =
            shares[job]?.asked(
                ask, by: thief, slots: slots, over: link, assemblesHere: assemblesHere, now: now) ?? TaskSet()
        return (given, given.isEmpty ? [] : beat(job, now))
    }

    /// The job ended, or another run of it began.
    mutating func end(_ job: JobID) -> [Action] {
        beatAt[job] = nil
        return shares.removeValue(forKey: job)?.running.keys.sorted().map { .stop(job, $0) } ?? []
    }

    /// Another coordinator: tell it what we own, at once.
    mutating func coordinatorChanged(_ job: JobID, now: Instant) -> [Action] {
        shares[job]?.isEmpty == false ? beat(job, now) : []
    }

    /// The shell measured that our link is full, or not any more.
    mutating func saturated(_ isSaturated: Bool) {
        self.isSaturated = isSaturated
        for job in shares.keys.sorted() { shares[job]?.isSaturated = isSaturated }
    }

    /// The configuration or the disk changed. Without room nothing is claimed that has not started.
    mutating func resized(slots: Int, memory: Int, hasRoom: Bool, now: Instant) -> [Action] {
        let lostRoom = self.hasRoom && !hasRoom
        (self.slots, self.memory, self.hasRoom) = (max(0, slots), max(0, memory), hasRoom)
        guard lostRoom else { return fill(now) }
        for job in shares.keys.sorted() { shares[job]?.loseQueue() }
        return shares.keys.sorted().flatMap { beat($0, now) }
    }

    /// Heartbeats that are due. A task that hangs is stopped and counts as failed here: elsewhere it runs as
    /// a copy by now, and a task that hangs everywhere must not keep its job from ending.
    mutating func advance(now: Instant) -> [Action] {
        var actions: [Action] = []
        for job in shares.keys.sorted() {
            guard let share = shares[job], let due = share.hangs, due <= now else { continue }
            for task in share.hanging(now: now) {
                shares[job]?.lose(task)
                actions.append(.stop(job, task))
                let wait = share.running[task]?.wait
                // A lack of memory is no failed attempt; the coordinator just grants the task again.
                guard wait?.code != .waitingForMemory else { continue }
                let text =
                    wait.map { "gave up \($0)" }
                    ?? "it made no progress for over \(Int(Share.hangsAfter.seconds)) s"
                actions.append(.failed(job, task, plan: share.digest, reason: JobReason(text, code: .hung)))
            }
            actions += fill(now) + beat(job, now)
        }
        let due = beatAt.filter { $0.value <= now }.keys.sorted()
        return actions + due.flatMap { beat($0, now) }
    }

    /// Our own stall is no task's fault.
    mutating func stalled(_ length: Span) {
        for job in shares.keys.sorted() { shares[job]?.stalled(length) }
    }

    /// The heartbeat that `.beat` asks for.
    mutating func heartbeat(of job: JobID, start: UInt64, holdSequence: UInt64, now: Instant) -> Heartbeat? {
        sequence += 1
        var beat = shares[job]?.heartbeat(
            start: start, sequence: sequence, holdSequence: holdSequence, now: now)
        beat?.wait = shares[job].flatMap { wait(of: $0, now: now) } ?? .none
        return beat
    }

    private func wait(of share: Share, now: Instant) -> JobReason? {
        guard let since = share.starvedSince, now - since >= Self.starvedAfter, !share.queue.isEmpty else {
            return share.wait
        }
        if isStalled(share.job) {
            return shares.sorted { $0.key < $1.key }.lazy.compactMap {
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

    /// Starts what slots and memory allow; the owner with the fewest running tasks goes first, of equals the
    /// one who has had the least time, and then that owner's job with the fewest. A task that needs
    /// more than what is free waits until others are done; alone it always starts.
    private mutating func fill(_ now: Instant) -> [Action] {
        var actions: [Action] = []
        var blocked: Set<JobID> = []
        account(now)
        defer { account(now) }
        while idleSlots > 0 {
            let candidates = shares.values.filter {
                !$0.queue.isEmpty && !blocked.contains($0.job) && !isStalled($0.job)
            }
            let (running, slotTime) = (running, slotTime)
            func place(_ share: Share) -> (Int, Double, Int, JobID) {
                (
                    running[share.owner] ?? 0, slotTime[share.owner], share.running.count,
                    share.job
                )
            }
            guard let (job, owner) = candidates.min(by: { place($0) < place($1) }).map({ ($0.job, $0.owner) })
            else { break }
            let used = shares.values.reduce(0) { $0 + $1.memory }
            let limit = memory
            guard let task = shares[job]?.next(slots: slots, fits: { used == 0 || $0 <= limit - used })
            else {
                blocked.insert(job)
                // Other owners would take the memory again and again.
                if shares[job]?.plan != nil, running[owner] == 0, used > 0 {
                    blocked.formUnion(candidates.filter { $0.owner != owner }.map(\.job))
                }
                continue
            }
            guard let digest = shares[job]?.digest, let isolated = shares[job]?.start(task, now: now) else {
                break
            }
            actions.append(.start(job, task, plan: digest, isolated: isolated))
        }
        return actions
    }

    private mutating func account(_ now: Instant) {
        var uses: [String: SlotTime.Use] = [:]
        for (job, share) in shares {
            let hasQueue = !share.queue.isEmpty && share.plan != nil
            uses[share.owner, default: .init()].running += share.active.values.map(\.since)
            if hasQueue, !isStalled(job) { uses[share.owner]?.hasQueue = true }
            let since = hasQueue && share.running.isEmpty ? share.starvedSince ?? now : nil
            if since != share.starvedSince { shares[job]?.starvedSince = since }
        }
        slotTime.update(uses, now: now)
    }

    private mutating func beat(_ job: JobID, _ now: Instant) -> [Action] {
        guard let share = shares[job] else { return [] }
        beatAt[job] = share.isEmpty ? nil : now + Self.heartbeatEvery
        return [.beat(job)]
    }
}
