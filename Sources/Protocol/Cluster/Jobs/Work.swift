// The work of one run at its coordinator, from the plan to the manifest: tasks are handed out (`Scheduler`),
// results come in, and when every blob is here, the outputs are made (`Publication`).

/// A run whose plan is known.
struct Work: Sendable {
    static let gatherFor = Span.seconds(3)

    enum Stage: Equatable, Sendable {
        /// The plan goes to the keepers before its first task starts. → sheets, granting
        case sharing
        /// After a take-over: logs unite and claims are reported anew, until then nothing is granted. →
        /// sheets, granting
        case gathering(until: Instant)
        /// The plan's sheets are made, each by a job of its own. → granting, over
        case sheets
        /// Tasks are granted, results come in, outputs are made. → over
        case granting
        /// The manifest says how it ended.
        case over
    }

    private(set) var stage: Stage
    private(set) var results: PlanResults
    private(set) var scheduler: Scheduler
    private(set) var publication = Publication()
    /// The holes of the outputs that are being made.
    private var missing = TaskSet()
    /// Hands out the sheets, until all have ended.
    private(set) var dealer: SheetDealer?
    /// What is wrong with the sheets, in a sentence.
    private var sheetNote: JobReason?
    /// Another coordinator, or an earlier run, had the job before: nodes may be at work.
    private let isInherited: Bool

    /// A run with these results so far.
    init(_ stage: Stage, _ results: PlanResults, _ inherited: InheritedState, _ record: KeptRecord) {
        (self.stage, self.results, isInherited) = (stage, results, inherited.isInherited)
        scheduler = Scheduler(of: results.plan, inherited.speeds, fault: record.fault)
    }

    var plan: JobPlan { results.plan }

    /// When `advance` has something to do.
    var nextDeadline: Instant? {
        switch stage {
        case .sharing: scheduler.claims.nextDeadline
        case .gathering(let until): min(until, scheduler.claims.nextDeadline ?? until)
        case .sheets: dealer?.nextLook
        case .granting: [scheduler.nextDeadline, publication.nextDeadline].compactMap { $0 }.min()
        case .over: nil
        }
    }

    /// Our own stall extends every deadline.
    mutating func stalled(_ length: Span) {
        scheduler.stalled(length)
        results.stalled(length)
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
        guard !plan.sheets.isEmpty else { return start(&record, view, now: now) }
        (stage, dealer) = (.sheets, SheetDealer(now: now))
        return []
    }

    /// Hands out sheets, and says how far they are. A sheet with holes makes the whole partial.
    mutating func dealSheets(
        _ book: JobTable, _ record: inout KeptRecord, _ view: PeerView, replaced: inout [JobID], now: Instant
    ) -> [JobAction] {
        dealer?.nextLook = now + SheetDealer.lookEvery
        let sheets = plan.sheets
        // Without room or engine `Succession` has the word.
        guard view.own.takesRoles, view.own.fingerprint == record.header.reign.fingerprint,
            let verdict = dealer?.look(at: sheets, of: record.header, book, view, now: now)
        else { return [] }
        let (tally, note) = (verdict.tally, record.fault.is.sheetGapsIgnored ? nil : verdict.note)
        let isOver = tally.ended == tally.count
        let actions = record.change {
            ($0.reign.phase, $0.reign.sheets) = (.running, tally)
            // Older nodes read the numbers from this sentence.
            $0.reign.reason =
                isOver
                ? .none
                : JobReason(
                    "\(tally.ended) of \(tally.count) sheets are complete", code: .makingSheets,
                    tally: JobReason.Tally(tally.ended, of: tally.count))
        }
        if let note, !plan.allowsHoles || isOver && !verdict.hasOutputs {
            return actions + fail(note, &record)
        }
        guard isOver else {
            return actions
                + verdict.orders.map {
                    record.send(.order(.takeSheet($0.id, $0.sheet, plan: plan.digest)), to: $0.node)
                }
        }
        (dealer, sheetNote, replaced) = (nil, note, verdict.replaced)
        return actions + start(&record, view, now: now)
    }

    /// Opens what is undone. A fresh run is offered at once; after a take-over nodes keep what they have.
    private mutating func start(_ record: inout KeptRecord, _ view: PeerView, now: Instant) -> [JobAction] {
        let isFresh = !isInherited && !scheduler.hasBegun
        stage = .granting
        scheduler.begin(done: results.done.done, fault: record.fault)
        if !record.fault.is.lostBlobsIgnored { scheduler.claims.reopen(results.lost) }
        var actions = record.enter(.running)
        if isFresh, view.own.hasRoom { actions += scheduler.offer(record, view, now: now) }
        return actions + advanceGrants(&record, view, now: now)
    }

