/// The state machine that leads one job from acceptance to its outcome, during one term (as in Raft). It
/// assigns tasks and tracks results but computes nothing, and survives the loss of any node (Jobs.md).
///
/// Call one method per event, and `advance` at each deadline and membership change. Perform the returned
/// actions in order. Nothing happens until `persisted` reports that the term is on disk.
public struct Coordinator: Sendable {
    /// A node with the plan may be repaired within this time, but a job without a plan must end eventually.
    static let planTimeout = Span.seconds(15 * 60)

    /// The phases of a coordinator. An arrow names the phases that can follow.
    enum Phase: Sendable {
        /// The term is being written to disk, and no message may use it yet. → accepted, ended
        indirect case storing(InheritedState)
        /// The job waits for a replica, a matching engine, disk space, or its request or plan. → planning,
        /// working
        indirect case accepted(InheritedState)
        /// The runtime plans the job for this engine fingerprint, or has needs. → working, accepted
        indirect case planning(InheritedState, engine: Digest, awaited: AwaitedNeeds? = nil)
        /// The plan is here: tasks are granted and outputs made. → ended
        case working(ActiveRun)
        /// The run has ended, and the next may begin. → accepted
        indirect case ended(InheritedState, Failures)

        /// The state that the next phase, or the next run, begins with.
        var inherited: InheritedState {
            switch self {
            case .storing(let inherited), .accepted(let inherited), .planning(let inherited, _, _): inherited
            case .ended(let inherited, _): inherited
            case .working(let work): InheritedState(of: work)
            }
        }
    }

    var record: ReplicatedRecord
    var phase: Phase
    /// When this coordinator began: jobs wait for their turn in this order.
    let since: Instant
    /// Whether admission control allows the job to be planned (Jobs.md, Overload).
    var hasTurn = false
    var succession = Succession()
    /// This is set once planning has found this node too small.
    var shortage: PlanningShortage?
    /// The injected protocol bug, for tests only.
    var fault: DeliberateFault? {
        get { record.fault }
        set { record.fault = newValue }
    }

    /// Creates the coordinator of a newly submitted job, or of a header that publishes earlier outputs again.
    init(accepting header: JobHeader, hasObjectStore: Bool, now: Instant) {
        record = ReplicatedRecord(
            of: header, start: header.term.start, hasObjectStore: hasObjectStore, now: now)
        phase = .storing(InheritedState())
        since = now
    }

    /// Takes the job of `old` over, with what is known here of its plan and its results.
    init(
        takingOver old: JobHeader, plan: JobPlan?, done: DoneLog?, me: NodeID, start: UInt64,
        hasObjectStore: Bool, now: Instant
    ) {
        record = ReplicatedRecord(
            takingOver: old, knowing: plan?.digest, me: me, start: start, hasObjectStore: hasObjectStore,
            now: now)
        var inherited = InheritedState(isInherited: true)
        if let plan, plan.digest == record.header.termState.plan {
            inherited.results = PlanResults(of: plan, known: done)
        }
        phase = .storing(inherited)
        since = now
    }

    /// Returns the first action of a new coordinator, which writes its term to disk.
    mutating func begin(contentFrom peer: NodeID?) -> [JobAction] {
        [.persist(header, contentFrom: peer)]
    }

    // MARK: Time

    /// The time at which `advance` must next be called.
    public var nextDeadline: Instant? {
        let phaseDeadline: Instant? =
            switch phase {
            case .storing, .ended: nil
            case .accepted, .planning: min(record.nextDeadline, awaited?.preparing?.again ?? .never)
            case .working(let work): min(record.nextDeadline, work.nextDeadline ?? .never)
            }
        return [phaseDeadline, record.storeAgain].compactMap { $0 }.min()
    }

    mutating func hastenHeartbeat(by length: Span) { record.nextHeartbeat = record.nextHeartbeat - length }

