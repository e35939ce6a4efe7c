// `Scheduler` decides which node runs which task, and reassigns tasks that fail or stall (Stealing.md,
// Claims, Failures).

/// The measured speeds of nodes, which carry over to the next run of the job.
struct Speeds: Sendable {
    var model = CostModel()
    var median = MedianSpeed()
}

/// Hands out the tasks of one run at its coordinator.
struct Scheduler: Sendable {
    let plan: JobPlan
    /// The nodes' claims on tasks. No task can be granted before `begin`.
    var claims: Claims
    /// Whether a heartbeat has arrived or granting has started.
    private(set) var hasBegun = false
    var failures = Failures()
    /// The rescue and speculative duplicates of running tasks.
    private(set) var taskCopies: TaskCopies
    private(set) var speeds: Speeds
    private var probes = SpeedProbe()
    var slowWorkers: SlowWorkers
    /// Names the link that keeps the job from the only nodes that can work on it, and is empty otherwise.
    private var missingLink = JobReason.none
    private var finishedTasks = TaskSet()
    private var events: [TaskEvent] = []

    init(of plan: JobPlan, _ speeds: Speeds, fault: DeliberateFault?) {
        self.plan = plan
        self.speeds = speeds
        slowWorkers = SlowWorkers(of: plan)
        claims = Claims(open: TaskSet(), count: plan.count, fault: fault)
        taskCopies = TaskCopies(fault: fault)
    }

    /// Makes the unfinished tasks available. Only the first call has an effect.
    mutating func begin(done: TaskSet, fault: DeliberateFault?) {
        guard !hasBegun else { return }
        hasBegun = true
        claims = Claims(open: plan.all.subtracting(done), count: plan.count, fault: fault)
    }

    /// Whether all remaining tasks wait for inputs. A retry does not end the wait; only a result does.
    var lacksInputs: Bool {
        !(failures.waiting.isEmpty && failures.retried.isEmpty)
            && claims.open.subtracting(failures.retried).isEmpty
    }

    /// Says why no task makes progress, and is empty otherwise.
    var wait: JobReason {
        guard missingLink.isEmpty else { return missingLink }
        if lacksInputs, let task = failures.waiting.union(failures.retried).ranges.first,
            case let reason = failures.reason(TaskID(task.lower)), reason.code == .noMemory
        {
            return reason
        }
        let busy = claims.nodes.lazy.filter { !$0.value.claimedTasks.isEmpty }
        guard busy.allSatisfy({ $0.value.wait.code.isWaitOfNode }) else { return .none }
        return busy.min { $0.key < $1.key }?.value.wait ?? .none
    }

    /// The time at which `advance` must next be called.
    var nextDeadline: Instant? {
        [claims.nextDeadline, failures.nextDeadline, probes.nextDeadline].compactMap { $0 }.min()
    }

    // MARK: Events

    /// Records an event for those who display the run.
    mutating func emit(_ event: TaskEvent) { events.append(event) }

    /// Returns what has happened since the last call. The outcome of a task precedes the end of its claim.
    mutating func takeEvents() -> [TaskEvent] {
        exchange(&events, with: []) + failures.takeEvents() + claims.takeEvents()
    }

    // MARK: Reports from workers

    /// Handles a worker's heartbeat, and returns its tasks that are over or that another node keeps. Returns
    /// nil if a later heartbeat has already arrived.
    mutating func handleHeartbeat(
        _ beat: Heartbeat, from node: NodeID, slots: Int, slack: Span = .zero, now: Instant
    ) -> (
        over: TaskSet, elsewhere: TaskSet
    )? {
        if beat.secondsPerCost > 0 { speeds.model.adopt(secondsPerCost: beat.secondsPerCost) }
        speeds.median.note(node, beat.secondsPerCost)
        let isNew = claims.nodes[node] == nil
        guard let answer = claims.handleHeartbeat(beat, from: node, of: plan, slack: slack, now: now) else {
            return nil
        }
        if isNew { emit(.joined(node, slots: slots)) }
        let stopped = taskCopies.handleHeartbeat(beat, from: node, claims, now: now)
        return (answer.over.union(stopped), answer.elsewhere)
    }

    /// If `node` has restarted, records a crash for the tasks that it was running.
    mutating func started(_ node: NodeID, start: UInt64, now: Instant) {
        guard let died = claims.started(node, start: start) else { return }
        taskCopies.ended(TaskSet(died.tasks), on: node, now: now)
        for task in died.tasks { failures.crashed(task, on: node, start: died.start) }
    }

