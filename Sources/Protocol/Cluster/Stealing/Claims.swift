/// The coordinator's table of which node has claimed which task. A claim is a lease that ends some seconds
/// after the last heartbeat, regardless of membership, so no task is ever lost (Stealing.md, Claims).
///
/// A task is *open* while it has to be done; an open task without any claim is *free*, the coordinator's to
/// grant.
public struct Claims: Sendable {
    /// How long a claim lasts from the receipt of its heartbeat, without `PeerView.heartbeatSlack`. Two
    /// heartbeats in a row may thus be lost.
    public static let lifetime = Span.seconds(3)
    /// How long a node that had no tasks for an idle node (a thief) ranks last for that thief.
    static let triedFor = Span.seconds(2)

    /// The state from a node's last heartbeat.
    struct Node: Sendable {
        var start: UInt64
        var sequence: UInt64
        var heard: Instant
        var expires: Instant
        /// The node may report the progress of its tasks this much later than usual.
        var slack = Span.zero
        var claimedTasks = TaskSet()
        var running: [TaskID: Work] = [:]
        var secondsPerCost = 0.0
        var isSaturated = false
        var wait = JobReason.none
        var seen: [SeenTransfer] = []
        /// Tasks that have not started, and their predicted cost.
        var queued = 0
        var queuedCost = 0.0
        /// Thieves that were pointed here since the last heartbeat, and the predicted cost that they get.
        var thieves = 0
        var costPromisedToThieves = 0.0

        /// Whether another thief would find nothing, given that each takes at least one task.
        var hasNothingToSteal: Bool { thieves >= queued }

        /// Returns the seconds until the node finishes its tasks. A unit of cost takes `seconds` on all slots
        /// together, and `rate` on one.
        func ends(_ plan: JobPlan, _ seconds: Double, rate: Double, now: Instant) -> Double {
            let left = running.sorted { $0.key < $1.key }.reduce(0.0) { sum, work in
                sum + Victim.left(of: plan.cost(work.key), after: now - work.value.since, rate)
            }
            return (queuedCost + left) * seconds
        }

        /// Returns the seconds per unit of cost of the node `id`. It counts as no faster than its running
        /// tasks have been so far, if they receive their inputs from other nodes.
        func rate(of id: NodeID, _ plan: JobPlan, atLeast measured: Double, now: Instant) -> Double {
            running.map { plan.receivingRate(of: $0.key, on: id, after: now - $0.value.since) }
                .reduce(measured, max)
        }

        /// Returns whether a task has taken twice its predicted time, at `rate` seconds per unit of cost.
        func isLate(_ plan: JobPlan, rate: Double, now: Instant) -> Bool {
            running.contains { (now - $0.value.since).seconds > 2 * plan.cost($0.key) * rate }
        }
    }

    /// One running task, as its node's heartbeats show it.
    struct Work: Equatable, Sendable {
        var progress: UInt32
        var since: Instant
        var changed: Instant
        var isCopy: Bool
    }

    struct SeenTransfer: Equatable, Sendable {
        let request: UInt64
        let thief: NodeID
    }

    /// Tasks on their way to a node that has not listed them yet.
    private struct Promise: Equatable, Sendable {
        let node: NodeID
        var tasks: TaskSet
        var expires: Instant
    }

    /// The state of a node whose claims expired. It serves to reject old heartbeats and, after a restart, to
    /// tell which tasks ran during the crash.
    private struct Silent: Equatable, Sendable {
        let start: UInt64
        let sequence: UInt64
        let ran: [TaskID]
    }

    /// The tasks that a node had when it fell silent. `start` is 0 if the node never reported.
    struct Lapse: Equatable, Sendable {
        /// The tasks that it had reported as running.
        var running: [TaskID] = []
        /// The open tasks that it may have started since.
        let queued: TaskSet
        let node: NodeID
        let start: UInt64
    }

    private struct Claimant: Equatable, Sendable {
        let node: NodeID
        /// When the node first listed the task; nil while it is only promised.
        var listed: Instant?
    }

    private(set) var nodes: [NodeID: Node] = [:]
    private var promises: [Promise] = []
    private var silent: [NodeID: Silent] = [:]
    private var claimants: [[Claimant]]
    /// Tasks that have to be done.
    public private(set) var open: TaskSet
    /// Open tasks that nobody claims.
    public private(set) var free: TaskSet
    private var earliestExpiry: Instant?
    private let fault: DeliberateFault?
    /// Nodes with tasks that have not started and to which no thief was pointed yet: the possible victims.
    private(set) var possibleVictims: Set<NodeID> = []
    /// For each thief, the victims that it was sent to, and when. A victim that refused a thief for its slow
    /// link would refuse it again.
    private var tried: [NodeID: [NodeID: Instant]] = [:]
    private var events: [TaskEvent] = []
    private var lapses: [Lapse] = []