    /// Handles deadlines and membership changes.
    mutating func advance(_ view: PeerView, now: Instant) -> [JobAction] {
        #if DEBUG
            // This visits every task, which is too costly for a real node.
            invariant(flaw == nil, "job \(job): \(flaw ?? "")")
        #endif
        invariant(header.term.node == view.me, "node \(view.me) coordinates job \(job) under \(header.term)")
        var actions = record.storeAgainIfDue(now: now)
        switch phase {
        case .storing, .ended: return actions
        case .accepted, .planning, .working: break
        }
        actions += record.advance(view, done: done, now: now)
        if let ended = endIfTooLarge(view, now: now) { return actions + ended }
        actions += succession.advance(
            &record, isGranting: isGranting, betterNodes: betterNodes(view), view, now: now)
        if case .accepted(let inherited) = phase {
            actions += beginPlanning(inherited, view, now: now)
        } else {
            actions += work { $0.advance(&$1, view, now: now) }
        }
        if case .ended = phase { return actions }
        switch succession.engine(record, view, now: now) {
        case .present: return actions
        case .missing: return actions + record.enter(.waitingForEngine)
        case .lost: return actions + startRun(keepingPlan: false, view, now: now)
        }
    }

    // MARK: Helpers of all phases

    private func betterNodes(_ view: PeerView) -> [NodeID] {
        if case .working(let work) = phase {
            return work.betterCoordinators(view, isChild: header.origin != nil)
        }
        let larger = largerPlanners(view).filter {
            view.isAlive($0.id) && $0.canCoordinateAndStore && view.isConnected($0.id)
        }
        return shortage == nil ? betterConnectedPlanners(view) : larger.map(\.id)
    }

    private var isSharing: Bool {
        if case .working(let work) = phase { work.mode == .sharing } else { false }
    }

    /// Applies an event in place, so that the tables of a large job are never copied.
    mutating func handle(
        _ event: (inout Coordinator, PeerView) -> [JobAction], _ view: PeerView
    ) -> [JobAction] { event(&self, view) }

    /// Applies an event to the work on `plan`, if there is any. The value is moved out of `phase` meanwhile,
    /// to avoid a copy. The report on the tasks comes first, so that it precedes the end of the run.
    mutating func work(
        on plan: Digest? = nil, _ event: (inout ActiveRun, inout ReplicatedRecord) -> [JobAction]
    ) -> [JobAction] {
        guard case .working(var work) = phase, plan == nil || plan == work.plan.digest else { return [] }
        phase = .storing(InheritedState())
        var actions = event(&work, &record)
        let events = work.scheduler.takeEvents()
        if !events.isEmpty {
            let report = TaskReport(job: job, run: header.state.run, plan: work.plan.digest, events: events)
            actions.insert(.progress(report), at: 0)
        }
        phase = .working(work)
        if work.mode == .over { stop() }
        return actions
    }

    /// Stops granting tasks and copying results.
    private mutating func stop() {
        var inherited = phase.inherited
        inherited.results?.forgetPulls()
        phase = .ended(inherited, failures)
    }

    /// Ends the run with the given outcome.
    mutating func end(_ outcome: RunOutcome, note: JobReason) -> [JobAction] {
        stop()
        return record.end(outcome, note: note)
    }

    /// Fails a run before any task has started.
    private mutating func fail(_ reason: JobReason) -> [JobAction] {
        end(.partial(done: 0, outputs: nil), note: reason)
    }

    // MARK: The record

    /// Handles the header of `term` reaching the local disk. `plan` is the plan that the header names, if
    /// any, and `log` has the results that this node knows.
    mutating func persisted(
        term: Term, plan known: JobPlan?, log: DoneLog?, _ view: PeerView, now: Instant
    ) -> [JobAction] {
        guard term == header.term else { return [] }
        var actions: [JobAction] = []
        if case .storing(let inherited) = phase {
            phase = header.isLive ? .accepted(inherited) : .ended(inherited, Failures())
            actions += record.stored(isInherited: inherited.isInherited, view, now: now)
        }
        if let known {
            actions += planKnown(known, known: log, now: now)
        } else if plan == nil, header.isLive, let digest = header.termState.plan {
            let others = record.nodesWithEngine(view).filter { $0 != record.me }
            actions.append(.fetchPlan(job, digest, from: record.recordReplicas.ids + others.prefix(8)))
        }
        return actions + advance(view, now: now)
    }

