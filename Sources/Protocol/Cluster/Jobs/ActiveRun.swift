// The work of one run at its coordinator, from the plan to the manifest: tasks are handed out (`Scheduler`),
// results come in, and the outputs are made of them (`Work+Outputs.swift`).

/// A run whose plan is known.
struct Work: Sendable {
    static let gatherFor = Span.seconds(3)
    static let reviewEvery = Span.seconds(1)

    enum Stage: Equatable, Sendable {
        /// The plan goes to the keepers before its first task starts. → sheets, granting
        case sharing
        /// After a take-over: logs unite and claims are reported anew, until then nothing is granted. →
        /// sheets, granting
        case gathering(until: Instant)
        /// The plan's sheets are made, each by a job of its own, or its finished partitions are looked up. →
        /// granting, over
        case sheets
        /// Tasks are granted, results come in, outputs are made. → over, or sheets if one is lost
        case granting
        /// The manifest says how it ended.
        case over
    }

    var stage: Stage
    var results: PlanResults
    var scheduler: Scheduler
    var publication = Publication()
    /// What the outputs that are being written are made of.
    var assembly: Assembly?
    var dealer = SheetDealer()
    /// How the sheets stand, once all have ended.
    var sheets: SheetDealer.Verdict?
    /// Is nil if this node assembles all files.
    var partitions: PartitionDealer?
    /// When the sheets or partitions are next looked up in the book; nil without any.
    var nextReview: Instant?
    /// Another coordinator, or an earlier run, had the job before: nodes may be at work.
    private let isInherited: Bool

    /// A run with these results so far.
    init(_ stage: Stage, _ results: PlanResults, _ inherited: InheritedState, _ record: KeptRecord) {
        (self.stage, self.results, isInherited) = (stage, results, inherited.isInherited)
        scheduler = Scheduler(of: results.plan, inherited.speeds, fault: record.fault)
        self.results.staysInPlace = false
    }

    var plan: JobPlan { results.plan }

    /// Whether no task is left to compute.
    var isRendered: Bool { scheduler.claims.open.isEmpty && scheduler.failures.waiting.isEmpty }

    /// When `advance` has something to do.
    var nextDeadline: Instant? {
        switch stage {
        case .sharing: scheduler.claims.nextDeadline
        case .gathering(let until): min(until, scheduler.claims.nextDeadline ?? until)
        case .sheets: nextReview
        case .granting:
            [scheduler.nextDeadline, publication.nextDeadline, nextReview].compactMap { $0 }.min()
        case .over: nil
        }
    }

    /// Our own stall extends every deadline.
    mutating func stalled(_ length: Span) {
        scheduler.stalled(length)
        results.stalled(length)
        publication.stalled(length)
        partitions?.stalled(length)
        if case .gathering(let until) = stage { stage = .gathering(until: until + length) }
    }

    // MARK: Time

    /// Moves on with time, or after the view changed.
    mutating func advance(_ record: inout KeptRecord, _ view: PeerView, now: Instant) -> [JobAction] {
        scheduler.claims.advance(now: now)
        switch stage {
        case .sharing: return startWhenShared(&record, view, now: now)
        case .gathering(let until):
            // Every live node told what it holds and owns: no reason to wait longer.
            let isOver = until <= now || results.hasHeard(record.able(view))
            return isOver ? begin(&record, view, now: now) : []
        case .granting: return advanceGrants(&record, view, now: now)
        case .sheets, .over: return []
        }
    }

    /// The plan is on every keeper's disk: the first task may start.
    mutating func startWhenShared(_ record: inout KeptRecord, _ view: PeerView, now: Instant) -> [JobAction] {
        guard view.own.takesRoles, record.keepers.copies > 0 || isInherited,
            record.keepers.allHave(
                plan: plan.digest, view, needing: record.header.reign.fingerprint, now: now)
        else { return [] }
        return begin(&record, view, now: now)
    }

    private mutating func begin(_ record: inout KeptRecord, _ view: PeerView, now: Instant) -> [JobAction] {
        guard !plan.sheets.isEmpty || !plan.partitions.isEmpty else { return start(&record, view, now: now) }
        (stage, nextReview) = (.sheets, now)
        return []
    }

    /// Opens what is undone. A fresh run is offered at once; after a take-over nodes keep what they have.
    mutating func start(_ record: inout KeptRecord, _ view: PeerView, now: Instant) -> [JobAction] {
        let isFresh = !isInherited && !scheduler.hasBegun
        stage = .granting
        scheduler.begin(done: results.done.done, fault: record.fault)
        if !record.fault.is.lostBlobsIgnored { scheduler.claims.reopen(results.lost) }
        scheduler.claims.close(partitions?.assembledTasks ?? TaskSet())
        var actions = record.enter(.running)
        if isFresh, view.own.hasRoom { actions += scheduler.offer(record, view, now: now) }
        return actions + advanceGrants(&record, view, now: now)
    }

