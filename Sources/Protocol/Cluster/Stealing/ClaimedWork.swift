/// The tasks that this node has claimed in one run of a job: queued, running, just given away, or finished
/// but unconfirmed. Each heartbeat reports exactly this state (Stealing.md, Claims).
public struct ClaimedWork: Sendable {
    static let transferRetention = Span.seconds(2)
    /// A task hangs if it makes no progress for this long, and for `hangsFactor` times its predicted
    /// duration.
    static let hangsAfter = Span.seconds(120)
    static let hangsFactor = 20.0

    /// A running task, as its own node sees it.
    struct Running: Equatable, Sendable {
        let since: Instant
        /// When the task last made progress.
        var changed: Instant
        var progress: UInt32 = 0
        let isCopy: Bool
        /// Whether the task was taken from the costly end of the queue.
        let isCostly: Bool
        /// The reason while the task waits for a read or for memory, during which it holds no slot.
        var wait: JobReason?
    }

    /// What was given away, and when.
    private struct DatedTransfer: Equatable, Sendable {
        let transfer: Transfer
        let at: Instant
    }

    let job: JobID
    /// The user who submitted the job.
    var owner = ""
    /// This node.
    let node: NodeID
    let run: RunID
    let digest: Digest
    /// The plan, which may arrive after the first grant. No task starts without it.
    @Indirect private(set) var plan: JobPlan?
    /// The tasks that have not started.
    private(set) var queue = TaskSet()
    private(set) var running: [TaskID: Running] = [:]
    private(set) var unconfirmed: [TaskID: Digest] = [:]
    private(set) var model = CostModel()
    /// The tasks that have ever started here.
    private var started = TaskSet()
    private var isolated = TaskSet()
    private var copies: [TaskID] = []
    private var transfers: [DatedTransfer] = []
    /// The queued tasks in reverse running order: the costliest near the end, and copies at the very end.
    /// Tasks that have left the queue are skipped.
    private var order: ArraySlice<TaskID> = []
    private var isNextCostly = true
    var isSaturated = false
    /// Since when tasks have been queued while none ran.
    var starvedSince: Instant?

    init(job: JobID, of node: NodeID, run: RunID, plan digest: Digest, known plan: JobPlan?) {
        self.job = job
        self.node = node
        self.run = run
        self.digest = digest
        self.plan = plan
    }

    /// Whether other nodes may be reading inputs from this one.
    private var providesInputs: Bool { plan?.inputProviders.contains(node) == true }

    /// All that the next heartbeat has to list.
    var claimedTasks: TaskSet { queue.union(TaskSet(running.keys)).union(TaskSet(unconfirmed.keys)) }

    /// Whether no task is claimed, so that no heartbeat is needed.
    var isEmpty: Bool { queue.isEmpty && running.isEmpty && unconfirmed.isEmpty }

    /// The running tasks that hold slots.
    var active: [TaskID: Running] { running.filter { $0.value.wait == nil } }

    var activeCount: Int { running.values.count { $0.wait == nil } }

    /// The memory that these tasks need, without what all tasks of the job share.
    var memory: Int { active.keys.reduce(0) { $0 + (plan?.unsharedMemory(of: $1) ?? 0) } }

    /// What the tasks wait for, if all that run are waiting.
    var wait: JobReason? { activeCount == 0 ? running.min { $0.key < $1.key }?.value.wait : nil }

    /// A task began to wait, or continues if the reason is empty.
    mutating func waits(_ task: TaskID, for reason: JobReason, now: Instant) {
        running[task]?.wait = reason.isEmpty ? nil : reason.cut(toBytes: Failures.reasonLimit)
        running[task]?.changed = now
    }

    /// Stores the plan, and drops any queued tasks that it does not contain.
    mutating func planKnown(_ plan: JobPlan) {
        guard plan.digest == digest, self.plan == nil else { return }
        self.plan = plan
        queue = queue.intersection(plan.all)
        order = costliestLast(queue)[...]
    }

