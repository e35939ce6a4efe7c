/// The coordinator's state for one planned run of a job. It assigns tasks through `Scheduler`, collects their
/// results, and has the outputs assembled.
struct ActiveRun: Sendable {
    /// A new coordinator awaits reports for the lifetime of a claim, in which every worker sends one.
    static let reportTimeout = Span.seconds(3)
    static let reviewEvery = Span.seconds(1)

    enum Mode: Equatable, Sendable {
        /// The plan is being replicated before the first task starts. → children, granting
        case sharing
        /// After a takeover, nodes report their results and claims before any task is granted. → children,
        /// granting
        case gathering(until: Instant)
        /// The child jobs are looked up in the job table, and those that precede the tasks are awaited. →
        /// granting, over
        case children
        /// The main mode: tasks are granted to nodes, results come in, and outputs are assembled. → over, or
        /// children if a sheet is lost
        case granting
        /// The run has ended.
        case over
    }

    var mode: Mode
    @Indirect var results: PlanResults
    @Indirect var scheduler: Scheduler
    var publication = Publication()
    /// The inputs of the assembly that is in progress.
    var assembly: Assembly?
    /// Places the child jobs. It is nil if the run has none, and until they are first looked up.
    var children: ChildAssigner?
    /// When the child jobs are next looked up in the job table; nil without any.
    var nextReview: Instant?
    /// Whether an earlier coordinator or run had the job, so that nodes may already be working on it.
    private let isInherited: Bool

    /// Creates a run that starts with the given results.
    init(_ mode: Mode, _ results: PlanResults, _ inherited: InheritedState, _ record: ReplicatedRecord) {
        self.mode = mode
        self.results = results
        isInherited = inherited.isInherited
        scheduler = Scheduler(of: results.plan, inherited.speeds, fault: record.fault)
        self.results.staysInPlace = false
        if plan.sheets.isEmpty { scheduler.emit(.planned(count: plan.count)) }
        emitInherited(results.done.done)
    }

    var plan: JobPlan { results.plan }

    /// Whether other nodes assemble the job's files in partitions.
    var isPartitioned: Bool { children?.kind == .partition }

    /// The tasks whose results nobody needs any more, because their partitions are finished.
    var assembledTasks: TaskSet { children?.assembledTasks ?? TaskSet() }

    /// Whether no task is left to compute.
    var isRendered: Bool { scheduler.claims.open.isEmpty && scheduler.failures.waiting.isEmpty }

    /// The time at which `advance` must next be called.
    var nextDeadline: Instant? {
        switch mode {
        case .sharing: scheduler.claims.nextDeadline
        case .gathering(let until): min(until, scheduler.claims.nextDeadline ?? until)
        case .children: nextReview
        case .granting:
            [scheduler.nextDeadline, publication.nextDeadline, nextReview].compactMap { $0 }.min()
        case .over: nil
        }
    }

    /// Reports results that were not computed in this run, with what is known of their origin.
    private mutating func emitInherited(_ tasks: TaskSet) {
        guard !tasks.isEmpty else { return }
        scheduler.emit(.inherited(tasks.tasks.map(results.inherited)))
    }

    // MARK: Time

    /// Handles deadlines and membership changes.
    mutating func advance(_ record: inout ReplicatedRecord, _ view: PeerView, now: Instant) -> [JobAction] {
        scheduler.claims.advance(now: now)
        switch mode {
        case .sharing: return startWhenShared(&record, view, now: now)
        case .gathering(let until):
            // The wait ends early once every live node has reported.
            let isOver = until <= now || results.hasHeard(record.nodesWithEngine(view))
            return isOver ? begin(&record, view, now: now) : []
        case .granting: return advanceGrants(&record, view, now: now)
        case .children, .over: return []
        }
    }

    /// Starts the run once the plan is on the disk of every record replica.
    mutating func startWhenShared(_ record: inout ReplicatedRecord, _ view: PeerView, now: Instant)
        -> [JobAction]
    {
        guard view.localPeer.canCoordinateAndStore,
            record.recordReplicas.acknowledgedReplicas > 0 || isInherited,
            record.recordReplicas.allHave(
                plan: plan.digest, view, needing: record.header.termState.fingerprint, now: now)
        else { return [] }
        return begin(&record, view, now: now)
    }

