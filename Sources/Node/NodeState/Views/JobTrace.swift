import API
package import Cluster

/// Follows the events of a run's tasks, and derives what clients see: the state of each task, progress
/// figures and throughput. It is pure, so the caller passes the time, in seconds that never go back.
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

    /// The tasks of one node.
    struct Share: Sendable {
        var claimed = TaskSet()
        var running: Set<TaskID> = []
    }

    /// The interval between progress events, in seconds.
    package static let progressEvery = 1.0

    package private(set) var header: JobHeader
    private(set) var tasks: [TaskState] = []
    private(set) var done = TaskSet()
    private(set) var givenUp = TaskSet()
    private(set) var shares: [NodeID: Share] = [:]
    /// The number of stolen tasks, by victim and then by thief.
    package private(set) var steals: [NodeID: [NodeID: Int]] = [:]
    private var sizes: [TaskSize] = []
    /// The nodes and durations that earlier coordinators of the run recorded.
    private var former: [TaskID: TaskExecution] = [:]
    /// Whether the tasks show the progress of the job. Those of a mosaic in sheets do so only at its end.
    private var isPlanned = false
    private var waiting = TaskSet()
    /// The reasons of the tasks that wait for their input or are being retried.
    private var waitReasons: [TaskID: JobReason] = [:]
    private var doneBy: [NodeID: Int] = [:]
    private var rate = WorkRate()
    private var slowest: [JobProgress.SlowTask] = []
    private var lastReport: (progress: JobProgress, time: Double)?

    package init(_ header: JobHeader) { self.header = header }

    /// Whether `load` has to be called before the first task event.
    package var needsPlan: Bool { sizes.isEmpty }

    /// The number of tasks that clients see.
    var count: Int { isPlanned && !header.waitsForSheets ? tasks.count : 0 }

    /// Returns whether a header belongs to the same run, plan and coordinator. Otherwise it needs a new
    /// trace.
    package func continues(with new: JobHeader) -> Bool {
        new.state.run == header.state.run && (needsPlan || new.termState.plan == header.termState.plan)
            && (new.term == header.term || !new.isLive)
    }

    /// Stores the sizes of the plan's tasks, and what earlier coordinators recorded of them.
    package mutating func load(sizes: [TaskSize], former: [TaskID: TaskExecution] = [:]) {
        self.sizes = sizes
        self.former = former
        tasks = Array(repeating: TaskState(), count: sizes.count)
    }

    // MARK: Events

    /// Records a changed header, and returns the events for clients.
    package mutating func record(_ new: JobHeader, at time: Double) -> [LiveEventPayload] {
        precondition(continues(with: new), "a header of another plan or run of job \(new.id)")
        let isTransition =
            new.jobState != header.jobState || new.termState.phase != header.termState.phase
            || new.term.node != header.term.node
        header = new
        // The tasks of partitions from an earlier run are never computed, so no event names them.
        if new.isComplete || new.termState.phase == .assembling {
            done.formUnion(TaskSet(0, tasks.count).subtracting(givenUp))
        }
        // Nothing is known yet of a job that has only been accepted.
        guard lastReport != nil || new.termState.phase != .accepted else { return [] }
        return progress(at: time, isUrgent: isTransition || !new.isLive)
    }

    /// Records task events, and returns the events for clients.
    package mutating func record(_ events: [TaskEvent], at time: Double) -> [LiveEventPayload] {
        guard !needsPlan else { return [] }
        let wasPlanned = isPlanned
        let news = events.flatMap { record($0, at: time) }
        return news + progress(at: time, isUrgent: isPlanned != wasPlanned)
    }

    /// Returns a progress event if the figures have changed, and the last one is old enough or this one is
    /// urgent.
    package mutating func progress(at time: Double, isUrgent: Bool = false) -> [LiveEventPayload] {
        guard isUrgent || lastReport.map({ time - $0.time >= Self.progressEvery }) ?? true else { return [] }
        rate.advance(to: time)
        let now = progress()
        guard now != lastReport?.progress else { return [] }
        lastReport = (now, time)
        return [.state(now)]
    }

    /// Whether clients have been sent the present figures, and these will not change with time alone.
    package var isSettled: Bool {
        guard header.isLive, let lastReport else { return true }
        return rate.isIdle && progress() == lastReport.progress
    }

    private mutating func record(_ event: TaskEvent, at time: Double) -> [LiveEventPayload] {
        switch event {
        case .planned: isPlanned = true
        case .inherited(let results): return results.compactMap { inherit($0) }
        case .joined(let node, _): shares[node] = Share()
        case .fellSilent(let node): shares[node] = nil
        case .claimed(let claimed, let node):
            shares[node, default: Share()].claimed.formUnion(claimed)
            for task in claimed.subtracting(done).tasks where !isRunning(task) {
                tasks[task.index].node = node
            }
        case .released(let released, let node): shares[node]?.claimed.subtract(released)
        case .stolen(let stolen, let victim, let thief):
            steals[victim, default: [:]][thief, default: 0] += stolen.count
            let ranges = stolen.ranges.map { [$0.lower, $0.upper] }
            return [
                .steal(
                    StealUpdate(victim: "\(victim)", thief: "\(thief)", tasks: ranges, count: stolen.count))
            ]
        case .started(let task, let node, let isCopy):
            shares[node, default: Share()].running.insert(task)
            guard !done.contains(task) else { break }
            tasks[task.index].attempts += 1
            if !isCopy || tasks[task.index].node == nil { tasks[task.index].node = node }
            let attempts = tasks[task.index].attempts
            return [
                .task(TaskUpdate(task: task.index, state: "running", node: "\(node)", attempts: attempts))
            ]
        case .stopped(let task, let node): shares[node]?.running.remove(task)
        case .finished(let task, let node, let took):
            rate.add(sizes[task.index], at: time)
            return [finish(task, on: node, took: took)]
        case .failed(let task, _, _): if !waiting.contains(task) { waitReasons[task] = nil }
        case .waits(let task, let reason):
            waiting.insert(task)
            waitReasons[task] = reason
            return [update(task, "waiting", reason)]
        case .retried(let retried): waiting.subtract(retried)
        case .givenUp(let task, let reason):
            givenUp.insert(task)
            waiting.remove(task)
            waitReasons[task] = nil
            return [update(task, "failed", reason)]
        case .recovered(let recovered):
            waiting.subtract(recovered)
            givenUp.subtract(recovered)
            for task in recovered.tasks { waitReasons[task] = nil }
        }
        return []
    }

    func isRunning(_ task: TaskID) -> Bool { shares.values.contains { $0.running.contains(task) } }

    /// Credits an earlier result to the node that computed it, or else to one that stores it.
    private mutating func inherit(_ result: InheritedResult) -> LiveEventPayload? {
        let earlier = result.took == nil ? former[result.task] : nil
        let node = earlier?.node ?? result.node
        guard !done.contains(result.task) || tasks[result.task.index].node == nil && node != nil else {
            return nil
        }
        return finish(result.task, on: node, took: earlier?.took ?? result.took)
    }

    private mutating func finish(_ task: TaskID, on node: NodeID?, took: Span?) -> LiveEventPayload {
        done.insert(task)
        let state = TaskState(
            node: node, attempts: max(1, tasks[task.index].attempts), seconds: took?.seconds)
        tasks[task.index] = state
        if let node { doneBy[node, default: 0] += 1 }
        if let node, let seconds = state.seconds {
            slowest.append(JobProgress.SlowTask(task: task.index, node: "\(node)", seconds: seconds))
            slowest.sort { ($0.seconds, $1.task) > ($1.seconds, $0.task) }
            slowest = Array(slowest.prefix(5))
        }
        return .task(
            TaskUpdate(
                task: task.index, state: "done", node: node.map { "\($0)" }, attempts: state.attempts,
                seconds: state.seconds))
    }

    private func update(_ task: TaskID, _ state: String, _ reason: JobReason) -> LiveEventPayload {
        .task(
            TaskUpdate(
                task: task.index, state: state, node: nil, attempts: tasks[task.index].attempts,
                reason: reason.text, cause: CauseReport(reason)))
    }

    // MARK: Figures

    func progress() -> JobProgress {
        let waitsFor = header.isLive ? waitReasons.min { $0.key < $1.key }?.value : nil
        let note = header.reason.isEmpty ? waitsFor ?? .none : header.reason
        var progress = JobProgress(
            state: header.jobState.rawValue, phase: "\(header.termState.phase)", note: note.text,
            run: header.state.run.number, coordinator: "\(header.term.node)")
        progress.cause = CauseReport(note)
        guard count > 0 else { return progress }
        progress.count = count
        progress.done = done.count
        progress.givenUp = givenUp.count
        progress.waiting = waiting.count
        progress.nodes = nodeShares
        progress.running = progress.nodes.reduce(0) { $0 + $1.running }
        progress.queued = progress.nodes.reduce(0) { $0 + $1.queued }
        progress.slowest = slowest
        guard header.isLive else { return progress }
        progress.pixelsPerSecond = rate.pixels
        progress.bytesPerSecond = rate.bytes
        progress.secondsLeft = secondsLeft
        return progress
    }

    private var nodeShares: [JobProgress.NodeShare] {
        var nodes: [NodeID: JobProgress.NodeShare] = [:]
        func edit(_ node: NodeID, _ change: (inout JobProgress.NodeShare) -> Void) {
            change(&nodes[node, default: JobProgress.NodeShare(node: "\(node)")])
        }
        for (node, count) in doneBy { edit(node) { $0.done = count } }
        for (node, share) in shares where header.isLive {
            // A node's heartbeat may be a second old, so tasks that have finished since are not counted.
            edit(node) {
                $0.running = share.running.count { !done.contains($0) }
                $0.queued = max(0, share.claimed.subtracting(done).count - $0.running)
            }
        }
        for (victim, thieves) in steals {
            for (thief, count) in thieves {
                edit(victim) { $0.stolenOut += count }
                edit(thief) { $0.stolenIn += count }
            }
        }
        return nodes.sorted { $0.key < $1.key }.map(\.value)
    }

    /// The range of the remaining time: at 125 % of the recent rate, and at 75 % plus one task.
    private var secondsLeft: [Double]? {
        guard rate.cost > 0 else { return nil }
        let open = TaskSet(0, sizes.count).subtracting(done).subtracting(givenUp)
        let left = open.tasks.reduce(0.0) { $0 + sizes[$1.index].cost }
        let slowTaskSeconds =
            slowest.isEmpty ? 0 : slowest.map(\.seconds).reduce(0, +) / Double(slowest.count)
        return [left / (rate.cost * 1.25), left / (rate.cost * 0.75) + (left > 0 ? slowTaskSeconds : 0)]
    }
}

/// Measures throughput over a sliding window.
struct WorkRate: Sendable {
    private static let window = 20.0

    private var done: [(size: JobTrace.TaskSize, time: Double)] = []
    private var since: Double?
    private var now = 0.0

    /// Whether no task has finished within the window.
    var isIdle: Bool { done.isEmpty }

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
