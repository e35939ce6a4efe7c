/// Decides at the coordinator which running task an idle node may duplicate. Rescue copies replace stuck
/// tasks and are unlimited. Speculative copies race slow nodes at the end of a job, and have a budget because
/// most of that work is wasted (Stealing.md, Copies; S13).
public struct TaskCopies: Equatable, Sendable {
    /// The maximum number of speculative copies of one task. A third would gain little.
    public static let maxPerTask = 2
    /// The fraction of a job's CPU time that speculation may take.
    public static let budgetFraction = 0.05
    /// A task is stuck if it makes no progress for this long, and for `stuckFactor` times its predicted time.
    static let stuckAtLeast = Span.seconds(3)
    /// The longer limit for a sheet in a large cluster, where a copy delays the thief's own next sheet.
    static let sheetStuckAtLeast = Span.seconds(20)
    static let stuckFactor = 3.0
    /// A copy must beat the original's remaining time by this factor.
    static let gainFactor = 1.5

    /// A speculative copy that was granted and is not known to have ended.
    private struct SpeculativeCopy: Equatable, Sendable {
        let node: NodeID
        let granted: Instant
        let predicted: Double
        /// Whether this is the run's first copy, which is exempt from the budget.
        let isFree: Bool
        /// Whether a heartbeat has listed the copy.
        var wasListed = false
        /// When the node's claims expired. The copy may still be running there.
        var silentSince: Instant?
        /// Whether the node was told to stop the copy.
        var isStopped = false

        /// Whether the copy is believed to be running and may continue.
        var isActive: Bool { silentSince == nil && !isStopped }

        /// Returns the CPU seconds that the copy is known to have used.
        func usedSeconds(_ now: Instant) -> Double {
            TaskCopies.rounded(((silentSince ?? now) - granted).seconds)
        }

        /// Returns the CPU seconds to charge, which are at least the prediction while the copy runs.
        func seconds(_ now: Instant) -> Double {
            isActive ? max(predicted, usedSeconds(now)) : usedSeconds(now)
        }
    }

    private var copiesByTask: [TaskID: [SpeculativeCopy]] = [:]
    private var grantedCount = 0
    /// The measured CPU seconds of the speculative copies that have ended.
    private var endedSeconds = 0.0
    /// Tasks that ever had a rescue copy, and those that ever had a speculative one.
    public private(set) var rescued = TaskSet()
    public private(set) var raced = TaskSet()
    /// Seconds of CPU that the job took so far, copies included.
    public private(set) var jobSeconds = 0.0
    /// The injected protocol bug, for tests only.
    var fault: DeliberateFault?

    init(fault: DeliberateFault? = nil) { self.fault = fault }

    /// Returns the nodes that run, or were granted, a speculative copy of a task.
    public func speculatingNodes(of task: TaskID) -> [NodeID] {
        copiesByTask[task, default: []].filter(\.isActive).map(\.node)
    }

    /// Returns whether the copy on `node` is the run's first, which is exempt from the budget.
    public func isFree(_ task: TaskID, at node: NodeID) -> Bool {
        copiesByTask[task, default: []].contains { $0.node == node && $0.isFree }
    }

    /// Seconds charged to speculation.
    public func spent(now: Instant) -> Double {
        // The order does not matter, since the rounded seconds add up exactly.
        copiesByTask.values.joined().reduce(endedSeconds) { $0 + $1.seconds(now) }
    }

    /// Adds a task's duration to the job's CPU time.
    mutating func measured(_ took: Span) { jobSeconds += max(0, took.seconds) }

    /// Records that `node` finished a task, and charges the duration if it was a speculative copy.
    mutating func finished(_ task: TaskID, on node: NodeID, took: Span) {
        guard let at = copiesByTask[task]?.firstIndex(where: { $0.node == node }) else { return }
        endedSeconds += Self.rounded(max(0, took.seconds))
        remove(task, at)
    }

    /// Ends the copies on `node` after they failed or their tasks were granted again, as after a crash.
    mutating func ended(_ tasks: TaskSet, on node: NodeID, now: Instant) {
        for task in copiesByTask.keys.sorted() where tasks.contains(task) {
            guard let at = copiesByTask[task]?.firstIndex(where: { $0.node == node }) else { continue }
            endedSeconds += copiesByTask[task]?[at].usedSeconds(now) ?? 0
            remove(task, at)
        }
    }