    /// Records a finished task. If the result `isNew`, its duration updates the cost model.
    mutating func finished(_ task: TaskID, on node: NodeID, took: Span, isNew: Bool) {
        finishedTasks.insert(task)
        taskCopies.measured(took)
        slowWorkers.noteProgress()
        taskCopies.finished(task, on: node, took: took)
        if isNew { speeds.model.learn(predicted: plan.cost(task), took: took) }
    }

    /// Records a failure on `node`. Returns true if the task is closed, since it waits or is given up.
    mutating func failed(
        _ task: TaskID, _ kind: FailureKind, on node: NodeID, _ record: ReplicatedRecord, _ view: PeerView,
        now: Instant
    ) -> Bool {
        claims.withdraw(task, from: node)
        taskCopies.ended(TaskSet([task]), on: node, now: now)
        guard claims.open.contains(task) else { return false }
        let eligibleNodes = eligibleNodes(record, view)
        switch failures.failed(
            task, on: node, kind, live: eligibleNodes, providers: providersAmong(eligibleNodes), now: now)
        {
        case .elsewhere: return false
        case .wait, .poison:
            claims.close(TaskSet([task]))
            return true
        }
    }

    // MARK: Time

    /// Retries unavailable inputs, and reassigns the tasks that were reserved for slow nodes.
    mutating func advance(_ record: ReplicatedRecord, _ view: PeerView, now: Instant) -> [JobAction] {
        endClaims(view, now: now)
        claims.keepSilent(only: view.peers)
        speeds.median.keep { [plan] in
            view[$0].map { record.hasEngine($0, view) && plan.canRun(on: $0) } ?? false
        }
        let reassignments = reassign(probes.expired(now: now), record, view, now: now)
        taskCopies.advance(claims, now: now)
        // Every node may coordinate a sheet, so none can afford to list all nodes at each step.
        let eligibleNodes = failures.hasHistories ? eligibleNodes(record, view) : []
        let (retry, poisoned) = failures.advance(
            live: eligibleNodes, providers: providersAmong(eligibleNodes), now: now)
        if !retry.isEmpty { claims.reopen(retry) }
        if !poisoned.isEmpty { claims.close(poisoned) }
        holdBackTooLarge(record, view, now: now)
        if !record.fault.isInjected.missingLinkUnnamed { missingLink = findMissingLink(record, view) }
        return reassignments
    }

    /// Ends the claims of silent nodes, and counts a crash for the tasks that they may have been running.
    private mutating func endClaims(_ view: PeerView, now: Instant) {
        claims.advance(now: now)
        for lapse in claims.takeLapses() {
            let suspects = lapse.suspects(
                in: plan, slots: view[lapse.node]?.slots ?? 1, free: claims.free, finished: finishedTasks)
            for task in suspects where claims.open.contains(task) {
                failures.crashed(task, on: lapse.node, start: lapse.start)
            }
        }
    }

    /// A task that needs more memory than any live node has waits for one that has it, as for an input.
    private mutating func holdBackTooLarge(_ record: ReplicatedRecord, _ view: PeerView, now: Instant) {
        guard !claims.free.isEmpty else { return }
        let able = workers(record, view)
        if plan.python != nil, able.isEmpty {
            let reason = JobReason(
                "waiting for a node with the job's Python packages; start one, or submit the job again")
            for task in claims.free.tasks {
                _ = failures.failed(task, on: record.me, .input(reason: reason), live: able, now: now)
                claims.close(TaskSet([task]))
            }
        }
        guard let most = able.compactMap({ view[$0]?.memory }).max(), plan.largestMemory > most else {
            return
        }
        for task in claims.free.tasks where plan.tasks[task.index].memory > most {
            let reason = JobReason.noMemory(needed: plan.tasks[task.index].memory, largest: most)
            _ = failures.failed(
                task, on: record.me, .input(reason: reason), live: able, now: now)
            claims.close(TaskSet([task]))
        }
    }

    // MARK: Grants

