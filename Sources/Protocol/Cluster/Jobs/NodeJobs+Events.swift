// This extension handles events from the runtime and changes of job headers. A changed header may make this
// node monitor a new coordinator, step down as coordinator, or stop its tasks.

extension NodeJobs {
    // MARK: Headers

    /// Translates the job table's actions into job actions, and reacts to changed headers.
    ///
    /// - Parameter areReceived: whether the changed headers have come from another node.
    mutating func applyTableActions(_ steps: [JobTable.Action], areReceived: Bool = false, _ now: Instant)
        -> [JobAction]
    {
        var actions: [JobAction] = []
        for step in steps {
            switch step {
            case .changed(let header):
                actions.append(.changed(header))
                actions += headerChanged(header, now)
            case .rumour(let rumour): actions += announce(rumour, isReceived: areReceived, now)
            case .send(let message, let peer): actions.append(.exchange(message, to: peer))
            case .drop(let peer, let reason): actions.append(.drop(peer, reason: reason))
            }
        }
        return actions
    }

    private mutating func headerChanged(_ header: JobHeader, _ now: Instant) -> [JobAction] {
        hasNewsForNeeds = true
        if header.isDeleted { return discardDeletedJob(header, now) }
        let id = header.id
        changedJobIDs.insert(id)
        timedMonitors.insert(id)
        var actions: [JobAction] = []
        if let ours = coordinators[id]?.header {
            let isClientWaiting = coordinators[id]?.diskCount == 0
            if header.term > ours.term, !fault.isInjected.loserStaysCoordinator {
                actions += stepDown(id, before: header, now)
            } else {
                actions += coordinate(id, now) { $0.adopted(header, $1, now: now) }
                removeCoordinatorIfDone(id)
            }
            // No other node will answer the client that submitted the job here.
            if isClientWaiting, coordinators[id]?.header.request != ours.request {
                actions += answer(ours.request, under: id)
            }
        }
        // A successor that lost the plan makes a new one, so work under the old plan is useless.
        if let share = worker.claimedWork[id],
            !header.isLive || share.run != header.state.run
                || header.termState.plan.map({ $0 != share.digest }) ?? false
        {
            actions += applyWorkerActions(worker.end(id), now)
        }
        if header.isLive, coordinators[id] == nil {
            let isNew = records[id, default: JobRecord()].coordinatorChanged(header.term, now: now)
            if takeoverMonitors[id] == nil {
                takeoverMonitors[id] = TakeOver(
                    term: header.term, hasRestarted: header.term.node == me, now: now)
            } else if isNew {
                takeoverMonitors[id]?.heard(header.term, now: now)
            }
            if isNew {
                actions += reportChildren(to: header, now)
                actions += applyWorkerActions(worker.coordinatorChanged(id, now: now), now)
            }
        } else {
            takeoverMonitors[id] = nil
        }
        if !header.isLive { actions += releaseState(of: header) }
        reconcileRelatives(of: header, now)
        // A sheet or partition that has come back may make an earlier result whole again.
        if let parent = header.origin?.parent, !header.isLive, jobsToRepublish.contains(parent) {
            actions += reviewPublishedRun(of: parent, now)
        }
        return actions + reviewLocalReplica(jobTable[id] ?? header, now)
    }

    /// Yields to a higher term. The plan and results move to the local record, to be reported to the winner.
    private mutating func stepDown(_ id: JobID, before winner: JobHeader, _ now: Instant) -> [JobAction] {
        guard let coordinator = coordinators.removeValue(forKey: id) else { return [] }
        guard coordinator.header.request == winner.request else {
            // Otherwise the losing request would be restored from disk at the next start.
            records[id]?.stored = nil
            return keep(winner, from: winner.term.node, now: now)
        }
        var record = records[id] ?? JobRecord()
        record.plan = coordinator.plan ?? record.plan
        record.done = coordinator.done ?? record.done
        let header = coordinator.header
        if coordinator.isStored, header.termState.plan == nil || record.plan?.digest == header.termState.plan
        {
            record.stored = JobRecord.Stored(term: header.term, revision: header.termState.revision)
        }
        records[id] = record
        return []
    }

    /// Releases the state of an ended job, except what a resume could use.
    private mutating func releaseState(of header: JobHeader) -> [JobAction] {
        guard var record = records[header.id] else { return [] }
        var actions = record.pinned.map { pin(header.id, $0, false) } ?? []
        // Until the outputs have a replica, a node failure may require assembling them again.
        let nodes = view.peers.count { view.isAlive($0.id) && !$0.isRenderOnlyGuest }
        let isSafe =
            header.outputReplicas.count >= ReplicaSet.wanted
            || nodes < ReplicaSet.wanted
        if case .complete = header.state.outcome, isSafe || hasObjectStore {
            record.plan = nil
            record.done = nil
            record.holdings = nil
        }
        record.pinned = nil
        // Otherwise the job would be restored from disk as running at the next start.
        let newest = JobRecord.Stored(term: header.term, revision: header.termState.revision)
        if coordinators[header.id] == nil, let known = record.storing ?? record.stored,
            newest.isNewer(than: known)
        {
            record.storing = newest
            actions.append(.persist(header, contentFrom: nil))
        }
        records[header.id] = record
        return actions
    }