    /// Claims end, inputs are tried again, holders vanish.
    private mutating func advanceGrants(
        _ record: inout KeptRecord, _ view: PeerView, now: Instant
    ) -> [JobAction] {
        var actions = scheduler.advance(record, view, now: now) + followHolders(record, view, now: now)
        actions += advancePublication(&record, view, now: now)
        if stage == .granting { actions += settle(&record) + complete(&record, now: now) }
        return actions
    }

    /// Names the phase, unless the job waits for more than inputs: that `Succession` names, and ends.
    mutating func settle(_ record: inout KeptRecord) -> [JobAction] {
        let named: [JobPhase] = [.running, .waitingForInput, .assembling]
        guard named.contains(record.header.reign.phase), !publication.isAtWork else { return [] }
        if partitions != nil, isRendered { return record.enter(.assembling) }
        let (phase, wait) = (scheduler.lacksInputs ? JobPhase.waitingForInput : .running, scheduler.wait)
        guard phase != record.header.reign.phase || wait != record.header.reign.reason else { return [] }
        return record.change {
            $0.reign.phase = phase
            $0.reign.reason = wait.forHeader
        }
    }

    // MARK: Workers

    /// A worker's heartbeat.
    mutating func heard(
        _ beat: Heartbeat, from node: NodeID, _ record: inout KeptRecord, _ view: PeerView, now: Instant
    ) -> [JobAction] {
        scheduler.begin(done: results.done.done, fault: record.fault)
        scheduler.started(node, start: beat.start, now: now)
        var actions: [JobAction] = []
        for result in beat.unconfirmed {
            actions += accept(
                result, from: node, start: beat.start, sequence: nil, &record, view, now: now)
        }
        guard stage != .over, let answer = scheduler.heard(beat, from: node, now: now) else { return actions }
        let reply = results.reply(to: beat, of: node, over: answer.over, elsewhere: answer.elsewhere)
        actions.append(record.send(.order(.reply(reply)), to: node))
        return actions + complete(&record, now: now)
    }

    /// An idle node asks.
    mutating func asked(
        _ ask: AskForWork, by thief: NodeID, _ record: KeptRecord, _ view: PeerView, now: Instant
    ) -> [JobAction] {
        let peer = view[thief]
        guard stage == .granting, let peer, peer.start == ask.start || thief == record.me, peer.hasRoom,
            peer.fingerprint == record.header.reign.fingerprint, view.own.hasRoom || thief == record.me
        else { return [record.send(.talk(.nothing(request: ask.request, byVictim: false)), to: thief)] }
        return scheduler.asked(ask, by: thief, record, view, now: now)
    }

    /// A worker finished a task; `took` is nil when it has but a copy of the blob.
    mutating func finished(
        _ result: TaskResult, took: Span?, from node: NodeID, start: UInt64, sequence: UInt64,
        _ record: inout KeptRecord, _ view: PeerView, now: Instant
    ) -> [JobAction] {
        let isNew = results.done[result.task] == nil
        let actions = accept(result, from: node, start: start, sequence: sequence, &record, view, now: now)
        if stage != .over, let took, plan.all.contains(result.task) {
            results.made(result.task, by: node, took: took)
            scheduler.finished(result.task, on: node, took: took, isNew: isNew)
        }
        return actions + complete(&record, now: now)
    }

    /// A task failed on `node`.
    mutating func failed(
        _ task: TaskID, _ kind: FailureKind, from node: NodeID, _ record: inout KeptRecord, _ view: PeerView,
        now: Instant
    ) -> [JobAction] {
        guard stage == .granting else { return [] }
        guard plan.all.contains(task) else {
            return [.drop(node, reason: "task \(task) of \(plan.count) failed")]
        }
        guard scheduler.failed(task, kind, on: node, record, view, now: now) else { return [] }
        return settle(&record) + complete(&record, now: now)
    }

    // MARK: Results