    private mutating func begin(_ record: inout ReplicatedRecord, _ view: PeerView, now: Instant)
        -> [JobAction]
    {
        guard !plan.sheets.isEmpty || !plan.partitions.isEmpty else { return start(&record, view, now: now) }
        mode = .children
        nextReview = now
        return []
    }

    /// Makes the unfinished tasks available. A new run assigns them at once; after a takeover, nodes keep the
    /// tasks that they have.
    mutating func start(_ record: inout ReplicatedRecord, _ view: PeerView, now: Instant) -> [JobAction] {
        let isFresh = !isInherited && !scheduler.hasBegun
        mode = .granting
        scheduler.begin(done: results.done.done, fault: record.fault)
        if !plan.sheets.isEmpty { scheduler.emit(.planned(count: plan.count)) }
        // The nodes have reported by now where the results are.
        emitInherited(results.done.done)
        if !record.fault.isInjected.lostBlobsIgnored { scheduler.claims.reopen(results.lost) }
        scheduler.claims.close(assembledTasks)
        var actions = record.enter(.running)
        if isFresh, view.localPeer.hasRoom { actions += scheduler.offer(record, view, now: now) }
        return actions + advanceGrants(&record, view, now: now)
    }

    /// Expires claims, retries inputs and handles lost blobs.
    private mutating func advanceGrants(
        _ record: inout ReplicatedRecord, _ view: PeerView, now: Instant
    ) -> [JobAction] {
        var actions = scheduler.advance(record, view, now: now) + reconcileBlobs(record, view, now: now)
        actions += advancePublication(&record, view, now: now)
        if mode == .granting { actions += updatePhase(&record) + complete(&record, now: now) }
        return actions
    }

    /// Updates the phase in the header, except for the waits that `Succession` manages.
    mutating func updatePhase(_ record: inout ReplicatedRecord) -> [JobAction] {
        let managedPhases: [JobPhase] = [.running, .waitingForInput, .assembling]
        guard managedPhases.contains(record.header.termState.phase), !publication.isAtWork else { return [] }
        if isPartitioned, isRendered { return record.enter(.assembling) }
        let phase = scheduler.lacksInputs ? JobPhase.waitingForInput : .running
        let wait = scheduler.wait
        guard phase != record.header.termState.phase || wait != record.header.termState.reason else {
            return []
        }
        return record.change {
            $0.termState.phase = phase
            $0.termState.reason = wait.forHeader
        }
    }

    // MARK: Workers

    /// Handles a worker's heartbeat.
    mutating func handleHeartbeat(
        _ beat: Heartbeat, from node: NodeID, _ record: inout ReplicatedRecord, _ view: PeerView, now: Instant
    ) -> [JobAction] {
        // An older link may still carry heartbeats when no result can follow, so the claims have to expire.
        guard node == view.me || view.isConnected(node) else { return [] }
        scheduler.begin(done: results.done.done, fault: record.fault)
        scheduler.started(node, start: beat.start, now: now)
        var actions: [JobAction] = []
        for result in beat.unconfirmed {
            actions += accept(
                result, took: nil, from: node, start: beat.start, sequence: nil, &record, view, now: now)
        }
        let slots = view[node]?.slots ?? 1
        guard mode != .over,
            let answer = scheduler.handleHeartbeat(
                beat, from: node, slots: slots, slack: view.heartbeatSlack, now: now)
        else { return actions }
        let reply = results.reply(to: beat, of: node, over: answer.over, elsewhere: answer.elsewhere)
        // Replies are a large part of what many workers cost their coordinator, and most say nothing.
        if !reply.isEmpty { actions.append(record.send(.order(.reply(reply)), to: node)) }
        if mode == .granting { actions += scheduler.recall(to: node, record, view, now: now) }
        return actions + complete(&record, now: now)
    }