    /// Creates a table in which all `open` tasks are free.
    init(open: TaskSet, count: Int, fault: DeliberateFault? = nil) {
        self.fault = fault
        self.open = open
        free = open
        claimants = Array(repeating: [], count: count)
    }

    /// The time at which `advance` must next be called.
    public var nextDeadline: Instant? { earliestExpiry }

    /// Nodes that claim the task now, sorted.
    public func claimants(of task: TaskID) -> [NodeID] { claimants[task.index].map(\.node) }

    /// Returns the tasks in the last heartbeat of `node`, unless its claims have expired.
    public func claimedTasks(by node: NodeID) -> TaskSet { nodes[node]?.claimedTasks ?? TaskSet() }

    /// Returns what has happened since the last call.
    mutating func takeEvents() -> [TaskEvent] { exchange(&events, with: []) }

    /// Returns the lapses since the last call.
    mutating func takeLapses() -> [Lapse] { exchange(&lapses, with: []) }

    // MARK: Events

    /// Handles a heartbeat, and returns the listed tasks that are no longer open (`over`) and those that
    /// another node keeps (`elsewhere`). Returns nil if a later heartbeat has already arrived.
    mutating func handleHeartbeat(
        _ beat: Heartbeat, from node: NodeID, of plan: JobPlan, slack: Span = .zero, now: Instant
    ) -> (over: TaskSet, elsewhere: TaskSet)? {
        if isOutdated(beat, from: node), !fault.isInjected.oldHeartbeatObeyed { return nil }
        let before = nodes[node]?.claimedTasks ?? TaskSet()
        var entry = nodes[node] ?? Node(start: beat.start, sequence: 0, heard: now, expires: now)
        noteRunning(beat, on: node)
        if entry.start != beat.start { entry.running = [:] }
        silent[node] = nil
        entry.start = beat.start
        entry.sequence = beat.sequence
        entry.wait = beat.wait
        entry.heard = now
        entry.expires = now + (fault.isInjected.claimNeverExpires ? Span.seconds(1e6) : Self.lifetime + slack)
        entry.slack = slack
        entry.claimedTasks = beat.claimedTasks
        entry.secondsPerCost = beat.secondsPerCost
        entry.isSaturated = beat.isSaturated
        entry.thieves = 0
        entry.costPromisedToThieves = 0
        let started = beat.running.reduce(0) { $0 + plan.cost($1.task) }
        entry.queued = beat.claimedTasks.count - beat.running.count
        entry.queuedCost = entry.queued > 0 ? max(0, plan.cost(beat.claimedTasks) - started) : 0
        entry.running = Self.progress(entry.running, beat.running, now)
        // Transfers are recorded before tasks are released, so that they never appear free.
        let transfers = beat.recentTransfers.filter {
            !entry.seen.contains(SeenTransfer(request: $0.request, thief: $0.thief))
        }
        entry.seen = beat.recentTransfers.map { SeenTransfer(request: $0.request, thief: $0.thief) }
        nodes[node] = entry
        noteLoad(node)
        for transfer in transfers where transfer.thief != node {
            events.append(.stolen(transfer.tasks, from: node, by: transfer.thief))
            promise(transfer.tasks.intersection(open), to: transfer.thief, now: now)
        }
        let new = beat.claimedTasks.subtracting(before)
        let dropped = before.subtracting(beat.claimedTasks)
        if !new.isEmpty {
            tried[node] = nil
            events.append(.claimed(new, by: node))
        }
        if !dropped.isEmpty { events.append(.released(dropped, by: node)) }
        recordListed(new, node, now)
        release(dropped, node)
        earliestExpiry = min(earliestExpiry ?? entry.expires, entry.expires)
        let elsewhere = tasksWonByOthers(node, beat.claimedTasks.intersection(open), plan)
        return (beat.claimedTasks.subtracting(open), elsewhere)
    }

    /// If a node has restarted, returns the tasks that its previous process was running.
    mutating func started(_ node: NodeID, start: UInt64) -> (start: UInt64, tasks: [TaskID])? {
        if let entry = nodes[node], entry.start != start {
            return (entry.start, entry.running.keys.sorted())
        }
        guard let last = silent[node], last.start != start else { return nil }
        silent[node] = nil
        return last.ran.isEmpty ? nil : (last.start, last.ran)
    }