    // MARK: Changes of coordinator

    /// Watches the coordinator of a live job.
    mutating func watch(_ id: JobID, _ now: Instant) -> [JobAction] {
        guard let header = jobTable[id], coordinators[id] == nil else { return [] }
        let timeout = silence(for: header)
        let steps = takeoverMonitors[id]?.advance(header, view, silence: timeout, now: now) ?? []
        return steps.flatMap { follow($0, header, now) }
    }

    /// Returns how long the coordinator of a job may be silent.
    func silence(for job: JobHeader) -> Span { backoff.silence + view.recordSlack(of: job) }

    mutating func follow(_ step: TakeOver.Action, _ header: JobHeader, _ now: Instant) -> [JobAction] {
        switch step {
        case .probe(let relay): [.send(message(header, .peer(.probe(origin: me))), to: relay)]
        case .takeOver: replaceCoordinator(header, now)
        }
    }

    /// Replaces a coordinator that is silent.
    private mutating func replaceCoordinator(_ header: JobHeader, _ now: Instant) -> [JobAction] {
        if header.term.node != me {
            backoff.takes(from: header.term.node, start: header.term.start, now: now)
        }
        var header = header
        // A successor resumes a planned job at once, and may die before its new phase is known here.
        let hasResumed = header.termState.phase == .accepted && header.termState.plan != nil
        if !view.hasStopped(header.term.node) {
            header.termState.deaths.add(in: hasResumed ? .running : header.termState.phase)
        }
        return takeOver(header, now)
    }

    /// Begins a new term of the job here.
    mutating func takeOver(_ header: JobHeader, contentFrom peer: NodeID? = nil, _ now: Instant)
        -> [JobAction]
    {
        guard !fault.isInjected.nobodyTakesOver else { return [] }
        invariant(!header.isDeleted, "node \(me) takes over the deleted job \(header.id)")
        if fault.isInjected.doneForgottenAtTakeOver { records[header.id]?.done = nil }
        let record = records[header.id]
        var new = Coordinator(
            takingOver: header, plan: record?.plan, done: record?.done, me: me, start: start,
            hasObjectStore: hasObjectStore, now: now)
        new.fault = fault
        let actions = new.begin(contentFrom: peer)
        coordinators[header.id] = new
        takeoverMonitors[header.id] = nil
        return actions + reportChildren(to: new.header, now) + useEarly(header.id, now)
    }

    /// Injects the test fault `termUsedBeforeDisk`. It does nothing unless that fault is switched on.
    mutating func useEarly(_ id: JobID, _ now: Instant) -> [JobAction] {
        guard fault.isInjected.termUsedBeforeDisk, let term = coordinators[id]?.header.term else { return [] }
        return coordinate(id, now) { $0.persisted(term: term, plan: nil, log: nil, $1, now: now) }
    }

    // MARK: Events of the runtime

    /// A header is on disk, with its request and its plan, if it names one.
    public mutating func persisted(
        _ header: JobHeader, plan: JobPlan?, now: Instant
    ) -> [JobAction] {
        let id = header.id
        let steps = plan.map { adoptPlan($0, id, now) } ?? []
        if coordinators[id]?.header.term == header.term {
            let log = records[id]?.done
            let actions =
                steps
                + coordinate(id, now) { $0.persisted(term: header.term, plan: plan, log: log, $1, now: now) }
            reportLocalBlobs(id, now)
            return actions
        }
        // This node may have lost its term meanwhile. The stored header does not count as a record replica if
        // the plan is missing, or if the id now belongs to another request.
        guard header.request == jobTable[id]?.request,
            header.termState.plan == nil || plan?.digest == header.termState.plan
        else { return steps }
        let stored = JobRecord.Stored(term: header.term, revision: header.termState.revision)
        var record = records[id] ?? JobRecord()
        if record.storing.map({ !$0.isNewer(than: stored) }) ?? false { record.storing = nil }
        if record.stored.map({ stored.isNewer(than: $0) }) ?? true { record.stored = stored }
        records[id] = record
        guard let known = jobTable[id], known.term.node != me else { return steps }
        return steps + [.send(message(known, .report(replicaReport(id))), to: known.term.node)]
    }