    /// Assigns the first ranges of tasks in a new run, without waiting for requests.
    mutating func offer(_ record: ReplicatedRecord, _ view: PeerView, now: Instant) -> [JobAction] {
        let able = ableNodes(record, view).filter(view.isConnected)
        let nodes = view.withoutSlowNodes(able, for: plan)
        // The home node of a sheet starts with all tasks, because the other nodes have sheets of their own.
        // That does not pay if it would receive more inputs than results.
        let received = WorkCost(of: claims.free, on: record.me, in: plan).received
        let isHome = record.header.origin?.kind == .sheet && received <= plan.resultBytes(claims.free)
        if isHome || plan.staysAtCoordinator(view), nodes.contains(record.me), !claims.free.isEmpty {
            return [grant(claims.free, to: record.me, record, now: now)]
        }
        let order = Offers.preference(nodes, holdingInputs: plan.inputProviders)
        func ranges() -> [Offers.Offer] {
            BlockOffers.regroup(
                Offers.split(claims.free, of: plan, among: order) { view[$0]?.slots ?? 1 }, of: plan)
        }
        let probeOffers = probes.assignProbeTasks(
            claims.free, of: plan, among: order.map { ($0, view[$0]?.slots ?? 1) }, now: now)
        let offers = probeOffers.isEmpty ? ranges() : probeOffers
        return offers.compactMap { offer in
            let tasks = offer.tasks.subtracting(view.tasksOutOfReach(of: offer.node, in: plan))
            return tasks.isEmpty ? nil : grant(tasks, to: offer.node, record, now: now)
        }
    }

    /// Answers an idle node with the first of these that exists: free tasks, a copy of a stuck task, the best
    /// node to steal from, or a speculative copy.
    mutating func asked(
        _ ask: AskForWork, by thief: NodeID, _ record: ReplicatedRecord, _ view: PeerView, now: Instant
    ) -> [JobAction] {
        started(thief, start: ask.start, now: now)
        endClaims(view, now: now)
        let choice = choose(ask, for: thief, record, view, now: now)
        let reassignments =
            speeds.median.isSlow(ask.secondsPerCost, now: now)
            ? reassign(probes.claim(by: thief), record, view, now: now) : []
        switch choice {
        case .free(let tasks):
            return [grant(tasks, to: thief, request: ask.request, record, now: now)] + reassignments
        case .rescue(let task):
            taskCopies.rescued(task)
            return [grantCopy(of: task, to: thief, request: ask.request, record, now: now)]
                + reassignments
        case .victim(let victim):
            claims.pointed(
                thief, at: victim.node, cost: victim.cost / 2, takes: victim.isPromising, now: now)
            return [record.send(.order(.victim(victim.node, request: ask.request)), to: thief)]
                + reassignments
        case .speculation(let task):
            let speed = ask.secondsPerCost > 0 ? ask.secondsPerCost : speeds.model.secondsPerCost
            let granted = grantCopy(of: task, to: thief, request: ask.request, record, now: now)
            taskCopies.speculated(task, on: thief, predicted: plan.cost(task) * speed, now: now)
            return [granted] + reassignments
        case nil:
            return [record.send(.peer(.nothing(request: ask.request, byVictim: false)), to: thief)]
                + reassignments
        }
    }

    /// Grants a provider of inputs the tasks that wait behind its saturated link, if it finishes them sooner.
    /// The other nodes drop them when both have listed them.
    mutating func recall(
        to node: NodeID, _ record: ReplicatedRecord, _ view: PeerView, now: Instant
    ) -> [JobAction] {
        guard claims.nodes[node]?.isSaturated == true, let peer = view[node], peer.hasRoom else { return [] }
        let allowed = allowed(for: node, memory: peer.memory, record, view)
        let tasks = Recall.tasks(for: node, slots: peer.slots, claims, plan, allowed: allowed, now: now)
        return tasks.isEmpty ? [] : [grant(tasks, to: node, record, now: now)]
    }

    /// Grants a copy. Each claimant counts as crashed, because its death may not have been noticed yet.
    private mutating func grantCopy(
        of task: TaskID, to node: NodeID, request: UInt64, _ record: ReplicatedRecord, now: Instant
    ) -> JobAction {
        // The count dies with the coordinator, so no race may kill both it and another node.
        let claimants = claims.claimants(of: task)
        let lost = claimants.count + (node == record.me || claimants.contains(record.me) ? 1 : 0)
        return grant(.init([task]), to: node, request: request, areCopies: true, lost: lost, record, now: now)
    }