    /// Queues granted tasks. Those whose blob is already here are reported instead of computed again.
    mutating func granted(_ grant: Grant, held: StoredBlobs?) {
        if grant.secondsPerCost > 0 { model.adopt(secondsPerCost: grant.secondsPerCost) }
        let here = held.map { grant.tasks.intersection($0.held) } ?? TaskSet()
        for task in here.tasks { unconfirmed[task] = held?[task] }
        var new = grant.tasks.subtracting(here).subtracting(claimedTasks)
        if let plan { new = new.intersection(plan.all) }
        guard !new.isEmpty else { return }
        isolated = isolated.union(grant.isolated.intersection(new))
        queue = queue.union(new)
        // This grant decides whether a task is a copy, whatever an earlier one said.
        copies.removeAll { new.contains($0) }
        if grant.areCopies { copies += new.tasks }
        let earlierCopies = order.filter { copies.contains($0) && !new.contains($0) }
        order = (costliestLast(queue.subtracting(TaskSet(copies))) + earlierCopies)[...]
        if grant.areCopies { order += costliestLast(new) }
    }

    /// Returns the next task if it `fits`. Copies go first, then the costliest task, since a late one delays
    /// the whole job. The last of three or more slots takes the cheapest, so that CPU and link are busy
    /// together. If serving inputs saturates the link and tasks differ in cost per byte, all slots but one
    /// take cheap tasks, which relieves the link most.
    mutating func next(slots: Int, fits: (_ memory: Int) -> Bool) -> TaskID? {
        guard let plan else { return nil }
        while let last = order.last, !queue.contains(last) { order.removeLast() }
        while let first = order.first, !queue.contains(first) { order.removeFirst() }
        guard let costliest = order.last, let cheapest = order.first else { return nil }
        let costly = running.values.count { $0.isCostly }
        let haveSameCostPerByte = plan.groupsByCostPerByte.count < 2
        let costlySlots =
            isSaturated && providesInputs && !haveSameCostPerByte ? 1 : slots < 3 ? slots : slots - 1
        isNextCostly = copies.contains(costliest) || costly < costlySlots
        let task = isNextCostly ? costliest : cheapest
        guard fits(plan.unsharedMemory(of: task)) else { return nil }
        if isNextCostly { order.removeLast() } else { order.removeFirst() }
        return task
    }

    /// Starts a task, and returns whether it has to run in a child process.
    mutating func start(_ task: TaskID, now: Instant) -> Bool {
        invariant(queue.contains(task), "\(job) starts \(task), which is not queued: \(queue)")
        queue.remove(task)
        started.insert(task)
        running[task] = Running(
            since: now, changed: now, isCopy: copies.contains(task), isCostly: isNextCostly)
        return isolated.contains(task)
    }

    mutating func progressed(_ task: TaskID, to progress: UInt32, now: Instant) {
        guard var work = running[task], work.progress != progress else { return }
        work.progress = progress
        work.changed = now
        running[task] = work
    }

    /// The tasks that hang.
    func hanging(now: Instant) -> [TaskID] {
        running.filter { $0.value.changed + timeout(of: $0.key, $0.value) <= now }.keys.sorted()
    }

    private func timeout(of task: TaskID, _ work: Running) -> Span {
        max(
            work.wait == nil ? Self.hangsAfter : Backoff.timeout,
            model.time(for: plan?.cost(task) ?? 0) * Self.hangsFactor)
    }

    mutating func extendTimeouts(by length: Span) {
        for (task, work) in running { running[task]?.changed = work.changed + length }
    }

    /// Records a result, even of a task that was just stopped. Returns its duration if it was running.
    mutating func finished(_ result: TaskResult, now: Instant) -> Span? {
        queue.remove(result.task)
        copies.removeAll { $0 == result.task }
        unconfirmed[result.task] = result.digest
        guard let work = running.removeValue(forKey: result.task) else { return nil }
        let took = now - work.since
        if let plan { model.learn(predicted: plan.cost(result.task), took: took) }
        return took
    }

    /// Drops a task that failed, or whose result found no disk space.
    mutating func lose(_ task: TaskID) {
        queue.remove(task)
        running[task] = nil
        copies.removeAll { $0 == task }
    }

    /// Forgets the result of a finished task whose blob is gone.
    mutating func lostBlob(_ task: TaskID) { unconfirmed[task] = nil }