    /// Handles a failure to write a header, because the disk is full or broken.
    public mutating func persistFailed(_ header: JobHeader, reason: String, now: Instant) -> [JobAction] {
        if coordinators[header.id]?.header.term == header.term {
            coordinators[header.id]?.record.persistFailed(now: now)
            return []
        }
        guard let known = jobTable[header.id], known.term.node != me else {
            records[header.id]?.storing = nil
            return []
        }
        // A coordinator that took over as a plain worker lacks the request, so the next source is tried.
        if records[header.id]?.storing != nil, let source = records[header.id]?.sources.first {
            records[header.id]?.sources.removeFirst()
            return [.persist(known, contentFrom: source)]
        }
        records[header.id]?.storing = nil
        return [.send(message(known, .report(.notKept(reason: reason))), to: known.term.node)]
    }

    /// The plan of a run is ready and on disk. A node that has stepped down meanwhile ignores it.
    public mutating func planned(
        _ id: JobID, run: RunID, _ plan: JobPlan, now: Instant
    ) -> [JobAction] {
        guard coordinators[id]?.awaits(plan, of: run) == true else { return [] }
        records[id, default: JobRecord()].adopt(plan)
        let known = records[id]?.done
        let steps = applyWorkerActions(worker.planKnown(plan, now: now), now)
        return steps
            + coordinate(id, now) { $0.planned(plan, known: known, run: run, $1, now: now) }
    }

    /// Planning will be retried, and the header shows the reason meanwhile.
    public mutating func planWaits(_ id: JobID, run: RunID, reason: JobReason, now: Instant) -> [JobAction] {
        coordinate(id, now) { $0.planWaits(reason, run: run, $1, now: now) }
    }

    /// Planning failed with this error message.
    public mutating func planFailed(_ id: JobID, run: RunID, reason: String, now: Instant) -> [JobAction] {
        coordinate(id, now) { coordinator, _ in coordinator.planFailed(reason, run: run) }
    }

    /// Handles the arrival of a plan. `blobs` are its results that the store already has, from any job.
    public mutating func planKnown(
        _ id: JobID, _ plan: JobPlan, blobs: [TaskResult] = [], now: Instant
    ) -> [JobAction] {
        let actions = adoptPlan(plan, id, now)
        guard jobTable[id]?.termState.plan == plan.digest else { return actions }
        for blob in blobs where plan.all.contains(blob.task) { recordBlob(blob, id, plan.digest) }
        if !blobs.isEmpty { reportBlobs(of: id, now) }
        let known = records[id]?.done
        return actions
            + coordinate(id, now) { coordinator, _ in
                coordinator.planKnown(plan, known: known, now: now)
            }
    }

    /// Records a task's progress, which is any increasing number.
    public mutating func progressed(_ id: JobID, _ task: TaskID, to progress: UInt32, now: Instant) {
        worker.progressed(task, of: id, to: progress, now: now)
    }

    /// Handles a finished task, whose blob is on the local disk.
    public mutating func finished(_ id: JobID, plan: Digest, _ result: TaskResult, now: Instant)
        -> [JobAction]
    {
        guard let header = jobTable[id], result.task.index >= 0 else { return [] }
        var actions: [JobAction] = []
        let isCurrent = worker.claimedWork[id]?.digest == plan
        // A grant may arrive before the header that names its plan.
        if header.termState.plan == plan || isCurrent {
            recordBlob(result, id, plan)
            if header.isLive { actions += pin(id, plan, true) }
        }
        let (took, steps) = isCurrent ? worker.finished(result, of: id, now: now) : (nil, [])
        let body = JobMessage.Body.report(
            .finished(
                plan: plan, result, took: took, start: start,
                holdSequence: records[id]?.holdings?.sequence ?? 0))
        if header.isLive {
            actions += deliverLocally([.send(message(header, body), to: header.term.node)], now)
        }
        return actions + applyWorkerActions(steps, now)
    }

    /// Handles a task that failed on this node.
    public mutating func failed(
        _ id: JobID, plan: Digest, _ task: TaskID, _ kind: FailureKind, now: Instant
    ) -> [JobAction] {
        guard let header = jobTable[id], worker.claimedWork[id]?.digest == plan else { return [] }
        let report = message(header, .report(.failed(plan: plan, task, kind)))
        let steps = worker.failed(task, of: id, now: now)
        return deliverLocally([.send(report, to: header.term.node)], now) + applyWorkerActions(steps, now)
    }

    /// A result did not fit on the disk, which is not a failed attempt. The caller must also update the view,
    /// so that no more tasks are claimed.
    public mutating func foundNoRoom(_ id: JobID, _ task: TaskID, now: Instant) -> [JobAction] {
        applyWorkerActions(worker.failed(task, of: id, now: now), now)
    }