    /// Updates the copies on `node` from its heartbeat, and returns those to stop. A copy stops if another
    /// node runs the task, and either the budget is used up or a silent copy has returned and exceeds the
    /// limit.
    mutating func handleHeartbeat(_ beat: Heartbeat, from node: NodeID, _ claims: Claims, now: Instant)
        -> TaskSet
    {
        guard !copiesByTask.isEmpty else { return TaskSet() }
        let listed = Set(beat.running.map(\.task))
        for task in listed {
            guard let at = copiesByTask[task]?.firstIndex(where: { $0.node == node }) else { continue }
            copiesByTask[task]?[at].wasListed = true
            copiesByTask[task]?[at].silentSince = nil
        }
        let isOverspent =
            spent(now: now) > Self.budgetFraction * jobSeconds && !fault.isInjected.speculationUncapped
        var stopped = TaskSet()
        for task in copiesByTask.keys.sorted() {
            guard let at = copiesByTask[task]?.firstIndex(where: { $0.node == node }),
                let entry = copiesByTask[task]?[at]
            else { continue }
            if listed.contains(task) {
                let hasTooManyCopies =
                    speculatingNodes(of: task).count > Self.maxPerTask && !fault.isInjected.tooManyCopies
                let shouldStop = isOverspent && !entry.isFree || hasTooManyCopies || entry.isStopped
                let isStopped = shouldStop && continuesElsewhere(task, node, claims)
                copiesByTask[task]?[at].isStopped = isStopped
                if isStopped { stopped.insert(task) }
            } else if !beat.claimedTasks.contains(task),
                entry.wasListed || now - entry.granted > Claims.lifetime
            {
                if entry.wasListed { endedSeconds += entry.usedSeconds(now) }
                remove(task, at)
            }
        }
        return stopped
    }

    /// Returns whether another node claims the task and was not told to stop, so that one copy always
    /// continues.
    private func continuesElsewhere(_ task: TaskID, _ node: NodeID, _ claims: Claims) -> Bool {
        let stopped = copiesByTask[task, default: []].filter(\.isStopped).map(\.node)
        return claims.claimants(of: task).contains { $0 != node && !stopped.contains($0) }
    }

    /// Stops charging for the copies of silent nodes. They count again if the node returns before the task is
    /// done.
    mutating func advance(_ claims: Claims, now: Instant) {
        for task in copiesByTask.keys.sorted() {
            for (at, entry) in (copiesByTask[task] ?? []).enumerated().reversed()
            where claims.nodes[entry.node] == nil && now - entry.granted > Claims.lifetime {
                if claims.open.contains(task) {
                    copiesByTask[task]?[at].silentSince = entry.silentSince ?? now
                } else {
                    endedSeconds += entry.usedSeconds(now)
                    remove(task, at)
                }
            }
        }
    }

    /// Rounds seconds to multiples of 2^-20. Their sums are exact for centuries, so the order of adding does
    /// not matter.
    private static func rounded(_ seconds: Double) -> Double { (seconds * 0x1p20).rounded() / 0x1p20 }

    private mutating func remove(_ task: TaskID, _ at: Int) {
        copiesByTask[task]?.remove(at: at)
        if copiesByTask[task]?.isEmpty == true { copiesByTask[task] = nil }
    }

    /// Returns the first task that is stuck on all its claimants and that `thief` may run.
    func rescue(
        for thief: NodeID, _ claims: Claims, _ plan: JobPlan, _ model: CostModel, allowed: TaskSet,
        after minimum: Span = stuckAtLeast, now: Instant
    ) -> TaskID? {
        var stuck: [TaskID: Int] = [:]
        // The order of the nodes does not affect the counts.
        for (id, node) in claims.nodes {
            // A copy would wait for the same permits, and delay the original.
            if node.wait.code == .waitingForConnection { continue }
            let rate = node.secondsPerCost > 0 ? node.secondsPerCost : model.secondsPerCost
            for (task, work) in node.running {
                let predicted = Span.seconds(min(plan.cost(task) * rate, 1e6))
                let limit = max(minimum + node.slack, predicted * Self.stuckFactor)
                guard now - work.changed >= limit else { continue }
                // The task may be waiting for a link that all nodes share, which a copy would load further.
                let sharesLink = [id, thief].allSatisfy {
                    WorkCost(of: TaskSet([task]), on: $0, in: plan).burdensProviders
                }
                if !sharesLink || now - work.changed >= limit * Double(claims.nodes.count) {
                    stuck[task, default: 0] += 1
                }
            }
        }
        return stuck.keys.sorted().first { task in
            claims.open.contains(task) && allowed.contains(task)
                && stuck[task] == claims.claimants(of: task).count
                && !claims.claimants(of: task).contains(thief)
        }
    }