    private mutating func grant(
        _ tasks: TaskSet, to node: NodeID, request: UInt64? = nil, areCopies: Bool = false, lost: Int = 0,
        _ record: ReplicatedRecord, now: Instant
    ) -> JobAction {
        claims.promise(tasks, to: node, now: now)
        taskCopies.ended(tasks, on: node, now: now)
        // An earlier coordinator may have died of any task.
        let deaths = record.header.termState.deaths
        let assumed = lost + (deaths.isolatesTasks ? 2 : deaths.isEmpty ? 0 : 1)
        let isolated = TaskSet(tasks.tasks.filter { failures.needsIsolation($0, assumed: assumed) })
        let grant = Grant(
            plan: plan.digest, request: request, tasks: tasks, areCopies: areCopies, isolated: isolated,
            secondsPerCost: speeds.model.measured > 0 ? speeds.model.secondsPerCost : 0)
        return record.send(.order(.grant(grant)), to: node)
    }

    /// Reassigns at once the tasks that were reserved for a slow or silent node. The costly ones among them
    /// must not wait until another node is idle.
    private mutating func reassign(
        _ tasks: TaskSet, _ record: ReplicatedRecord, _ view: PeerView, now: Instant
    ) -> [JobAction] {
        let left = tasks.intersection(claims.free)
        guard !left.isEmpty else { return [] }
        var takers: [(node: NodeID, cost: Double)] = []
        let near = view.withoutSlowNodes(eligibleNodes(record, view), for: plan)
        for node in near where speeds.median.isFast(node, now: now) {
            guard plan.largestMemory <= view[node]?.memory ?? 0 else { continue }
            takers.append((node, plan.cost(claims.claimedTasks(by: node))))
        }
        takers.sort { ($0.cost, $0.node) < ($1.cost, $1.node) }
        return Offers.split(left, of: plan, among: takers.map(\.node), slots: { view[$0]?.slots ?? 1 }).map {
            grant($0.tasks, to: $0.node, record, now: now)
        }
    }

    // MARK: What an idle node can have

    private enum Choice {
        case free(TaskSet)
        case rescue(TaskID)
        case victim(BestVictim)
        case speculation(TaskID)
    }

    private mutating func choose(
        _ ask: AskForWork, for thief: NodeID, _ record: ReplicatedRecord, _ view: PeerView, now: Instant
    ) -> Choice? {
        guard plan.canRun(on: view[thief]) else { return nil }
        if case let slowNodes = slowNodes(record, view), slowNodes.contains(thief) {
            let allowed = allowed(for: thief, memory: ask.memory, record, view)
            let tasks = slowWorkers.tasks(
                for: thief, ask, among: allowed, slowNodes: slowNodes, claims, speeds.model, view, now: now)
            return tasks.isEmpty ? nil : .free(tasks)
        }
        speeds.median.note(thief, ask.secondsPerCost)
        let isSlow = speeds.median.isSlow(ask.secondsPerCost, now: now)
        let reserved = isSlow ? TaskSet() : probes.claim(by: thief)
        let allowed = allowed(for: thief, memory: ask.memory, record, view)
        let suitable = reserved.intersection(claims.free).intersection(allowed)
        if !suitable.isEmpty { return .free(suitable) }
        let fairShare = fairShare(for: thief, ask, allowed: allowed, record, view, now: now)
        if !fairShare.isEmpty { return .free(fairShare) }
        let isOneOfManySheets = view.isLarge && record.header.origin?.kind == .sheet
        // A busy node that asks only for fairness between users has no slot for a copy.
        if ask.idleSlots > 0,
            let task = taskCopies.rescue(
                for: thief, claims, plan, speeds.model, allowed: allowed,
                after: isOneOfManySheets ? TaskCopies.sheetStuckAtLeast : TaskCopies.stuckAtLeast, now: now)
        {
            return .rescue(task)
        }
        guard !plan.staysAtCoordinator(view) else { return nil }
        let victim = BestVictim(for: thief, ask, claims, plan, speeds.model, view, now: now)
        if let victim, victim.isPromising { return .victim(victim) }
        if ask.idleSlots > 0,
            let task = taskCopies.localCopy(
                for: thief, secondsPerCost: ask.secondsPerCost, claims, plan, speeds.model, allowed: allowed,
                now: now)
        {
            return .rescue(task)
        }
        // A copy that fetches its inputs over a saturated link would delay the original tasks.
        let holders = plan.inputProviders.compactMap { claims.nodes[$0] }
        let cost = WorkCost(of: claims.open, on: thief, in: plan, readsAll: ask.holdsInputs)
        // Until one of its tasks has ended, every sheet would spend its free copy on a guess.
        let mayRace = !isOneOfManySheets || taskCopies.jobSeconds > 0
        if ask.idleSlots > 0, mayRace,
            cost.received == 0 || !cost.burdensProviders && !holders.contains(where: \.isSaturated),
            let task = taskCopies.speculation(
                for: thief, secondsPerCost: ask.secondsPerCost, claims, plan, speeds.model, allowed: allowed,
                view: view, now: now)
        {
            return .speculation(task)
        }
        return victim.map { .victim($0) }
    }