    /// An attempt to copy a blob from `peer` ended.
    public mutating func pulled(
        _ id: JobID, plan: Digest, _ result: TaskResult, from peer: NodeID, _ outcome: PullOutcome,
        now: Instant
    ) -> [JobAction] {
        guard let header = jobTable[id], header.termState.plan == plan else { return [] }
        if outcome == .held {
            recordBlob(result, id, plan)
            if coordinators[id] == nil {
                let body = JobMessage.Body.report(
                    .finished(
                        plan: plan, result, took: nil, start: start,
                        holdSequence: records[id]?.holdings?.sequence ?? 0))
                let pinned = header.isLive ? pin(id, plan, true) : []
                return pinned + [.send(message(header, body), to: header.term.node)]
            }
        }
        let sequence = records[id]?.holdings?.sequence ?? 0
        return coordinate(id, now) {
            $0.pulled(result.task, from: peer, outcome, sequence: sequence, $1, now: now)
        }
    }

    /// A blob of ours turned out to be gone or damaged.
    public mutating func lostBlob(_ id: JobID, plan: Digest, _ task: TaskID, now: Instant) {
        worker.lostBlob(task, of: id, plan: plan)
        if records[id]?.holdings?.plan == plan { records[id]?.holdings?.remove(task) }
        reportBlobs(of: id, now)
    }

    /// All blobs of this node are gone.
    mutating func cacheLost(now: Instant) {
        for id in records.keys.sorted() {
            guard let holdings = records[id]?.holdings else { continue }
            for task in holdings.held.tasks { lostBlob(id, plan: holdings.plan, task, now: now) }
        }
    }

    /// The outputs of a run are on our disk.
    public mutating func assembled(_ id: JobID, run: RunID, outputs: Digest, bytes: Int = 0, now: Instant)
        -> [JobAction]
    {
        records[id, default: JobRecord()].addOutputs(outputs)
        reconcile(id, now)
        return coordinate(id, now) { $0.assembled(outputs, bytes: bytes, run: run, $1, now: now) }
    }

    /// The outputs could not be made.
    public mutating func assemblyFailed(_ id: JobID, run: RunID, reason: String, now: Instant) -> [JobAction]
    {
        coordinate(id, now) { coordinator, _ in
            coordinator.assemblyFailed(reason, run: run, now: now)
        }
    }

    /// Records the wall-clock dates of a job, which only the runtime knows.
    public mutating func dated(_ id: JobID, _ dates: JobDates, now: Instant) -> [JobAction] {
        guard var header = jobTable[id] else { return [] }
        guard coordinators[id] == nil else {
            return coordinate(id, now) { coordinator, _ in
                coordinator.record.change { $0.dates = .merged($0.dates, dates) }
            }
        }
        header.dates = dates
        let actions = applyTableActions(jobTable.update(header, now: now), now)
        guard !actions.isEmpty, let new = jobTable[id], new.outputReplicas.contains(me) else {
            return actions
        }
        return actions + [.persist(new, contentFrom: nil)]
    }

    /// Records whether this node's link is saturated. While it is, no tasks are given away.
    public mutating func saturated(_ isSaturated: Bool) { worker.saturated(isSaturated) }

    // MARK: Helpers

    /// Stores a plan in the record if the header names it, and passes it to claimed tasks that wait for it.
    /// Their grant may have arrived before the header.
    private mutating func adoptPlan(_ plan: JobPlan, _ id: JobID, _ now: Instant) -> [JobAction] {
        // Nobody needs the plan of a complete job, and plans are large.
        if case .complete? = jobTable[id]?.state.outcome { return [] }
        let named = jobTable[id]?.termState.plan ?? coordinators[id]?.header.termState.plan
        if named == plan.digest || coordinators[id]?.header.termState.plan == plan.digest {
            records[id, default: JobRecord()].adopt(plan)
        }
        return applyWorkerActions(worker.planKnown(plan, now: now), now)
    }

    private mutating func recordBlob(_ result: TaskResult, _ id: JobID, _ plan: Digest) {
        records[id, default: JobRecord()].hold(result, plan: plan)
    }

    /// Schedules a report of this node's blobs to itself as the new coordinator.
    private mutating func reportLocalBlobs(_ id: JobID, _ now: Instant) {
        guard let header = jobTable[id], coordinators[id] != nil else { return }
        records[id, default: JobRecord()].coordinatorChanged(header.term, now: now)
    }

    /// Removes a coordinator that has nothing left to do. The job's header is kept.
    private mutating func removeCoordinatorIfDone(_ id: JobID) {
        if coordinators[id]?.isOver == true { coordinators[id] = nil }
    }
}