    /// Gives up all tasks that have not started, because the disk is full.
    mutating func loseQueue() { queue = TaskSet() }

    /// The coordinator's answer. Returns the running tasks that have to stop.
    mutating func replied(_ reply: HeartbeatReply) -> [TaskID] {
        queue = queue.subtracting(reply.over).subtracting(reply.elsewhere)
        for task in unconfirmed.keys where reply.over.contains(task) { unconfirmed[task] = nil }
        let stopped = running.keys.filter(reply.over.contains).sorted()
        for task in stopped { lose(task) }
        return stopped
    }

    /// Answers an idle node's request for tasks, and removes those that it gets from the queue.
    mutating func asked(
        _ ask: AskForWork, by thief: NodeID, slots: Int, over link: LinkMeasure, assemblesHere: Bool = false,
        now: Instant
    ) -> TaskSet {
        guard let plan else { return TaskSet() }
        if transfers.contains(where: { $0.transfer.request == ask.request && $0.transfer.thief == thief }) {
            return TaskSet()
        }
        guard transfers.filter({ now - $0.at <= Self.transferRetention }).count < Heartbeat.transferLimit
        else {
            return TaskSet()
        }
        let slowest = running.map { task, work in
            // A node that is cut off from its inputs must not seem faster than every thief.
            work.wait?.code == .waitingForRead
                ? (now - work.since).seconds / max(1e-9, plan.cost(task))
                : plan.receivingRate(of: task, on: node, after: now - work.since)
        }
        let model = CostModel(secondsPerCost: slowest.reduce(model.secondsPerCost, max))
        let remainingCost = running.sorted { $0.key < $1.key }.reduce(0.0) { sum, item in
            sum + Victim.left(of: plan.cost(item.key), after: now - item.value.since, model.secondsPerCost)
        }
        var load = Victim.Load(
            of: node, queue: queue.subtracting(TaskSet(copies)), runningCost: remainingCost, slots: slots,
            model: model, isSaturated: isSaturated)
        load.assemblesHere = assemblesHere
        load.started = started
        let given = Victim.give(ask, to: thief, from: load, of: plan, over: link)
        guard !given.isEmpty else { return given }
        queue = queue.subtracting(given)
        let transfer = Transfer(request: ask.request, thief: thief, tasks: given)
        transfers.append(DatedTransfer(transfer: transfer, at: now))
        return given
    }

    /// Tasks among `tasks` that have to run in a child process.
    func isolated(of tasks: TaskSet) -> TaskSet { isolated.intersection(tasks) }

    /// Returns the heartbeat that reports this state to the coordinator.
    mutating func heartbeat(start: UInt64, sequence: UInt64, holdSequence: UInt64, now: Instant) -> Heartbeat
    {
        transfers.removeAll { now - $0.at > Self.transferRetention }
        let results = unconfirmed.sorted { $0.key < $1.key }.prefix(Heartbeat.resultLimit)
        let work = running.sorted { $0.key < $1.key }.prefix(Heartbeat.runningLimit)
        return Heartbeat(
            start: start, sequence: sequence, claimedTasks: claimedTasks,
            running: work.map {
                RunningTask(task: $0.key, progress: $0.value.progress, isCopy: $0.value.isCopy)
            }, recentTransfers: transfers.map(\.transfer),
            unconfirmed: results.map { TaskResult(task: $0.key, digest: $0.value) },
            holdSequence: holdSequence,
            secondsPerCost: model.measured > 0 ? model.secondsPerCost : 0, isSaturated: isSaturated)
    }

    /// Sorts tasks so that the next to run is last. Tasks in the same power-of-two cost class run in plan
    /// order, because neighbours share source blocks and the cache holds only a few.
    private func costliestLast(_ set: TaskSet) -> [TaskID] {
        let tasks = set.tasks
        guard let plan, let most = tasks.map({ plan.cost($0) }).max(), most > 0 else {
            return tasks.reversed()
        }
        let ranked = tasks.map { (cheapness: (most / plan.cost($0)).exponent, task: $0) }
        return ranked.sorted { ($1.cheapness, $1.task) < ($0.cheapness, $0.task) }.map(\.task)
    }
}
