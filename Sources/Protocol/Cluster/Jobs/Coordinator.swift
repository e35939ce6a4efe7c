// One job at the node that coordinates it: from the accepted record to the manifest. It owns no pixel and
// does no work; it knows who does, and loses nothing when they, or it itself, die (Jobs.md).
//
// What it always has is the record (`KeptRecord`) and a way out when it cannot go on (`Succession`); the rest
// is in the phase. Calls: one method an event, `advance` on time and after each change of the view. The
// actions come back in order; nothing is done before `persisted` tells that the term is on disk.

/// The coordinator of one job under one term.
public struct Coordinator: Sendable {
    static let planFor = Span.seconds(15 * 60)

    enum Phase: Sendable {
        /// The term goes to our disk; nothing is said under it before. → accepted, ended
        case storing(InheritedState)
        /// Waits for a second disk, an engine, room, or the request's or plan's content. → planning, working
        case accepted(InheritedState)
        /// The shell plans with this engine. → working, accepted
        case planning(InheritedState, engine: Digest)
        /// The plan is here: tasks are granted and outputs made. → ended
        case working(Work)
        /// The manifest says how it ended; the next run may begin. → accepted
        case ended(InheritedState, Failures)

        /// What the next phase, or the next run, begins with.
        var inherited: InheritedState {
            switch self {
            case .storing(let inherited), .accepted(let inherited), .planning(let inherited, _): inherited
            case .ended(let inherited, _): inherited
            case .working(let work): InheritedState(of: work)
            }
        }
    }

    var record: KeptRecord
    var phase: Phase
    /// When this coordinator began: jobs wait for their turn in this order.
    let since: Instant
    /// The job may be planned; others wait in the book (Jobs.md, Overload).
    var hasTurn = false
    var succession = Succession()
    /// Is set once planning has found this node too small.
    var shortage: PlanningShortage?
    /// The protocol fault that is switched on: for tests only.
    var fault: DeliberateFault? {
        get { record.fault }
        set { record.fault = newValue }
    }

    /// A new job, accepted here.
    init(accepting header: JobHeader, hasObjectStore: Bool, now: Instant) {
        record = KeptRecord(of: header, start: header.term.start, hasObjectStore: hasObjectStore, now: now)
        phase = .storing(InheritedState())
        since = now
    }

    /// Takes the job of `old` over, with what is known here of its plan and its results.
    init(
        takingOver old: JobHeader, plan: JobPlan?, done: DoneLog?, me: NodeID, start: UInt64,
        hasObjectStore: Bool, now: Instant
    ) {
        record = KeptRecord(
            takingOver: old, knowing: plan?.digest, me: me, start: start, hasObjectStore: hasObjectStore,
            now: now)
        var inherited = InheritedState(isInherited: true)
        if let plan, plan.digest == record.header.reign.plan {
            inherited.results = PlanResults(of: plan, known: done)
        }
        phase = .storing(inherited)
        since = now
    }

    /// The first actions of a new coordinator: its term goes to its disk, its candidates are asked meanwhile.
    mutating func begin(contentFrom peer: NodeID?) -> [JobAction] {
        [.persist(header, contentFrom: peer)]
    }

    // MARK: Time

    /// When `advance` has something to do.
    public var nextDeadline: Instant? {
        let own: Instant? =
            switch phase {
            case .storing, .ended: nil
            case .accepted, .planning: record.nextDeadline
            case .working(let work): min(record.nextDeadline, work.nextDeadline ?? .never)
            }
        return [own, record.storeAgain].compactMap { $0 }.min()
    }