    /// Handles an idle node's request for work.
    mutating func asked(
        _ ask: AskForWork, by thief: NodeID, _ record: ReplicatedRecord, _ view: PeerView, now: Instant
    ) -> [JobAction] {
        let peer = view[thief]
        guard mode == .granting, let peer, peer.start == ask.start || thief == record.me, peer.hasRoom,
            peer.fingerprint == record.header.termState.fingerprint, view.isConnected(thief),
            view.localPeer.hasRoom || thief == record.me
        else { return [record.send(.peer(.nothing(request: ask.request, byVictim: false)), to: thief)] }
        return scheduler.asked(ask, by: thief, record, view, now: now)
    }

    /// A worker finished a task. `took` is nil if it only fetched the blob.
    mutating func finished(
        _ result: TaskResult, took: Span?, from node: NodeID, start: UInt64, sequence: UInt64,
        _ record: inout ReplicatedRecord, _ view: PeerView, now: Instant
    ) -> [JobAction] {
        let isNew = results.done[result.task] == nil
        let actions = accept(
            result, took: took, from: node, start: start, sequence: sequence, &record, view, now: now)
        if mode != .over, let took, plan.all.contains(result.task) {
            results.made(result.task, by: node, took: took)
            scheduler.finished(result.task, on: node, took: took, isNew: isNew)
        }
        return actions + fetchEarly(record, view, now: now) + complete(&record, now: now)
    }

    /// A task failed on `node`.
    mutating func failed(
        _ task: TaskID, _ kind: FailureKind, from node: NodeID, _ record: inout ReplicatedRecord,
        _ view: PeerView, now: Instant
    ) -> [JobAction] {
        guard mode == .granting else { return [] }
        guard plan.all.contains(task) else {
            return [.drop(node, reason: "task \(task) of \(plan.count) failed")]
        }
        guard scheduler.failed(task, kind, on: node, record, view, now: now) else { return [] }
        return updatePhase(&record) + complete(&record, now: now)
    }

    // MARK: Results

    /// Records a worker's result. `sequence` is the change counter of the sender's `StoredBlobs`.
    private mutating func accept(
        _ result: TaskResult, took: Span?, from node: NodeID, start: UInt64, sequence: UInt64?,
        _ record: inout ReplicatedRecord, _ view: PeerView, now: Instant
    ) -> [JobAction] {
        let task = result.task
        let outcome = results.add(result)
        switch outcome {
        case .outside: return [.drop(node, reason: "a result of task \(task) of \(plan.count)")]
        case .conflict where plan.python != nil:
            let reason =
                "task \(task) gave two different results, the second on \(node). The function probably "
                + "uses random numbers; give it a fixed seed, or check that the scenes have not changed"
            return fail(JobReason(reason, code: .conflict, nodes: [node]), &record)
        case .conflict where !results.blobLocations.held.contains(task):
            let reason =
                "the input of task \(task) changed: recomputing the task on \(node) gave a different "
                + "result; restore the scenes, or submit the job again"
            return fail(JobReason(reason, code: .inputChanged, nodes: [node]), &record)
        case .conflict(let known):
            let reason =
                "\(task) gave two different results, with the checksums \(known) and \(result.digest), the "
                + "second on \(node)"
            return [.conflict(record.header.id, task, known, result.digest)]
                + fail(JobReason(reason, code: .conflict, nodes: [node]), &record)
        case .new, .known: break
        }
        if view.canServeBlobs(node, start) {
            results.hold(task, at: node, start: start, sequence: sequence)
        }
        // A result without a blob is computed again, and its digest has to match.
        if results.blobLocations.held.contains(task) { scheduler.claims.close(TaskSet([task])) }
        scheduler.failures.succeeded(task)
        var actions: [JobAction] = []
        if outcome == .new {
            scheduler.emit(.finished(task, on: node, took: took))
            actions.append(.persistResults(record.header.id, plan: plan.digest, [result]))
            if !view.isLarge {
                actions += record.recordReplicas.confirmed.filter { $0.plan == plan.digest && $0.id != node }
                    .map { record.send(.peer(.results(plan: plan.digest, [result])), to: $0.id) }
            } else if scheduler.claims.open.isEmpty {
                // In a large cluster, results travel with the record's heartbeats, and the job may end before
                // the next.
                actions += record.recordReplicas.confirmed.flatMap {
                    record.missingResults(of: $0.id, in: results.done)
                }
            }
        }
        return mode == .granting ? actions + results.copy(task, record, view, now: now) : actions
    }

