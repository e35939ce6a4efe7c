// Which node does which task of a run, and what happens when one does not: the rules in their order
// (Stealing.md, Claims, Failures).

/// How fast nodes are. What they measured in one run holds in the next.
struct Speeds: Sendable {
    var model = CostModel()
    var usual = UsualSpeed()
}

/// Hands out the tasks of one run at its coordinator.
struct Scheduler: Sendable {
    let plan: JobPlan
    /// Who owns what; nothing is open before `begin`.
    var claims: Claims
    /// The first heartbeat came, or tasks are granted.
    private(set) var hasBegun = false
    /// What did not work out.
    var failures = Failures()
    /// Copies on purpose.
    private(set) var copies: Copies
    private(set) var speeds: Speeds
    private var probes = SpeedProbe()

    /// Nothing is handed out yet.
    init(of plan: JobPlan, _ speeds: Speeds, fault: DeliberateFault?) {
        (self.plan, self.speeds) = (plan, speeds)
        claims = Claims(open: TaskSet(), count: plan.count, fault: fault)
        copies = Copies(fault: fault)
    }

    /// Opens what is not `done`, unless that has happened.
    mutating func begin(done: TaskSet, fault: DeliberateFault?) {
        guard !hasBegun else { return }
        hasBegun = true
        claims = Claims(open: plan.all.subtracting(done), count: plan.count, fault: fault)
    }

    /// All that is left waits for inputs: trying them again does not end the wait, only a result does.
    var lacksInputs: Bool {
        !(failures.waiting.isEmpty && failures.retried.isEmpty)
            && claims.open.subtracting(failures.retried).isEmpty
    }

    /// Says why no task makes progress, and is empty otherwise.
    var wait: JobReason {
        if lacksInputs, let task = failures.waiting.union(failures.retried).ranges.first,
            case let reason = failures.reason(TaskID(task.lower)), reason.code == .noMemory
        {
            return reason
        }
        let busy = claims.nodes.lazy.filter { !$0.value.owned.isEmpty }
        guard busy.allSatisfy({ $0.value.wait.code.isWaitOfNode }) else { return .none }
        return busy.min { $0.key < $1.key }?.value.wait ?? .none
    }

    /// When `advance` has something to do.
    var nextDeadline: Instant? {
        [claims.nextDeadline, failures.nextDeadline, probes.nextDeadline].compactMap { $0 }.min()
    }

    /// Our own stall extends every deadline.
    mutating func stalled(_ length: Span) {
        claims.stalled(length)
        probes.stalled(length)
        failures.stalled(length)
    }

    // MARK: What nodes tell

    /// A worker's heartbeat, with what it lists that is over, or that another node keeps. Nil: it is older
    /// than one that came before.
    mutating func heard(_ beat: Heartbeat, from node: NodeID, now: Instant) -> (
        over: TaskSet, elsewhere: TaskSet
    )? {
        if beat.secondsPerCost > 0 { speeds.model.adopt(secondsPerCost: beat.secondsPerCost) }
        speeds.usual.note(node, beat.secondsPerCost)
        guard let answer = claims.heard(beat, from: node, of: plan, now: now) else { return nil }
        let stopped = copies.heard(beat, from: node, claims, now: now)
        return (answer.over.union(stopped), answer.elsewhere)
    }

    /// `node` speaks as this start of its process: what it did before has crashed.
    mutating func started(_ node: NodeID, start: UInt64, now: Instant) {
        guard let died = claims.started(node, start: start) else { return }
        copies.ended(TaskSet(died.tasks), on: node, now: now)
        for task in died.tasks { failures.crashed(task, on: node, start: died.start) }
    }

    /// A node finished a task. Its time teaches what tasks take when the result `isNew`.
    mutating func finished(_ task: TaskID, on node: NodeID, took: Span, isNew: Bool) {
        copies.measured(took)
        copies.finished(task, on: node, took: took)
        if isNew { speeds.model.learn(predicted: plan.cost(task), took: took) }
    }