    /// Moves on with time, or after the view changed.
    mutating func advance(_ view: PeerView, now: Instant) -> [JobAction] {
        #if DEBUG
            if let flaw { preconditionFailure("job \(job): \(flaw)") }
        #endif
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

    /// Our own stall extends every deadline.
    mutating func stalled(_ length: Span) {
        record.stalled(length)
        succession.stalled(length)
        if case .accepted(var inherited) = phase {
            inherited.planMissing = inherited.planMissing.map { $0 + length }
            phase = .accepted(inherited)
        }
        _ = work { work, _ in
            work.stalled(length)
            return []
        }
    }

    // MARK: Helpers of all phases

    private func betterNodes(_ view: PeerView) -> [NodeID] {
        if case .working(let work) = phase {
            work.betterAssemblers(view)
        } else {
            largerPlanners(view).filter { view.isAlive($0.id) && $0.takesRoles }.map(\.id)
        }
    }

    private var isSharing: Bool {
        if case .working(let work) = phase { work.stage == .sharing } else { false }
    }

    /// One event, in place: the tables of a large job are never copied.
    mutating func handle(
        _ event: (inout Coordinator, PeerView) -> [JobAction], _ view: PeerView
    ) -> [JobAction] { event(&self, view) }

    /// Lets the work on `plan` go on, in place too: the phase gives its value away meanwhile. Nothing happens
    /// when there is no such work.
    mutating func work(
        on plan: Digest? = nil, _ event: (inout Work, inout KeptRecord) -> [JobAction]
    ) -> [JobAction] {
        guard case .working(var work) = phase, plan == nil || plan == work.plan.digest else { return [] }
        phase = .storing(InheritedState())
        let actions = event(&work, &record)
        phase = .working(work)
        if work.stage == .over { stop() }
        return actions
    }

    /// Nothing more is granted or copied.
    private mutating func stop() {
        var inherited = phase.inherited
        inherited.results?.forgetCopies()
        phase = .ended(inherited, failures)
    }

    /// Gives the run its manifest.
    mutating func end(_ manifest: Manifest, note: JobReason) -> [JobAction] {
        stop()
        return record.end(manifest, note: note)
    }

    /// Ends a run that does not get as far as to work.
    private mutating func fail(_ reason: JobReason) -> [JobAction] {
        end(.partial(done: 0, outputs: nil), note: reason)
    }

    // MARK: The record

    /// Our disk holds the header of `term`; `plan` is its plan, if the header names one, and `log` what this
    /// node has learnt of results.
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
        } else if plan == nil, let digest = header.reign.plan {
            let others = record.able(view).filter { $0 != record.me }
            actions.append(.fetchPlan(job, digest, from: record.keepers.ids + others.prefix(8)))
        }
        return actions + advance(view, now: now)
    }

    /// A keeper or candidate has the record on disk.
    mutating func kept(
        by peer: NodeID, isNewest: Bool, plan: Digest?, done logged: TaskSet, checksum: UInt64,
        _ view: PeerView, now: Instant
    ) -> [JobAction] {
        guard isStored else { return [] }
        let count = self.plan?.count ?? 0
        guard plan != header.reign.plan || logged.upper <= count else {
            return [.drop(peer, reason: "a log of task \(logged.upper - 1) of \(count)")]
        }
        let mine = plan == header.reign.plan ? logged : nil
        var actions = record.kept(by: peer, isNewest: isNewest, plan: plan, done: mine, view, now: now)
        switch phase {
        case .accepted: return actions + advance(view, now: now)
        case .storing, .planning, .ended: return actions
        case .working(let work):
            if let mine, let question = work.results.question(toKeeperOf: mine, checksum: checksum) {
                actions.append(record.send(question, to: peer))
            }
        }
        return isSharing ? actions + advance(view, now: now) : actions
    }

    /// A candidate or keeper refuses the record.
    mutating func notKept(by peer: NodeID, _ view: PeerView, now: Instant) -> [JobAction] {
        guard isStored else { return [] }
        let actions = record.notKept(by: peer, view, now: now)
        return isSharing ? actions + advance(view, now: now) : actions
    }

    /// Another header of the job came: a state above ours is adopted. The caller has seen that our term still
    /// leads.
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

    /// Once the record is safe: pin the engine and plan, or go on with an inherited plan.
    private mutating func beginPlanning(_ inherited: InheritedState, _ view: PeerView, now: Instant)
        -> [JobAction]
    {
        guard record.keepers.copies > 0 || inherited.isInherited else { return [] }
        if header.reign.plan != nil {
            return inherited.results == nil
                ? waitForPlan(inherited, now: now) : resumeWork(inherited, now: now)
        }
        guard hasTurn else { return [] }
        let pinned = header.reign.fingerprint ?? view.commonestFingerprint
        guard let print = pinned else { return record.enter(.waitingForEngine) }
        guard view.own.fingerprint == print, view.own.takesRoles else { return [] }
        phase = .planning(inherited, engine: print)
        shortage = nil
        let actions = record.change {
            $0.reign.fingerprint = print
            $0.reign.phase = .planning
        }
        return actions + [
            .plan(
                job, header.state.run, fingerprint: print, isolated: header.reign.deaths.isolates(.planning))
        ]
    }

    /// Every disk with the plan may be gone for good, so the run does not wait for ever; a resume, when one
    /// of them is back, goes on with all that it holds.
    private mutating func waitForPlan(_ old: InheritedState, now: Instant) -> [JobAction] {
        var inherited = old
        let since = inherited.planMissing ?? now
        inherited.planMissing = since
        phase = .accepted(inherited)
        guard now - since < Self.planFor else {
            return fail("no live node has the plan; start one that kept the job and resume it")
        }
        let waitsForMore: [JobPhase] = [.waitingForRoom, .waitingForEngine]
        guard now - since >= .seconds(3), !waitsForMore.contains(header.reign.phase) else { return [] }
        return record.enter(.waitingForPlan)
    }

    /// Nodes may be at work on an inherited plan: they are heard first.
    private mutating func resumeWork(_ inherited: InheritedState, now: Instant) -> [JobAction] {
        guard let results = inherited.results else { return [] }
        let stage = Work.Stage.gathering(until: now + Work.gatherFor)
        phase = .working(Work(stage, results, inherited, record))
        return [.pin(job, plan: results.plan.digest, true)]
    }

    /// The plan is ready, and on our disk. `known`: what this node has learnt of its results, if the same
    /// plan was made in an earlier term: facts stay facts.
    mutating func planned(
        _ new: JobPlan, known log: DoneLog?, run: RunID, _ view: PeerView, now: Instant
    ) -> [JobAction] {
        guard awaits(new, of: run) else { return [] }
        guard new.count > 0 else { return fail("the plan has no tasks") }
        guard new.count <= JobPlan.maxTasks else {
            return fail("the plan has \(new.count) tasks, above \(JobPlan.maxTasks); take a smaller area")
        }
        phase = .working(Work(.sharing, PlanResults(of: new, known: log), phase.inherited, record))
        let actions = record.change {
            $0.reign.plan = new.digest
            $0.reign.reason = .none
        }
        return actions + [.pin(job, plan: new.digest, true)]
            + work { $0.startWhenShared(&$1, view, now: now) }
    }

    /// This is the plan that was asked of the shell, not one that comes after something else was decided.
    func awaits(_ plan: JobPlan, of run: RunID) -> Bool {
        guard case .planning(_, let print) = phase else { return false }
        return plan.fingerprint == print && run == header.state.run
    }

    /// Planning or assembly says how far it is, or what it waits for.
    mutating func planWaits(_ reason: JobReason, run: RunID) -> [JobAction] {
        guard isPlanning || header.reign.phase == .assembling, run == header.state.run else { return [] }
        return record.change { $0.reign.reason = reason.forHeader }
    }

    /// The request cannot be planned. Where an earlier run could, its plan still gives what that run gave.
    mutating func planFailed(_ reason: String, run: RunID) -> [JobAction] {
        guard case .planning(var inherited, _) = phase, run == header.state.run else { return [] }
        guard let former = inherited.formerPlan else { return fail(JobReason(reason)) }
        (inherited.formerPlan, inherited.isInherited) = (nil, true)
        phase = .accepted(inherited)
        return record.change {
            ($0.reign.plan, $0.reign.fingerprint) = (former.digest, former.fingerprint)
            $0.reign.phase = .accepted
        } + [.fetchPlan(job, former.digest, from: record.keepers.ids)]
    }

    /// The content of an inherited plan arrived.
    mutating func planKnown(
        _ new: JobPlan, known log: DoneLog?, now: Instant
    ) -> [JobAction] {
        guard plan == nil, new.digest == header.reign.plan else { return [] }
        var inherited = phase.inherited
        (inherited.results, inherited.planMissing) = (PlanResults(of: new, known: log), nil)
        switch phase {
        case .storing: phase = .storing(inherited)
        case .ended(_, let failures): phase = .ended(inherited, failures)
        case .accepted: return resumeWork(inherited, now: now)
        case .planning, .working: break
        }
        return []
    }

    // MARK: Workers and thieves

    /// A worker's heartbeat.
    mutating func heard(
        _ beat: Heartbeat, plan digest: Digest, from node: NodeID, _ view: PeerView, now: Instant
    ) -> [JobAction] {
        guard isStored, let plan, digest == plan.digest else { return [] }
        if let flaw = beat.flaw(count: plan.count) { return [.drop(node, reason: flaw)] }
        guard view.isSameStart(node, beat.start) else { return [] }
        if case .ended(let inherited, _) = phase, let results = inherited.results {
            let reply = results.reply(to: beat, of: node, over: beat.owned, elsewhere: TaskSet())
            return [record.send(.order(.reply(reply)), to: node)]
        }
        return work { $0.heard(beat, from: node, &$1, view, now: now) }
    }

    /// An idle node asks.
    mutating func asked(_ ask: AskForWork, by thief: NodeID, _ view: PeerView, now: Instant) -> [JobAction] {
        // Not even "nothing" is said under a term that a full disk has not taken yet.
        guard isStored else { return [] }
        guard isGranting else {
            return [record.send(.talk(.nothing(request: ask.request, byVictim: false)), to: thief)]
        }
        return work { $0.asked(ask, by: thief, $1, view, now: now) }
    }

    /// A worker finished a task; `took` is nil when it has but a copy of the blob.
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

    /// Facts from a log: a keeper's, or that of a coordinator who lost the term.
    mutating func united(
        _ results: [TaskResult], plan: Digest, from node: NodeID, _ view: PeerView, now: Instant
    ) -> [JobAction] {
        work(on: plan) { $0.united(results, from: node, &$1, view, now: now) }
    }

    /// A keeper, or a coordinator who lost the term, tells which digests it knows.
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

    /// A node tells all that it holds.
    mutating func holdings(
        _ held: TaskSet, plan: Digest, from node: NodeID, start: UInt64, sequence: UInt64, _ view: PeerView,
        now: Instant
    ) -> [JobAction] {
        guard case .working = phase, let known = self.plan, known.digest == plan else { return [] }
        guard held.upper <= known.count else {
            return [.drop(node, reason: "holds task \(held.upper - 1) of \(known.count)")]
        }
        guard view.isSameStart(node, start) else { return [] }
        let actions = work {
            $0.holdings(held, from: node, start: start, sequence: sequence, &$1, view, now: now)
        }
        return isGathering ? actions + advance(view, now: now) : actions
    }

    /// An attempt to copy a blob to us ended. `sequence` numbers our own blobs.
    mutating func pulled(
        _ task: TaskID, from node: NodeID, _ outcome: PullOutcome, sequence: UInt64, _ view: PeerView,
        now: Instant
    ) -> [JobAction] {
        work { $0.pulled(task, from: node, outcome, sequence: sequence, &$1, view, now: now) }
    }

    /// The shell laid the outputs out.
    mutating func assembled(_ outputs: Digest, bytes: Int, run: RunID, _ view: PeerView, now: Instant)
        -> [JobAction]
    {
        guard run == header.state.run else { return [] }
        return work { $0.assembled(outputs, bytes: bytes, &$1, view, now: now) }
    }

    /// The shell could not.
    mutating func assemblyFailed(_ reason: String, run: RunID, now: Instant) -> [JobAction] {
        guard run == header.state.run else { return [] }
        return work { $0.assemblyFailed(reason, &$1, now: now) }
    }
}