    /// Returns a task that another node is slow to receive the inputs of, and that `thief` would finish
    /// sooner from its own disk. Such copies have no budget, so that a slow link never holds up the node with
    /// the scenes.
    func localCopy(
        for thief: NodeID, secondsPerCost: Double, _ claims: Claims, _ plan: JobPlan, _ model: CostModel,
        allowed: TaskSet, now: Instant
    ) -> TaskID? {
        let local = claims.open.intersection(allowed).subtracting(plan.remoteTasks(of: thief))
        guard !plan.inputs.isEmpty, !local.isEmpty else { return nil }
        let rate = secondsPerCost > 0 ? secondsPerCost : model.secondsPerCost
        for (id, node) in claims.nodes.sorted(by: { $0.key < $1.key })
        where id != thief && !plan.isLocal(to: id) {
            for (task, work) in node.running.sorted(by: { $0.key < $1.key })
            where local.contains(task) && claims.claimants(of: task) == [id] {
                let cost = WorkCost(of: TaskSet([task]), on: id, in: plan)
                let elapsed = (now - work.since).seconds
                let left = max(cost.computing * node.secondsPerCost - elapsed, elapsed * 0.5)
                if cost.burdensProviders, left > cost.computing * rate { return task }
            }
        }
        return nil
    }

    /// Returns the running task that a copy on `thief` would speed up the most, within the budget.
    func speculation(
        for thief: NodeID, secondsPerCost: Double, _ claims: Claims, _ plan: JobPlan, _ model: CostModel,
        allowed: TaskSet, view: PeerView, now: Instant
    ) -> TaskID? {
        var best: (task: TaskID, gain: Double)?
        let thiefRate = secondsPerCost > 0 ? secondsPerCost : model.secondsPerCost
        for (id, node) in claims.nodes.sorted(by: { $0.key < $1.key }) where id != thief {
            let rate = node.secondsPerCost > 0 ? node.secondsPerCost : model.secondsPerCost
            for (task, work) in node.running.sorted(by: { $0.key < $1.key }) {
                let elapsed = (now - work.since).seconds
                let left = max(plan.cost(task) * rate - elapsed, elapsed * 0.5)
                let copy = plan.cost(task) * thiefRate
                guard left > copy * Self.gainFactor, isAffordable(copy, now) else { continue }
                guard claims.open.contains(task), allowed.contains(task) else { continue }
                let claimants = claims.claimants(of: task)
                let copyNodes = speculatingNodes(of: task).filter(view.isAlive)
                guard !claimants.contains(thief), !copyNodes.contains(thief) else { continue }
                guard
                    claimants.count <= Self.maxPerTask && copyNodes.count < Self.maxPerTask
                        || fault.isInjected.tooManyCopies
                else { continue }
                if left - copy > best?.gain ?? 0 { best = (task, left - copy) }
            }
        }
        return best?.task
    }

    /// A rescue copy was granted.
    mutating func rescued(_ task: TaskID) { rescued.insert(task) }

    /// A speculative copy was granted.
    mutating func speculated(_ task: TaskID, on node: NodeID, predicted: Double, now: Instant) {
        let entry = SpeculativeCopy(
            node: node, granted: now, predicted: Self.rounded(predicted), isFree: grantedCount == 0)
        copiesByTask[task, default: []].append(entry)
        raced.insert(task)
        grantedCount += 1
    }

    /// The first copy is always allowed, and further ones only within the budget.
    private func isAffordable(_ seconds: Double, _ now: Instant) -> Bool {
        if fault.isInjected.speculationUncapped || fault.isInjected.tooManyCopies { return true }
        return grantedCount == 0 || spent(now: now) + seconds <= Self.budgetFraction * jobSeconds
    }
}