    /// Merges results from the log of a record replica or a former coordinator. Logs have no blob locations.
    mutating func mergeResults(
        _ logged: [TaskResult], from node: NodeID, _ record: inout ReplicatedRecord, _ view: PeerView,
        now: Instant
    ) -> [JobAction] {
        guard logged.allSatisfy({ plan.all.contains($0.task) }) else {
            return [.drop(node, reason: "results of tasks beyond \(plan.count)")]
        }
        let (new, conflicts) = results.unite(logged)
        if let first = conflicts.first, let known = results.done[first.task] {
            let reason =
                "\(first.task) gave two different results, with the checksums \(known) and \(first.digest), "
                + "in the log of \(node)"
                + (plan.python == nil ? "" : "; the function probably uses random numbers")
            return [.conflict(record.header.id, first.task, known, first.digest)]
                + fail(JobReason(reason, code: .conflict, nodes: [node]), &record)
        }
        guard !new.isEmpty else { return [] }
        let tasks = TaskSet(new.map(\.task))
        emitInherited(tasks)
        for task in tasks.tasks { scheduler.failures.succeeded(task) }
        scheduler.claims.close(tasks.intersection(results.blobLocations.held))
        return [.persistResults(record.header.id, plan: plan.digest, new)]
            + reconcileBlobs(record, view, now: now) + complete(&record, now: now)
    }

    /// Handles a node's full list of its stored blobs.
    mutating func holdings(
        _ held: TaskSet, from node: NodeID, start: UInt64, sequence: UInt64, _ record: inout ReplicatedRecord,
        _ view: PeerView, now: Instant
    ) -> [JobAction] {
        results.report(of: node, start: start, sequence: sequence, held: held)
        var actions = [record.send(.order(.holdingsSeen(sequence: sequence)), to: node)]
        if !held.subtracting(results.done.done).isEmpty {
            actions.append(record.send(results.question(about: held, checksum: nil), to: node))
        }
        scheduler.claims.close(held.intersection(results.done.done))
        return actions + reconcileBlobs(record, view, now: now) + complete(&record, now: now)
    }

    /// Handles the end of an attempt to fetch a blob. `sequence` is the change counter of our `StoredBlobs`.
    mutating func pulled(
        _ task: TaskID, from node: NodeID, _ outcome: PullOutcome, sequence: UInt64,
        _ record: inout ReplicatedRecord, _ view: PeerView, now: Instant
    ) -> [JobAction] {
        results.pulled(task)
        guard mode == .granting, plan.all.contains(task) else { return [] }
        var actions: [JobAction] = []
        switch outcome {
        case .held,
            .mismatch where record.fault.isInjected.mismatchAccepted:
            // This is the common case, so it must not scan all tasks.
            results.hold(task, at: record.me, start: record.start, sequence: sequence)
            return results.pullNext(record, now: now) + complete(&record, now: now)
        case .unreachable: results.drop(task, at: node)
        case .mismatch:
            results.drop(task, at: node)
            scheduler.failures.avoid(task, on: node)
            actions.append(record.send(.order(.damaged(plan: plan.digest, task)), to: node))
        }
        return actions + reconcileBlobs(record, view, now: now) + complete(&record, now: now)
    }

    /// Forgets the blobs of dead nodes, reopens tasks without a blob, and fetches the blobs needed here.
    mutating func reconcileBlobs(_ record: ReplicatedRecord, _ view: PeerView, now: Instant) -> [JobAction] {
        guard mode == .granting else { return [] }
        results.forgetDeadNodes(view)
        let orphans = results.lost.subtracting(scheduler.claims.open)
            .subtracting(scheduler.failures.poison).subtracting(scheduler.failures.waiting).subtracting(
                assembledTasks)
        if !orphans.isEmpty, !record.fault.isInjected.lostBlobsIgnored {
            publication.interrupt()
            scheduler.claims.reopen(orphans)
        }
        return results.copy(record, view, now: now)
    }
}
