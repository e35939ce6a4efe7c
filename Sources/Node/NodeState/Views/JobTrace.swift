import API
package import Cluster

/// Derives progress events from successive snapshots of a job: started, finished and stolen tasks, and
/// throughput. It is pure, so the caller passes the time with each snapshot.
package struct JobTrace: Sendable {
    /// The size and estimated cost of a task.
    package struct TaskSize: Sendable {
        package let pixels: Int
        package let bytes: Int
        package let cost: Double

        package init(pixels: Int, bytes: Int, cost: Double) {
            self.pixels = pixels
            self.bytes = bytes
            self.cost = cost
        }
    }

    struct TaskState: Sendable {
        var node: NodeID?
        var attempts = 0
        /// The computation time, or nil if the task is unfinished or its result was cached.
        var seconds: Double?
    }

    let plan: Digest?
    let run: UInt32
    private let sizes: [TaskSize]
    /// The nodes and durations that earlier coordinators of the run recorded.
    private let former: [TaskID: TaskExecution]
    private(set) var tasks: [TaskState]
    package private(set) var snapshot: JobSnapshot
    /// The number of stolen tasks, by victim and then by thief.
    package private(set) var steals: [NodeID: [NodeID: Int]] = [:]
    private var doneBy: [NodeID: Int] = [:]
    /// The tasks that are attributed to each node. A task that moves between these sets was stolen.
    private var assignedTasks: [NodeID: TaskSet] = [:]
    private var rate = WorkRate()
    private var slowest: [JobProgress.SlowTask] = []
    private var lastReport: (progress: JobProgress, time: Double)?

    /// The interval between progress events, in seconds.
    static let progressEvery = 1.0

    /// - Parameter sizes: the size of each task, which is empty until the job has a plan.
    package init(
        _ snapshot: JobSnapshot, plan: Digest?, sizes: [TaskSize], former: [TaskID: TaskExecution] = [:]
    ) {
        (self.plan, self.former) = (plan, former)
        run = snapshot.header.state.run.number
        self.sizes = sizes
        tasks = Array(repeating: TaskState(), count: sizes.count)
        self.snapshot = JobSnapshot(header: snapshot.header, count: snapshot.count)
    }

    /// Returns whether a snapshot has the same plan and run. Otherwise it needs a new trace.
    package func continues(with snapshot: JobSnapshot) -> Bool {
        snapshot.header.termState.plan == plan && snapshot.header.state.run.number == run
    }

    /// Returns the events since the previous snapshot. `time` is in seconds, and must be monotonic.
    package mutating func update(_ new: JobSnapshot, at time: Double) -> [LiveEventPayload] {
        precondition(continues(with: new), "a status of another plan or run of job \(new.header.id)")
        var news: [LiveEventPayload] = []
        news += steals(in: new)
        news += starts(in: new)
        news += ends(in: new, time)
        news += failures(in: new)
        snapshot = new
        return news + progressIfDue(time)
    }

    func progress() -> JobProgress {
        let troubled = snapshot.reasons.filter { !snapshot.givenUp.contains($0.key) }
        let waitsFor = snapshot.header.isLive ? troubled.min { $0.key < $1.key }?.value : nil
        let note = snapshot.header.reason.isEmpty ? waitsFor ?? .none : snapshot.header.reason
        var progress = JobProgress(
            state: snapshot.header.jobState.rawValue, phase: "\(snapshot.header.termState.phase)",
            note: note.text,
            run: run, coordinator: "\(snapshot.header.term.node)")
        progress.cause = CauseReport(note)
        progress.count = snapshot.count
        progress.done = snapshot.done.count
        progress.givenUp = snapshot.givenUp.count
        progress.waiting = snapshot.waiting.count
        var nodes: [NodeID: JobProgress.NodeShare] = [:]
        func edit(_ node: NodeID, _ change: (inout JobProgress.NodeShare) -> Void) {
            change(&nodes[node, default: JobProgress.NodeShare(node: "\(node)")])
        }
        for (node, count) in doneBy { edit(node) { $0.done = count } }
        for share in snapshot.shares where snapshot.header.isLive {
            // A node's report may be a second old, so tasks that have finished since are not counted.
            let running = share.running.count { !snapshot.done.contains($0.task) }
            progress.running += running
            let queued = max(0, share.claimedTasks.subtracting(snapshot.done).count - running)
            progress.queued += queued
            edit(share.node) { ($0.running, $0.queued) = (running, queued) }
        }
        for (victim, thieves) in steals {
            for (thief, count) in thieves {
                edit(victim) { $0.stolenOut += count }
                edit(thief) { $0.stolenIn += count }
            }
        }
        progress.nodes = nodes.sorted { $0.key < $1.key }.map(\.value)
        progress.slowest = slowest
        guard snapshot.header.isLive else { return progress }
        progress.pixelsPerSecond = rate.pixels
        progress.bytesPerSecond = rate.bytes
        progress.secondsLeft = secondsLeft
        return progress
    }

    /// The range of the remaining time: at 125 % of the recent rate, and at 75 % plus one task.
    private var secondsLeft: [Double]? {
        guard rate.cost > 0, !sizes.isEmpty else { return nil }
        let ended = snapshot.done.union(snapshot.givenUp)
        let left = sizes.indices.reduce(0.0) { $0 + (ended.contains(TaskID($1)) ? 0 : sizes[$1].cost) }
        let slowTaskSeconds =
            slowest.isEmpty ? 0 : slowest.map(\.seconds).reduce(0, +) / Double(slowest.count)
        return [left / (rate.cost * 1.25), left / (rate.cost * 0.75) + (left > 0 ? slowTaskSeconds : 0)]
    }

    // MARK: Comparing snapshots

    /// Finds the tasks that moved between live nodes. Speculative copies, and tasks that two nodes claim
    /// during a handover, are left for the next snapshot.
    private mutating func steals(in new: JobSnapshot) -> [LiveEventPayload] {
        var moves: [[NodeID]: [TaskID]] = [:]
        let liveNodes = Set(new.shares.map(\.node))
        let old = assignedTasks
        for share in new.shares {
            let copies = TaskSet(share.running.filter(\.isCopy).map(\.task))
            let others = new.shares.filter { $0.node != share.node }.reduce(TaskSet()) {
                $0.union($1.claimedTasks)
            }
            let claimed = share.claimedTasks.subtracting(copies).subtracting(others)
            for task in claimed.subtracting(old[share.node] ?? TaskSet()).tasks
            where tasks.indices.contains(task.index) {
                if let before = tasks[task.index].node, before != share.node, liveNodes.contains(before),
                    old[before]?.contains(task) == true
                {
                    moves[[before, share.node], default: []].append(task)
                }
                tasks[task.index].node = share.node
            }
            for node in assignedTasks.keys where node != share.node { assignedTasks[node]?.subtract(claimed) }
            // A task that two nodes claim stays with the earlier one, until either releases it.
            let kept = (old[share.node] ?? TaskSet()).intersection(share.claimedTasks)
            assignedTasks[share.node] = kept.union(claimed)
        }
        for node in assignedTasks.keys where !liveNodes.contains(node) { assignedTasks[node] = nil }
        return moves.sorted { $0.key.lexicographicallyPrecedes($1.key) }.map { pair, moved in
            steals[pair[0], default: [:]][pair[1], default: 0] += moved.count
            return .steal(
                StealUpdate(
                    victim: "\(pair[0])", thief: "\(pair[1])",
                    tasks: TaskSet(moved).ranges.map { [$0.lower, $0.upper] }, count: moved.count))
        }
    }

    private mutating func starts(in new: JobSnapshot) -> [LiveEventPayload] {
        var news: [LiveEventPayload] = []
        for share in new.shares {
            let before = Set(snapshot.shares.first { $0.node == share.node }?.running.map(\.task) ?? [])
            for work in share.running
            where !before.contains(work.task) && tasks.indices.contains(work.task.index)
                && !new.done.contains(work.task)
            {
                tasks[work.task.index].attempts += 1
                if !work.isCopy || tasks[work.task.index].node == nil {
                    tasks[work.task.index].node = share.node
                }
                news.append(
                    .task(
                        TaskUpdate(
                            task: work.task.index, state: "running", node: "\(share.node)",
                            attempts: tasks[work.task.index].attempts)))
            }
        }
        return news
    }

    private mutating func ends(in new: JobSnapshot, _ time: Double) -> [LiveEventPayload] {
        var news: [LiveEventPayload] = []
        let isFirst = lastReport == nil
        for task in new.done.subtracting(snapshot.done).tasks where tasks.indices.contains(task.index) {
            // A speculative copy or a stealing node may have finished before the node that started the task.
            let earlier = new.took[task] == nil ? former[task] : nil
            let node = earlier?.node ?? new.fresh[task] ?? tasks[task.index].node
            tasks[task.index].node = node
            tasks[task.index].seconds = (earlier?.took ?? new.took[task])?.seconds
            if tasks[task.index].attempts == 0 { tasks[task.index].attempts = 1 }
            if let node { doneBy[node, default: 0] += 1 }
            if !isFirst { rate.add(sizes[task.index], at: time) }
            recordIfSlow(task, node)
            news.append(
                .task(
                    TaskUpdate(
                        task: task.index, state: "done", node: node.map { "\($0)" },
                        attempts: tasks[task.index].attempts, seconds: tasks[task.index].seconds)))
        }
        rate.advance(to: time)
        return news
    }

    private mutating func recordIfSlow(_ task: TaskID, _ node: NodeID?) {
        guard let seconds = tasks[task.index].seconds, let node else { return }
        slowest.append(JobProgress.SlowTask(task: task.index, node: "\(node)", seconds: seconds))
        slowest.sort { ($0.seconds, $1.task) > ($1.seconds, $0.task) }
        slowest = Array(slowest.prefix(5))
    }

    private func failures(in new: JobSnapshot) -> [LiveEventPayload] {
        func news(_ set: TaskSet, _ state: String) -> [LiveEventPayload] {
            set.tasks.map {
                .task(
                    TaskUpdate(
                        task: $0.index, state: state, node: nil,
                        attempts: tasks.indices.contains($0.index) ? tasks[$0.index].attempts : nil,
                        reason: new.reasons[$0]?.text, cause: new.reasons[$0].flatMap(CauseReport.init)))
            }
        }
        return news(new.waiting.subtracting(snapshot.waiting), "waiting")
            + news(new.givenUp.subtracting(snapshot.givenUp), "failed")
    }

    private mutating func progressIfDue(_ time: Double) -> [LiveEventPayload] {
        let now = progress()
        guard let lastReport else {
            self.lastReport = (now, time)
            return [.state(now)]
        }
        let isTransition =
            (now.state, now.phase, now.coordinator) != (
                lastReport.progress.state, lastReport.progress.phase, lastReport.progress.coordinator
            )
        guard isTransition || (now != lastReport.progress && time - lastReport.time >= Self.progressEvery)
        else { return [] }
        self.lastReport = (now, time)
        return [.state(now)]
    }
}

/// Measures throughput over a sliding window.
struct WorkRate: Sendable {
    private static let window = 20.0

    private var done: [(size: JobTrace.TaskSize, time: Double)] = []
    private var since: Double?
    private var now = 0.0

    mutating func add(_ size: JobTrace.TaskSize, at time: Double) {
        if since == nil { since = max(now, time - 1) }
        done.append((size, time))
    }

    mutating func advance(to time: Double) {
        now = time
        done.removeAll { $0.time < time - Self.window }
    }

    private func perSecond(_ amount: (JobTrace.TaskSize) -> Double) -> Double {
        guard let since, now > since else { return 0 }
        let seconds = max(1, min(Self.window, now - since))
        return done.reduce(0) { $0 + amount($1.size) } / seconds
    }

    var pixels: Double { perSecond { Double($0.pixels) } }
    var bytes: Double { perSecond { Double($0.bytes) } }
    var cost: Double { perSecond(\.cost) }
}