    /// A record replica or candidate has the record on disk.
    mutating func kept(
        by peer: NodeID, isNewest: Bool, plan: Digest?, done logged: TaskSet, checksum: UInt64,
        _ view: PeerView, now: Instant
    ) -> [JobAction] {
        guard isStored else { return [] }
        // A log cannot be judged until the plan is loaded here.
        if let count = self.plan?.count, plan == header.termState.plan, logged.upper > count {
            return [.drop(peer, reason: "a log of task \(logged.upper - 1) of \(count)")]
        }
        let ourLog = plan == header.termState.plan ? logged : nil
        var actions = record.kept(by: peer, isNewest: isNewest, plan: plan, done: ourLog, view, now: now)
        switch phase {
        case .accepted: return actions + advance(view, now: now)
        case .storing, .planning, .ended: return actions
        case .working(let work):
            if let ourLog, let question = work.results.question(toReplicaWith: ourLog, checksum: checksum) {
                actions.append(record.send(question, to: peer))
            }
        }
        return isSharing ? actions + advance(view, now: now) : actions
    }

    /// A candidate or record replica refuses the record.
    mutating func notKept(by peer: NodeID, _ view: PeerView, now: Instant) -> [JobAction] {
        guard isStored else { return [] }
        let actions = record.notKept(by: peer, view, now: now)
        return isSharing ? actions + advance(view, now: now) : actions
    }

    /// Adopts the run state of a received header if it is higher than ours. The caller has checked that our
    /// term is still the highest.
    mutating func adopted(_ other: JobHeader, _ view: PeerView, now: Instant) -> [JobAction] {
        let run = header.state.run
        guard let actions = record.adopt(other) else { return [] }
        switch phase {
        case .storing: return actions
        case .ended where !header.isLive: return actions
        case .accepted, .planning, .working, .ended: break
        }
        guard header.isLive else {
            stop()
            return actions + record.unpin()
        }
        guard header.state.run > run else { return actions }
        var inherited = phase.inherited
        inherited.isInherited = true
        phase = .accepted(inherited)
        return actions + advance(view, now: now)
    }

    // MARK: Planning

    /// Once the record is replicated, pins the engine and plans, or continues with an inherited plan.
    private mutating func beginPlanning(_ inherited: InheritedState, _ view: PeerView, now: Instant)
        -> [JobAction]
    {
        guard record.recordReplicas.acknowledgedReplicas > 0 || inherited.isInherited else { return [] }
        if header.termState.plan != nil {
            return inherited.results == nil
                ? waitForPlan(inherited, view, now: now) : resumeWork(inherited, now: now)
        }
        guard hasTurn else { return [] }
        let pinned = header.termState.fingerprint ?? view.commonestFingerprint
        guard let fingerprint = pinned else { return record.enter(.waitingForEngine) }
        guard view.localPeer.fingerprint == fingerprint, view.localPeer.canCoordinateAndStore else {
            return []
        }
        phase = .planning(inherited, engine: fingerprint)
        shortage = nil
        let actions = record.change {
            $0.termState.fingerprint = fingerprint
            $0.termState.phase = .planning
        }
        return actions + [
            .plan(
                job, header.state.run, fingerprint: fingerprint,
                isolated: header.termState.deaths.isolates(.planning))
        ]
    }

    /// Waits a limited time for an inherited plan, since every node that stores it may be gone for good. If
    /// one returns later, a resume continues with what it stores.
    private mutating func waitForPlan(_ old: InheritedState, _ view: PeerView, now: Instant) -> [JobAction] {
        var inherited = old
        let since = inherited.planMissing ?? now
        inherited.planMissing = since
        phase = .accepted(inherited)
        guard now - since < planTimeout(view) else {
            return fail("no live node has the job's plan; start a node that stored it, then resume the job")
        }
        let otherWaits: [JobPhase] = [.waitingForRoom, .waitingForEngine]
        guard now - since >= .seconds(3), !otherWaits.contains(header.termState.phase) else { return [] }
        return record.enter(.waitingForPlan)
    }