    /// Claims end, inputs are tried again, holders vanish.
    private mutating func advanceGrants(
        _ record: inout KeptRecord, _ view: PeerView, now: Instant
    ) -> [JobAction] {
        var actions = scheduler.advance(record, view, now: now) + followHolders(record, view, now: now)
        let steps = publication.advance(areSafe: results.outlive(record, view), now: now)
        actions += publish(steps, &record)
        if stage == .granting { actions += settle(&record) + complete(&record, now: now) }
        return actions
    }

    /// Names the phase, unless the job waits for more than inputs: that `Succession` names, and ends.
    private mutating func settle(_ record: inout KeptRecord) -> [JobAction] {
        let named: [JobPhase] = [.running, .waitingForInput, .assembling]
        guard named.contains(record.header.reign.phase), !publication.isAtWork else { return [] }
        return record.enter(scheduler.lacksInputs ? .waitingForInput : .running)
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

    /// Drops holders that are gone, recomputes what nobody holds, and copies what is not durable.
    private mutating func followHolders(_ record: KeptRecord, _ view: PeerView, now: Instant) -> [JobAction] {
        guard stage == .granting else { return [] }
        results.forgetTheGone(view)
        let orphans = results.lost.subtracting(scheduler.claims.open)
            .subtracting(scheduler.failures.poison).subtracting(scheduler.failures.waiting)
        if !orphans.isEmpty, !record.fault.is.lostBlobsIgnored {
            publication.interrupt()
            scheduler.claims.reopen(orphans)
        }
        return results.copy(record, view, now: now)
    }

    // MARK: Outputs and end

    /// Everything that the run can have is here: lay it out. Where no holes are allowed, the first ends the
    /// run.
    private mutating func complete(_ record: inout KeptRecord, now: Instant) -> [JobAction] {
        guard stage == .granting, publication.state == .idle else { return [] }
        let poison = scheduler.failures.poison
        guard plan.allowsHoles || poison.isEmpty else { return fail(poisonNote, &record) }
        guard scheduler.claims.open.isEmpty, scheduler.failures.waiting.isEmpty else { return [] }
        let here = results.here(record.me)
        let holes = record.fault.is.assembledWithHoles ? 1 : 0
        guard plan.all.subtracting(here).subtracting(poison).count <= holes else { return [] }
        guard !here.isEmpty else { return fail(poisonNote, &record) }
        return record.enter(.assembling)
            + publish(publication.begin(), &record)
    }

    /// What `Publication` decided.
    private mutating func publish(
        _ steps: [Publication.Action], _ record: inout KeptRecord
    ) -> [JobAction] {
        var actions: [JobAction] = []
        for step in steps {
            switch step {
            case .assemble:
                missing = plan.all.subtracting(results.here(record.me))
                let header = record.header
                actions.append(
                    .assemble(
                        header.id, header.state.run, plan: plan.digest, missing: missing,
                        makers: results.makers))
            case .publish(let outputs):
                guard stage == .granting else { continue }
                let isWhole = missing.isEmpty && sheetNote == nil
                let manifest: Manifest =
                    isWhole
                    ? .complete(outputs: outputs)
                    : .partial(done: plan.count - missing.count, outputs: outputs)
                stage = .over
                actions += record.end(
                    manifest, note: isWhole ? .none : sheetNote ?? poisonNote, holders: [record.me])
            case .giveUp(let reason): actions += fail(JobReason(reason), &record)
            }
        }
        return actions
    }

    /// The shell laid the outputs out.
    mutating func assembled(
        _ outputs: Digest, _ record: inout KeptRecord, _ view: PeerView, now: Instant
    ) -> [JobAction] {
        guard stage == .granting else { return [] }
        let areSafe = results.outlive(record, view)
        return publish(publication.assembled(outputs, areSafe: areSafe, now: now), &record)
    }

    /// The shell could not.
    mutating func assemblyFailed(_ reason: String, _ record: inout KeptRecord, now: Instant) -> [JobAction] {
        guard stage == .granting else { return [] }
        return publish(publication.failed(reason: reason, now: now), &record)
    }

    private var poisonNote: JobReason { scheduler.failures.note(ofTasks: plan.count) }

    /// Ends the run without outputs, loudly.
    private mutating func fail(_ reason: JobReason, _ record: inout KeptRecord) -> [JobAction] {
        guard stage != .over else { return [] }
        stage = .over
        return record.end(.partial(done: results.done.done.count, outputs: nil), note: reason)
    }
}