    /// Reserves granted or stolen tasks for `node` until its heartbeat lists them, for at most three seconds.
    mutating func promise(_ tasks: TaskSet, to node: NodeID, now: Instant) {
        let missing = tasks.subtracting(claimedTasks(by: node))
        guard !missing.isEmpty else { return }
        promises.append(Promise(node: node, tasks: missing, expires: now + Self.lifetime))
        for task in missing.tasks where !claimants[task.index].contains(where: { $0.node == node }) {
            claimants[task.index].append(Claimant(node: node, listed: nil))
        }
        free.subtract(missing)
        earliestExpiry = min(earliestExpiry ?? now + Self.lifetime, now + Self.lifetime)
    }

    /// Closes tasks that have a result, were given up, or wait for their input.
    mutating func close(_ tasks: TaskSet) {
        open.subtract(tasks)
        free.subtract(tasks)
    }

    /// Opens tasks that have to be done, or done again. Claims that nodes still list stay valid.
    mutating func reopen(_ tasks: TaskSet) {
        open = open.union(tasks)
        free = free.union(TaskSet(tasks.tasks.filter { claimants[$0.index].isEmpty }))
    }

    /// Ends a node's claim on a task that failed there.
    mutating func withdraw(_ task: TaskID, from node: NodeID) {
        if nodes[node]?.running.removeValue(forKey: task) != nil { events.append(.stopped(task, on: node)) }
        if claimedTasks(by: node).contains(task) { events.append(.released(TaskSet([task]), by: node)) }
        nodes[node]?.claimedTasks.remove(task)
        for at in promises.indices where promises[at].node == node { promises[at].tasks.remove(task) }
        release(TaskSet([task]), node)
    }

    /// Ends the claims that are over.
    mutating func advance(now: Instant) {
        guard let due = earliestExpiry, due <= now else { return }
        let ended = promises.filter { $0.expires <= now }
        promises.removeAll { $0.expires <= now }
        for promise in ended {
            let unlisted = promise.tasks.subtracting(claimedTasks(by: promise.node))
            // A task can crash a node before a heartbeat lists it.
            if case let node = nodes[promise.node],
                node.map({ $0.heard + Self.lifetime <= promise.expires }) ?? true
            {
                lapses.append(
                    Lapse(queued: unlisted.intersection(open), node: promise.node, start: node?.start ?? 0))
            }
            release(unlisted, promise.node)
        }
        for (id, node) in nodes.sorted(by: { $0.key < $1.key }) where node.expires <= now {
            nodes[id] = nil
            possibleVictims.remove(id)
            events.append(.fellSilent(id))
            let queued = node.claimedTasks.intersection(open)
            lapses.append(
                Lapse(running: node.running.keys.sorted(), queued: queued, node: id, start: node.start))
            silent[id] = Silent(start: node.start, sequence: node.sequence, ran: node.running.keys.sorted())
            release(node.claimedTasks, id)
        }
        earliestExpiry = (nodes.values.map(\.expires) + promises.map(\.expires)).min()
    }

    /// Drops the `Silent` entries of nodes that are no longer members, since they send no more heartbeats.
    mutating func keepSilent(only peers: [Peer]) {
        guard silent.count > peers.count else { return }
        let members = Set(peers.map(\.id))
        silent = silent.filter { members.contains($0.key) }
    }

    /// Records that `thief` was sent to `victim` to steal `cost` worth of tasks. `takes` says whether it is
    /// expected to get any.
    mutating func pointed(_ thief: NodeID, at victim: NodeID, cost: Double, takes: Bool, now: Instant) {
        tried[thief] = (tried[thief] ?? [:]).filter { now - $0.value < Self.triedFor }
        tried[thief]?[victim] = now
        if takes { nodes[victim]?.thieves += 1 }
        nodes[victim]?.costPromisedToThieves += cost
        noteLoad(victim)
    }

    /// Returns when `thief` was last sent to `victim`, or nil if that was not within `triedFor`.
    func tried(_ victim: NodeID, by thief: NodeID, now: Instant) -> Instant? {
        tried[thief]?[victim].flatMap { now - $0 < Self.triedFor ? $0 : nil }
    }

    // MARK: Helpers

    private func isOutdated(_ beat: Heartbeat, from node: NodeID) -> Bool {
        if let known = nodes[node] { return known.start == beat.start && known.sequence >= beat.sequence }
        return silent[node].map { $0.start == beat.start && $0.sequence >= beat.sequence } ?? false
    }

    /// Records which tasks have stopped and started since the node's last heartbeat.
    private mutating func noteRunning(_ beat: Heartbeat, on node: NodeID) {
        let before = nodes[node]?.running ?? [:]
        let isSameProcess = nodes[node]?.start == beat.start
        let continuing = Set(beat.running.map(\.task).filter { isSameProcess && before[$0] != nil })
        events += before.keys.filter { !continuing.contains($0) }.sorted().map { .stopped($0, on: node) }
        for work in beat.running where !continuing.contains(work.task) {
            events.append(.started(work.task, on: node, isCopy: work.isCopy))
        }
    }