    /// A task failed on `node`. True: it waits or is given up, so it is not handed out any more.
    mutating func failed(
        _ task: TaskID, _ kind: FailureKind, on node: NodeID, _ record: KeptRecord, _ view: PeerView,
        now: Instant
    ) -> Bool {
        claims.withdraw(task, from: node)
        copies.ended(TaskSet([task]), on: node, now: now)
        guard claims.open.contains(task) else { return false }
        let willing = willing(record, view)
        switch failures.failed(task, on: node, kind, live: willing, holders: inputHolders(willing), now: now)
        {
        case .elsewhere: return false
        case .wait, .poison:
            claims.close(TaskSet([task]))
            return true
        }
    }

    // MARK: Time

    /// Time passes: inputs are tried again, what was kept for a slow node goes to others.
    mutating func advance(_ record: KeptRecord, _ view: PeerView, now: Instant) -> [JobAction] {
        claims.advance(now: now)
        claims.keepSilent(only: view.peers)
        speeds.usual.keep(only: record.able(view))
        let late = deal(probes.expired(now: now), record, view, now: now)
        copies.advance(claims, now: now)
        let willing = willing(record, view)
        let (retry, poisoned) = failures.advance(live: willing, holders: inputHolders(willing), now: now)
        if !retry.isEmpty { claims.reopen(retry) }
        if !poisoned.isEmpty { claims.close(poisoned) }
        holdBackTooLarge(record, view, now: now)
        return late
    }