    /// One result, from a worker. `sequence` numbers the change of the sender's blobs.
    private mutating func accept(
        _ result: TaskResult, from node: NodeID, start: UInt64, sequence: UInt64?,
        _ record: inout KeptRecord, _ view: PeerView, now: Instant
    ) -> [JobAction] {
        let (task, outcome) = (result.task, results.add(result))
        switch outcome {
        case .outside: return [.drop(node, reason: "a result of task \(task) of \(plan.count)")]
        case .conflict where !results.holders.held.contains(task):
            let reason =
                "the input of task \(task) changed: its lost result was computed again on \(node), "
                + "and differs; restore the scenes, or submit the job again"
            return fail(JobReason(reason, code: .inputChanged, nodes: [node]), &record)
        case .conflict(let kept):
            let reason = "\(task) gave two digests, \(kept) and \(result.digest), the second on \(node)"
            return [.conflict(record.header.id, task, kept, result.digest)]
                + fail(JobReason(reason, code: .conflict, nodes: [node]), &record)
        case .new, .known: break
        }
        if view.isSameStart(node, start) {
            results.hold(task, at: node, start: start, sequence: sequence)
        }
        // A fact without a blob leaves the task undone: it is computed again, and its digest has to match.
        if results.holders.held.contains(task) { scheduler.claims.close(TaskSet([task])) }
        scheduler.failures.succeeded(task)
        var actions: [JobAction] = []
        if outcome == .new {
            actions.append(.persistResults(record.header.id, plan: plan.digest, [result]))
            actions += record.keepers.confirmed.filter { $0.plan == plan.digest && $0.id != node }
                .map { record.send(.talk(.results(plan: plan.digest, [result])), to: $0.id) }
        }
        return stage == .granting ? actions + results.copy(task, record, view, now: now) : actions
    }

    /// Facts from a log: a keeper's, or that of a coordinator who lost the term. They say nothing about
    /// holders.
    mutating func united(
        _ told: [TaskResult], from node: NodeID, _ record: inout KeptRecord, _ view: PeerView, now: Instant
    ) -> [JobAction] {
        guard told.allSatisfy({ plan.all.contains($0.task) }) else {
            return [.drop(node, reason: "results of tasks beyond \(plan.count)")]
        }
        let (new, conflicts) = results.unite(told)
        if let first = conflicts.first, let kept = results.done[first.task] {
            let reason = "\(first.task) gave two digests, \(kept) and \(first.digest), in the log of \(node)"
            return [.conflict(record.header.id, first.task, kept, first.digest)]
                + fail(JobReason(reason, code: .conflict, nodes: [node]), &record)
        }
        guard !new.isEmpty else { return [] }
        let tasks = TaskSet(new.map(\.task))
        for task in tasks.tasks { scheduler.failures.succeeded(task) }
        scheduler.claims.close(tasks.intersection(results.holders.held))
        return [.persistResults(record.header.id, plan: plan.digest, new)]
            + followHolders(record, view, now: now) + complete(&record, now: now)
    }

    /// A node tells all that it holds.
    mutating func holdings(
        _ held: TaskSet, from node: NodeID, start: UInt64, sequence: UInt64, _ record: inout KeptRecord,
        _ view: PeerView, now: Instant
    ) -> [JobAction] {
        results.report(of: node, start: start, sequence: sequence, held: held)
        var actions = [record.send(.order(.holdingsSeen(sequence: sequence)), to: node)]
        if !held.subtracting(results.done.done).isEmpty {
            actions.append(record.send(results.question(about: held, checksum: nil), to: node))
        }
        scheduler.claims.close(held.intersection(results.done.done))
        return actions + followHolders(record, view, now: now) + complete(&record, now: now)
    }

    /// An attempt to copy a blob to us ended. `sequence` numbers our own blobs.
    mutating func pulled(
        _ task: TaskID, from node: NodeID, _ outcome: PullOutcome, sequence: UInt64,
        _ record: inout KeptRecord, _ view: PeerView, now: Instant
    ) -> [JobAction] {
        results.pulled(task)
        guard stage == .granting, plan.all.contains(task) else { return [] }
        var actions: [JobAction] = []
        switch outcome {
        case .held,
            .mismatch where record.fault.is.mismatchAccepted:
            // The common case, and the one that must not look at the whole table.
            results.hold(task, at: record.me, start: record.start, sequence: sequence)
            return results.pullNext(record, now: now) + complete(&record, now: now)
        case .unreachable: results.drop(task, at: node)
        case .mismatch:
            results.drop(task, at: node)
            scheduler.failures.avoid(task, on: node)
            actions.append(record.send(.order(.damaged(plan: plan.digest, task)), to: node))
        }
        return actions + followHolders(record, view, now: now) + complete(&record, now: now)
    }

    /// Drops holders that are gone, recomputes what nobody holds, and copies what is needed here.
    mutating func followHolders(_ record: KeptRecord, _ view: PeerView, now: Instant) -> [JobAction] {
        guard stage == .granting else { return [] }
        results.forgetTheGone(view)
        let orphans = results.lost.subtracting(scheduler.claims.open)
            .subtracting(scheduler.failures.poison).subtracting(scheduler.failures.waiting).subtracting(
                partitions?.assembledTasks ?? TaskSet())
        if !orphans.isEmpty, !record.fault.is.lostBlobsIgnored {
            publication.interrupt()
            scheduler.claims.reopen(orphans)
        }
        return results.copy(record, view, now: now)
    }

}