    private mutating func noteLoad(_ node: NodeID) {
        if let entry = nodes[node], entry.queuedCost - entry.costPromisedToThieves > 1e-9 {
            possibleVictims.insert(node)
        } else {
            possibleVictims.remove(node)
        }
    }

    /// Progress is measured from the last change; a task that was not listed before starts now.
    private static func progress(
        _ before: [TaskID: Work], _ running: [RunningTask], _ now: Instant
    ) -> [TaskID: Work] {
        var result: [TaskID: Work] = [:]
        for item in running {
            var work =
                before[item.task]
                ?? Work(progress: item.progress, since: now, changed: now, isCopy: item.isCopy)
            if work.progress != item.progress {
                work.progress = item.progress
                work.changed = now
            }
            result[item.task] = work
        }
        return result
    }

    private mutating func recordListed(_ tasks: TaskSet, _ node: NodeID, _ now: Instant) {
        for range in tasks.ranges {
            for index in range.lower..<range.upper {
                if let at = claimants[index].firstIndex(where: { $0.node == node }) {
                    claimants[index][at].listed = claimants[index][at].listed ?? now
                } else {
                    claimants[index].append(Claimant(node: node, listed: now))
                }
            }
        }
        for at in promises.indices where promises[at].node == node {
            promises[at].tasks = promises[at].tasks.subtracting(tasks)
        }
        promises.removeAll { $0.tasks.isEmpty }
        free.subtract(tasks)
    }

    /// Ends the node's claims on these tasks, unless they are promised to it.
    private mutating func release(_ tasks: TaskSet, _ node: NodeID) {
        var freed = TaskSet()
        let promised = promises.filter { $0.node == node }.reduce(TaskSet()) { $0.union($1.tasks) }
        for range in tasks.ranges {
            for index in range.lower..<range.upper {
                if promised.contains(TaskID(index)) {
                    if let at = claimants[index].firstIndex(where: { $0.node == node }) {
                        claimants[index][at].listed = nil
                    }
                    continue
                }
                claimants[index].removeAll { $0.node == node }
                if claimants[index].isEmpty { freed.insert(TaskRange(index, index + 1)) }
            }
        }
        if !freed.isEmpty, !fault.isInjected.releasedTasksLost { free.formUnion(freed.intersection(open)) }
    }

    /// Returns the tasks that another claimant wins: by running them, else by having to receive fewer of
    /// their inputs, else by its lower id. Both heartbeats must confirm the conflict, since a range that was
    /// just stolen is briefly listed twice.
    private func tasksWonByOthers(_ node: NodeID, _ tasks: TaskSet, _ plan: JobPlan) -> TaskSet {
        var lost: [TaskID] = []
        for range in tasks.ranges {
            for index in range.lower..<range.upper where claimants[index].count > 1 {
                if losesTask(node, TaskID(index), plan) { lost.append(TaskID(index)) }
            }
        }
        return TaskSet(lost)
    }

    private func losesTask(_ node: NodeID, _ task: TaskID, _ plan: JobPlan) -> Bool {
        guard let listedSince = claimants[task.index].first(where: { $0.node == node })?.listed,
            nodes[node]?.running[task] == nil
        else { return false }
        func rank(_ node: NodeID) -> (Int, NodeID) {
            (WorkCost(of: TaskSet([task]), on: node, in: plan).received, node)
        }
        return claimants[task.index].contains { other in
            guard other.node != node, let since = other.listed, let rival = nodes[other.node],
                rival.heard > listedSince, rival.heard >= since
            else { return false }
            return rival.running[task] != nil || rank(other.node) < rank(node)
        }
    }
}

extension Claims {
    /// Describes an inconsistency between the tables by node and by task, if any.
    var flaw: String? {
        guard fault == nil else { return nil }
        var listed = nodes.mapValues(\.claimedTasks)
        for promise in promises {
            listed[promise.node] = promise.tasks.union(listed[promise.node] ?? TaskSet())
        }
        var claimed = TaskSet()
        var count = 0
        for (index, all) in claimants.enumerated() where !all.isEmpty {
            claimed.insert(TaskRange(index, index + 1))
            count += all.count
            for claimant in all where listed[claimant.node]?.contains(TaskID(index)) != true {
                return "task \(index) has the claimant \(claimant.node), which does not list it"
            }
        }
        guard count == listed.values.reduce(0, { $0 + $1.count }) else {
            return "a listed task has no claimant"
        }
        return free == open.subtracting(claimed)
            ? nil : "the free tasks are not the open ones without a claimant"
    }
}