    /// Returns a thief's fair share of the free tasks. A slow node gets what it can finish while the others
    /// do the rest, but no task that alone takes half of that time, unless no other node may run it. If only
    /// such tasks are left, it gets those that it would finish sooner than the others.
    private mutating func fairShare(
        for thief: NodeID, _ ask: AskForWork, allowed: TaskSet, _ record: ReplicatedRecord, _ view: PeerView,
        now: Instant
    ) -> TaskSet {
        let pool = claims.free.intersection(allowed).subtracting(probes.keptTasks)
        guard !pool.isEmpty else { return pool }
        let near = view.withoutSlowNodes(workers(record, view), for: plan)
        let fair = plan.cost(claims.open) / Double(max(1, near.count))
        guard speeds.median.isSlow(ask.secondsPerCost, now: now) else {
            return plan.sharedBlocks?.wholeGroups(of: pool, cost: fair) { plan.cost($0) }
                ?? plan.head(of: pool, cost: fair)
        }
        let slowness = ask.secondsPerCost / max(1e-12, speeds.median.secondsPerCost(now: now))
        let fasterNodes = fasterNodes(of: thief, record, view, now: now)
        var suitable = TaskSet(
            pool.tasks.filter { task in
                plan.cost(task) * slowness < fair / 2 || !fasterNodes.contains { $0.allowed.contains(task) }
            })
        if suitable.isEmpty {
            suitable = TaskSet(
                pool.tasks.filter { task in
                    let cost = plan.cost(task)
                    return !fasterNodes.contains { $0.ends(task, cost) < cost * ask.secondsPerCost }
                })
        }
        return suitable.isEmpty ? suitable : plan.head(of: suitable, cost: fair / slowness)
    }

    /// A faster node that may ask for the free tasks.
    private struct FasterNode {
        let allowed: TaskSet
        let secondsPerCost: Double
        /// The seconds until the node needs work. It is nil if the node is idle but has not asked, or if one
        /// of its tasks takes twice its predicted time.
        let secondsUntilIdle: Double?

        /// Returns the seconds until the node would finish `task`.
        func ends(_ task: TaskID, _ cost: Double) -> Double {
            guard let secondsUntilIdle, allowed.contains(task) else { return .infinity }
            return secondsUntilIdle + cost * secondsPerCost
        }
    }

    private mutating func fasterNodes(
        of thief: NodeID, _ record: ReplicatedRecord, _ view: PeerView, now: Instant
    ) -> [FasterNode] {
        workers(record, view).filter { $0 != thief && speeds.median.isFast($0, now: now) }.map { id in
            let node = claims.nodes[id]
            let measured = node.map(\.secondsPerCost).flatMap { $0 > 0 ? $0 : nil }
            let rate = measured ?? speeds.model.secondsPerCost
            let each = rate / Double(max(1, view[id]?.slots ?? 1))
            let isAwaited =
                node.map { !$0.claimedTasks.isEmpty && !$0.isLate(plan, rate: rate, now: now) } ?? false
            return FasterNode(
                allowed: allowed(for: id, memory: view[id]?.memory ?? 0, record, view), secondsPerCost: rate,
                secondsUntilIdle: isAwaited ? node?.ends(plan, each, rate: rate, now: now) : nil)
        }
    }

    /// Free tasks that `thief` would get if it asked now.
    func grantable(
        to thief: NodeID, _ ask: AskForWork, _ record: ReplicatedRecord, _ view: PeerView, now: Instant
    ) -> TaskSet {
        guard !claims.free.isEmpty, view.isConnected(thief), !slowNodes(record, view).contains(thief) else {
            return TaskSet()
        }
        var copy = self
        let allowed = allowed(for: thief, memory: ask.memory, record, view)
        let reserved = claims.free.intersection(allowed).intersection(probes.keptTasks)
        return reserved.union(copy.fairShare(for: thief, ask, allowed: allowed, record, view, now: now))
    }
}