    /// A task that needs more memory than any live node has waits for one that has it, as for an input.
    private mutating func holdBackTooLarge(_ record: KeptRecord, _ view: PeerView, now: Instant) {
        let able = record.able(view)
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

    /// The first ranges of a fresh run, unasked.
    mutating func offer(_ record: KeptRecord, _ view: PeerView, now: Instant) -> [JobAction] {
        let nodes = view.peers.filter { peer in
            view.isAlive(peer.id) && peer.hasRoom && peer.slots > 0
                && peer.fingerprint == record.header.reign.fingerprint
                && plan.largestMemory <= peer.memory
        }
        // The home node of a sheet starts with all tasks, because the other nodes have sheets of their own.
        // That does not pay if it would receive more inputs than results.
        let received = WorkCost(of: claims.free, on: record.me, in: plan).received
        if record.header.sheet != nil, nodes.contains(where: { $0.id == record.me }), !claims.free.isEmpty,
            received <= plan.resultBytes(claims.free)
        {
            return [grant(claims.free, to: record.me, record, now: now)]
        }
        let order = Offers.preference(nodes.map(\.id), holdingInputs: plan.inputHolders)
        let tried = probes.deal(
            claims.free, of: plan, among: order.map { ($0, view[$0]?.slots ?? 1) }, now: now)
        let offers =
            tried.isEmpty ? Offers.split(claims.free, of: plan, among: order) { view[$0]?.slots ?? 1 } : tried
        return offers.map { grant($0.tasks, to: $0.node, record, now: now) }
    }

    /// An idle node asks. It gets what is free, else a copy of what is stuck, else the name of the best
    /// victim, else, at the very end, a speculative copy.
    mutating func asked(
        _ ask: AskForWork, by thief: NodeID, _ record: KeptRecord, _ view: PeerView, now: Instant
    ) -> [JobAction] {
        started(thief, start: ask.start, now: now)
        claims.advance(now: now)
        let choice = choose(ask, for: thief, record, view, now: now)
        let dealt =
            speeds.usual.isSlow(ask.secondsPerCost, now: now)
            ? deal(probes.claim(by: thief), record, view, now: now) : []
        switch choice {
        case .free(let tasks):
            return [grant(tasks, to: thief, request: ask.request, record, now: now)] + dealt
        case .rescue(let task):
            copies.rescued(task)
            let copy = TaskSet([task])
            return [grant(copy, to: thief, request: ask.request, areCopies: true, record, now: now)] + dealt
        case .victim(let victim):
            claims.pointed(
                thief, at: victim.node, cost: victim.cost / 2, takes: victim.isHopeful, now: now)
            return [record.send(.order(.victim(victim.node, request: ask.request)), to: thief)] + dealt
        case .speculation(let task):
            let speed = ask.secondsPerCost > 0 ? ask.secondsPerCost : speeds.model.secondsPerCost
            let copy = TaskSet([task])
            let granted = grant(copy, to: thief, request: ask.request, areCopies: true, record, now: now)
            copies.speculated(task, on: thief, predicted: plan.cost(task) * speed, now: now)
            return [granted] + dealt
        case nil:
            return [record.send(.talk(.nothing(request: ask.request, byVictim: false)), to: thief)] + dealt
        }
    }

    private mutating func grant(
        _ tasks: TaskSet, to node: NodeID, request: UInt64? = nil, areCopies: Bool = false,
        _ record: KeptRecord, now: Instant
    ) -> JobAction {
        claims.promise(tasks, to: node, now: now)
        copies.ended(tasks, on: node, now: now)
        let isolated = TaskSet(tasks.tasks.filter(failures.needsIsolation))
        let grant = Grant(
            plan: plan.digest, request: request, tasks: tasks, areCopies: areCopies, isolated: isolated,
            secondsPerCost: speeds.model.measured > 0 ? speeds.model.secondsPerCost : 0)
        return record.send(.order(.grant(grant)), to: node)
    }

    /// Tasks that were kept for a node that turned out to be slow, or that does not answer, go to the others
    /// at once: the costly ones among them must not wait until somebody has nothing else to do.
    private mutating func deal(
        _ tasks: TaskSet, _ record: KeptRecord, _ view: PeerView, now: Instant
    ) -> [JobAction] {
        let left = tasks.intersection(claims.free)
        guard !left.isEmpty else { return [] }
        var takers: [(node: NodeID, cost: Double)] = []
        for node in willing(record, view) where speeds.usual.isFast(node, now: now) {
            guard plan.largestMemory <= view[node]?.memory ?? 0 else { continue }
            takers.append((node, plan.cost(claims.owned(by: node))))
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
        _ ask: AskForWork, for thief: NodeID, _ record: KeptRecord, _ view: PeerView, now: Instant
    ) -> Choice? {
        speeds.usual.note(thief, ask.secondsPerCost)
        let isSlow = speeds.usual.isSlow(ask.secondsPerCost, now: now)
        let kept = isSlow ? TaskSet() : probes.claim(by: thief)
        let allowed = allowed(for: thief, memory: ask.memory, record, view)
        let own = kept.intersection(claims.free).intersection(allowed)
        if !own.isEmpty { return .free(own) }
        let part = part(for: thief, ask, allowed: allowed, record, view, now: now)
        if !part.isEmpty { return .free(part) }
        // A node that asks only for its turns has no slot for a copy.
        if ask.idleSlots > 0,
            let task = copies.rescue(for: thief, claims, plan, speeds.model, allowed: allowed, now: now)
        {
            return .rescue(task)
        }
        let victim = BestVictim(for: thief, ask, claims, plan, speeds.model, view, now: now)
        if let victim, victim.isHopeful { return .victim(victim) }
        if ask.idleSlots > 0,
            let task = copies.localCopy(
                for: thief, secondsPerCost: ask.secondsPerCost, claims, plan, speeds.model, allowed: allowed,
                now: now)
        {
            return .rescue(task)
        }
        // A copy whose inputs come over a full link delays the first ones.
        let holders = plan.inputHolders.compactMap { claims.nodes[$0] }
        let cost = WorkCost(of: claims.open, on: thief, in: plan, readsAll: ask.holdsInputs)
        if ask.idleSlots > 0,
            cost.received == 0 || !cost.burdensProviders && !holders.contains(where: \.isSaturated),
            let task = copies.speculation(
                for: thief, secondsPerCost: ask.secondsPerCost, claims, plan, speeds.model, allowed: allowed,
                view: view, now: now)
        {
            return .speculation(task)
        }
        return victim.map { .victim($0) }
    }

    /// What a thief gets of the free tasks: a fair part. A slow node gets what it can do while the others do
    /// the rest, and nothing that alone takes half of that time, unless none of the others may do it; when
    /// only such tasks are left, those that it ends sooner than the others would.
    private mutating func part(
        for thief: NodeID, _ ask: AskForWork, allowed: TaskSet, _ record: KeptRecord, _ view: PeerView,
        now: Instant
    ) -> TaskSet {
        let pool = claims.free.intersection(allowed).subtracting(probes.keptTasks)
        guard !pool.isEmpty else { return pool }
        let fair = plan.cost(claims.open) / Double(max(1, record.able(view).count))
        guard speeds.usual.isSlow(ask.secondsPerCost, now: now) else {
            return plan.head(of: pool, cost: fair)
        }
        let slowness = ask.secondsPerCost / max(1e-12, speeds.usual.secondsPerCost(now: now))
        let rivals = rivals(of: thief, record, view, now: now)
        var own = TaskSet(
            pool.tasks.filter { task in
                plan.cost(task) * slowness < fair / 2 || !rivals.contains { $0.allowed.contains(task) }
            })
        if own.isEmpty {
            own = TaskSet(
                pool.tasks.filter { task in
                    let cost = plan.cost(task)
                    return !rivals.contains { $0.ends(task, cost) < cost * ask.secondsPerCost }
                })
        }
        return own.isEmpty ? own : plan.head(of: own, cost: fair / slowness)
    }

    /// A faster node that may come for what is free.
    private struct Rival {
        let allowed: TaskSet
        let secondsPerCost: Double
        /// In how many seconds it has done what it has; nil: it has nothing and did not come, so it cannot,
        /// or one of its tasks takes twice its time, so nobody knows.
        let comesIn: Double?

        /// In how many seconds it would have done `task`.
        func ends(_ task: TaskID, _ cost: Double) -> Double {
            guard let comesIn, allowed.contains(task) else { return .infinity }
            return comesIn + cost * secondsPerCost
        }
    }

    private mutating func rivals(
        of thief: NodeID, _ record: KeptRecord, _ view: PeerView, now: Instant
    ) -> [Rival] {
        record.able(view).filter { $0 != thief && speeds.usual.isFast($0, now: now) }.map { id in
            let node = claims.nodes[id]
            let measured = node.map(\.secondsPerCost).flatMap { $0 > 0 ? $0 : nil }
            let rate = measured ?? speeds.model.secondsPerCost
            let each = rate / Double(max(1, view[id]?.slots ?? 1))
            let isAwaited =
                node.map { !$0.owned.isEmpty && !$0.isLate(plan, rate: rate, now: now) } ?? false
            return Rival(
                allowed: allowed(for: id, memory: view[id]?.memory ?? 0, record, view), secondsPerCost: rate,
                comesIn: isAwaited ? node?.ends(plan, each, rate: rate, now: now) : nil)
        }
    }

    /// Free tasks that `thief` would get if it asked now.
    func grantable(
        to thief: NodeID, _ ask: AskForWork, _ record: KeptRecord, _ view: PeerView, now: Instant
    ) -> TaskSet {
        guard !claims.free.isEmpty else { return TaskSet() }
        var copy = self
        let allowed = allowed(for: thief, memory: ask.memory, record, view)
        let kept = claims.free.intersection(allowed).intersection(probes.keptTasks)
        return kept.union(copy.part(for: thief, ask, allowed: allowed, record, view, now: now))
    }

    // MARK: Who may try what

    /// Tasks that `node` may try.
    private func allowed(
        for node: NodeID, memory: Int, _ record: KeptRecord, _ view: PeerView
    ) -> TaskSet {
        let tried = failures.avoided(by: node)
        let avoided = tried.isEmpty ? tried : tried.subtracting(hopeless(record, view))
        return plan.all.subtracting(avoided).fitting(memory: memory, in: plan)
    }

    /// Tasks that every able node should avoid: then somebody has to try again.
    private func hopeless(_ record: KeptRecord, _ view: PeerView) -> TaskSet {
        willing(record, view).map { failures.avoided(by: $0) }
            .reduce(nil as TaskSet?) { $0?.intersection($1) ?? $1 } ?? TaskSet()
    }

    /// Nodes that could try a task: one without room or memory claims nothing, so nothing waits for its
    /// verdict.
    private func willing(_ record: KeptRecord, _ view: PeerView) -> [NodeID] {
        let willing = record.able(view).filter { view[$0]?.hasRoom == true }
        let large = willing.filter { plan.largestMemory <= view[$0]?.memory ?? 0 }
        return large.isEmpty ? willing : large
    }

    /// Those of them that have inputs on their own disks.
    private func inputHolders(_ willing: [NodeID]) -> [NodeID] {
        willing.filter(plan.inputHolders.contains)
    }
}