    /// Collects reports first, because nodes may already be working on an inherited plan.
    private mutating func resumeWork(_ inherited: InheritedState, now: Instant) -> [JobAction] {
        guard let results = inherited.results else { return [] }
        let mode = ActiveRun.Mode.gathering(until: now + ActiveRun.reportTimeout)
        phase = .working(ActiveRun(mode, results, inherited, record))
        let requirements = header.termState.requirements ?? JobRequirements(of: results.plan)
        return record.change { $0.termState.requirements = requirements } + [
            .pin(job, plan: results.plan.digest, true)
        ]
    }

    /// The plan is ready and on disk. `log` has the results of the same plan from an earlier term, which stay
    /// valid.
    mutating func planned(
        _ new: JobPlan, known log: DoneLog?, run: RunID, _ view: PeerView, now: Instant
    ) -> [JobAction] {
        guard awaits(new, of: run) else { return [] }
        guard new.count > 0 else { return fail("the plan has no tasks") }
        guard new.count <= JobPlan.maxTasks else {
            return fail(
                """
                the plan has \(new.count) tasks, more than the limit of \(JobPlan.maxTasks); choose a \
                smaller area
                """
            )
        }
        phase = .working(ActiveRun(.sharing, PlanResults(of: new, known: log), phase.inherited, record))
        let actions = record.change {
            $0.termState.plan = new.digest
            $0.termState.requirements = JobRequirements(of: new)
            $0.termState.reason = .none
        }
        return actions + [.pin(job, plan: new.digest, true)]
            + work { $0.startWhenShared(&$1, view, now: now) }
    }

    /// Returns whether this is the requested plan, and not a late answer to an outdated request.
    func awaits(_ plan: JobPlan, of run: RunID) -> Bool {
        guard case .planning(_, let fingerprint, _) = phase else { return false }
        return plan.fingerprint == fingerprint && run == header.state.run
    }

    /// Records the progress of planning or assembly, or what it waits for.
    mutating func planWaits(_ reason: JobReason, run: RunID) -> [JobAction] {
        guard isPlanning || header.termState.phase == .assembling, run == header.state.run else { return [] }
        return record.change { $0.termState.reason = reason.forHeader }
    }

    /// Handles a planning failure by falling back on the previous run's plan, if there is one.
    mutating func planFailed(_ reason: String, run: RunID) -> [JobAction] {
        guard case .planning(var inherited, _, _) = phase, run == header.state.run else { return [] }
        guard let former = inherited.formerPlan else { return fail(JobReason(reason)) }
        inherited.formerPlan = nil
        inherited.isInherited = true
        phase = .accepted(inherited)
        return record.change {
            $0.termState.plan = former.digest
            $0.termState.fingerprint = former.fingerprint
            $0.termState.phase = .accepted
        } + [.fetchPlan(job, former.digest, from: record.recordReplicas.ids)]
    }

    /// The content of an inherited plan arrived.
    mutating func planKnown(
        _ new: JobPlan, known log: DoneLog?, now: Instant
    ) -> [JobAction] {
        guard plan == nil, new.digest == header.termState.plan else { return [] }
        var inherited = phase.inherited
        inherited.results = PlanResults(of: new, known: log)
        inherited.planMissing = nil
        switch phase {
        case .storing: phase = .storing(inherited)
        case .ended(_, let failures): phase = .ended(inherited, failures)
        case .accepted: return resumeWork(inherited, now: now)
        case .planning, .working: break
        }
        return []
    }

    // MARK: Workers and thieves

    /// Handles a worker's heartbeat.
    mutating func handleHeartbeat(
        _ beat: Heartbeat, plan digest: Digest, from node: NodeID, _ view: PeerView, now: Instant
    ) -> [JobAction] {
        guard isStored, let plan, digest == plan.digest else { return [] }
        if let flaw = beat.flaw(count: plan.count) { return [.drop(node, reason: flaw)] }
        guard view.isSameStart(node, beat.start) else { return [] }
        if case .ended(let inherited, _) = phase, let results = inherited.results {
            let reply = results.reply(to: beat, of: node, over: beat.claimedTasks, elsewhere: TaskSet())
            return [record.send(.order(.reply(reply)), to: node)]
        }
        return work { $0.handleHeartbeat(beat, from: node, &$1, view, now: now) }
    }

    /// Handles an idle node's request for work.
    mutating func asked(_ ask: AskForWork, by thief: NodeID, _ view: PeerView, now: Instant) -> [JobAction] {
        // Even a refusal is not sent under a term that is not on disk yet.
        guard isStored else { return [] }
        guard isGranting else {
            return [record.send(.peer(.nothing(request: ask.request, byVictim: false)), to: thief)]
        }
        return work { $0.asked(ask, by: thief, $1, view, now: now) }
    }

    /// A worker finished a task. `took` is nil if it only fetched the blob.
    mutating func finished(
        _ result: TaskResult, took: Span?, plan: Digest, from node: NodeID, start: UInt64, sequence: UInt64,
        _ view: PeerView, now: Instant
    ) -> [JobAction] {
        work(on: plan) {
            $0.finished(
                result, took: took, from: node, start: start, sequence: sequence, &$1, view, now: now)
        }
    }

    /// A task failed on `node`.
    mutating func failed(
        _ task: TaskID, _ kind: FailureKind, plan: Digest, from node: NodeID, _ view: PeerView, now: Instant
    ) -> [JobAction] {
        work(on: plan) { $0.failed(task, kind, from: node, &$1, view, now: now) }
    }

    // MARK: Results and outputs

    /// Merges results from the log of a record replica or a former coordinator.
    mutating func mergeResults(
        _ results: [TaskResult], plan: Digest, from node: NodeID, _ view: PeerView, now: Instant
    ) -> [JobAction] {
        work(on: plan) { $0.mergeResults(results, from: node, &$1, view, now: now) }
    }

    /// Handles the list of result digests that a record replica or a former coordinator knows.
    mutating func knows(
        _ known: TaskSet, checksum: UInt64, plan: Digest, from node: NodeID
    ) -> [JobAction] {
        work(on: plan) { work, record in
            guard known.upper <= work.plan.count else {
                return [.drop(node, reason: "a log beyond \(work.plan.count) tasks")]
            }
            return [record.send(work.results.question(about: known, checksum: checksum), to: node)]
        }
    }

    /// Handles a node's full list of its stored blobs.
    mutating func holdings(
        _ held: TaskSet, plan: Digest, from node: NodeID, start: UInt64, sequence: UInt64, _ view: PeerView,
        now: Instant
    ) -> [JobAction] {
        guard case .working = phase, let known = self.plan, known.digest == plan else { return [] }
        guard held.upper <= known.count else {
            return [.drop(node, reason: "holds task \(held.upper - 1) of \(known.count)")]
        }
        guard view.canServeBlobs(node, start) else { return [] }
        let actions = work {
            $0.holdings(held, from: node, start: start, sequence: sequence, &$1, view, now: now)
        }
        return isGathering ? actions + advance(view, now: now) : actions
    }

    /// Handles the end of an attempt to fetch a blob. `sequence` is the change counter of our `StoredBlobs`.
    mutating func pulled(
        _ task: TaskID, from node: NodeID, _ outcome: PullOutcome, sequence: UInt64, _ view: PeerView,
        now: Instant
    ) -> [JobAction] {
        work { $0.pulled(task, from: node, outcome, sequence: sequence, &$1, view, now: now) }
    }

    /// The runtime has written the outputs.
    mutating func assembled(_ outputs: Digest, bytes: Int, run: RunID, _ view: PeerView, now: Instant)
        -> [JobAction]
    {
        guard run == header.state.run else { return [] }
        return work { $0.assembled(outputs, bytes: bytes, &$1, view, now: now) }
    }

    /// The runtime could not write the outputs.
    mutating func assemblyFailed(_ reason: String, run: RunID, now: Instant) -> [JobAction] {
        guard run == header.state.run else { return [] }
        return work { $0.assemblyFailed(reason, &$1, now: now) }
    }
}
