// This extension finishes a run at its coordinator. It tracks sheets (sub-jobs) and partitions (groups of
// files assembled elsewhere), assembles the job's own outputs, and ends the run once every file has a replica
// (Jobs.md, Outputs). Assembly belongs to the stage `.granting`, in which tasks are also granted to nodes.

extension ActiveRun {
    // MARK: Sheets and partitions

    /// Compares the job's sheets or partitions with the job table, and hands out the next ones. A job that
    /// has any ends only here, so it never ends with outdated knowledge of their replica nodes.
    ///
    /// - Parameter replaced: gets the sheets and partitions of earlier runs that are to be deleted.
    mutating func review(
        _ jobTable: JobTable, _ record: inout ReplicatedRecord, _ view: PeerView, replaced: inout [JobID],
        now: Instant
    ) -> [JobAction] {
        defer {
            nextReview =
                stage == .granting && plan.sheets.isEmpty && partitions == nil ? nil : now + Self.reviewEvery
        }
        // Without disk space or the right engine, `Succession` hands the job over instead.
        guard view.localPeer.canCoordinateAndStore,
            view.localPeer.fingerprint == record.header.termState.fingerprint
        else { return [] }
        var actions =
            plan.sheets.isEmpty
            ? reviewPartitions(jobTable, &record, view, now: now)
            : reviewSheets(jobTable, &record, view, now: now)
        guard stage == .granting else { return actions }
        // Sheets with files stay until this run has files too, since an earlier result may have to be
        // published again.
        replaced = sheets?.replaced.filter { jobTable[$0]?.state.outcome.outputs == nil } ?? []
        // The run may end once its partitions or sheets have their replicas, or have none left to copy.
        let areChildrenReplicated =
            partitions?.isReplicated(view)
            ?? (sheets?.finished ?? []).allSatisfy {
                !$0.outputReplicas.contains(where: view.hasSoundReplicas)
                    || view.isReplicated(on: $0.outputReplicas, bytes: plan.sheetNeed.diskBytes / 2)
            }
        actions += complete(&record, now: now)
        actions += perform(
            publication.advance(record, view, now: now), &record,
            mayEnd: areChildrenReplicated || record.hasObjectStore)
        if stage == .over, record.header.state.outcome.outputs != nil, let sheets {
            replaced = sheets.replaced.filter {
                record.header.isComplete || jobTable[$0]?.isComplete == false
            }
        }
        if record.header.isComplete, let used = partitions?.finished?.map(\.id) {
            let run = record.header.state.run
            replaced = jobTable.partitions(of: record.header.id).filter {
                $0.origin?.run ?? run < run && !used.contains($0.id)
            }.map(\.id)
        }
        return actions
    }

    /// Assigns sheets and records their progress. A sheet with missing tasks makes the whole job partial.
    private mutating func reviewSheets(
        _ jobTable: JobTable, _ record: inout ReplicatedRecord, _ view: PeerView, now: Instant
    ) -> [JobAction] {
        var progress = sheetAssigner.review(sheetsOf: plan, of: record.header, jobTable, view, now: now)
        if record.fault.isInjected.sheetGapsIgnored { progress.faulty = [] }
        let (tally, haveAllEnded) = (progress.tally, progress.tally.ended == progress.tally.count)
        sheets = haveAllEnded ? progress : nil
        if assembly?.sheets.map(\.state.outcome) != sheets?.finished.map(\.state.outcome) {
            publication.discard()
        }
        if haveAllEnded, stage == .granting { return [] }
        stage = .sheets
        let actions = record.change {
            ($0.termState.phase, $0.termState.sheets) = (.running, tally)
            // Older releases parse the numbers from this text.
            $0.termState.reason =
                haveAllEnded
                ? .none
                : JobReason(
                    "\(tally.ended) of \(tally.count) sheets are complete", code: .makingSheets,
                    tally: JobReason.Tally(tally.ended, of: tally.count))
        }
        if let note = progress.note, !plan.allowsHoles || haveAllEnded && progress.finished.isEmpty {
            return actions + fail(note, &record)
        }
        if haveAllEnded { return actions + start(&record, view, now: now) }
        return actions
            + progress.orders.map {
                record.send(.order(.takeSheet($0.id, $0.sheet, plan: plan.digest)), to: $0.node)
            }
    }

    /// Closes the tasks of finished partitions, reopens those of lost ones, and hands out the ready ones.
    private mutating func reviewPartitions(
        _ jobTable: JobTable, _ record: inout ReplicatedRecord, _ view: PeerView, now: Instant
    ) -> [JobAction] {
        if stage == .sheets, !record.hasObjectStore {
            partitions = PartitionAssigner(plan, of: record.header, jobTable, view)
            results.staysInPlace = partitions != nil
        }
        let before = partitions?.assembledTasks ?? TaskSet()
        partitions?.update(
            from: jobTable.partitions(of: record.header.id), givenUp: scheduler.failures.poison, view)
        let actions = stage == .sheets ? start(&record, view, now: now) : []
        guard stage == .granting, let assembled = partitions?.assembledTasks else { return actions }
        for task in assembled.subtracting(before).tasks { scheduler.failures.succeeded(task) }
        scheduler.claims.close(assembled)
        scheduler.claims.reopen(before.subtracting(assembled).subtracting(results.available))
        if assembly?.partitions.map(\.id) != partitions?.finished?.map(\.id) { publication.discard() }
        var deaths = record.header.termState.deaths
        let orders =
            partitions?.assignReadyPartitions(
                results, givenUp: scheduler.failures.poison, deaths: &deaths, view, now: now)
            ?? []
        return actions + record.change { $0.termState.deaths = deaths }
            + orders.map { record.send(.order(.assemble($0.order)), to: $0.home) }
    }

    /// Handles the progress or failure of a node that assembles a partition. Results that it could not read
    /// are computed again.
    mutating func partitionReported(
        _ key: Digest, _ failure: PartitionFailure?, by node: NodeID, _ record: inout ReplicatedRecord,
        _ view: PeerView, now: Instant
    ) -> [JobAction] {
        guard stage == .granting, let outcome = partitions?.reported(key, failure, by: node, now: now),
            let failure
        else { return [] }
        switch outcome {
        case .nothing: return []
        case .giveUp:
            return fail(JobReason(failure.reason, code: failure.isFatal ? .crashed : .other), &record)
        case .retry(let order):
            var actions: [JobAction] = []
            for (source, tasks) in order.sources.sorted(by: { $0.key < $1.key }) {
                for task in tasks.intersection(failure.lost.union(failure.unreachable)).tasks {
                    results.drop(task, at: source)
                    if failure.lost.contains(task) {
                        actions.append(record.send(.order(.damaged(plan: plan.digest, task)), to: source))
                    }
                }
            }
            return actions + explainRetry(failure.reason, &record) + reconcileBlobs(record, view, now: now)
        }
    }

    // MARK: The job's own outputs

    /// Returns the nodes that could assemble the job, if this one lacks the memory or the disk space.
    func betterAssemblers(_ view: PeerView) -> [NodeID] {
        guard stage == .granting, !publication.isWritingOrWritten else { return [] }
        // The disk must hold both the task results and the output files.
        let need = AssemblyNeed(
            memory: plan.assemblyMemory, diskBytes: partitions == nil ? 2 * plan.resultBytes(plan.all) : 0)
        var remainingNeed = need
        remainingNeed.diskBytes -= plan.resultBytes(results.here(view.me))
        guard !remainingNeed.isMet(by: view.localPeer) else { return [] }
        let assemblers = view.assemblers(with: plan.fingerprint, need)
        return assemblers.filter {
            $0.id != view.me
                && (need.isMet(by: $0) || need.memory > view.localPeer.memory && need.memory <= $0.memory)
        }.map(\.id)
    }

    /// Begins the assembly once every task has a result or was given up. If the plan allows no missing tasks,
    /// the first task that is given up fails the run.
    mutating func complete(_ record: inout ReplicatedRecord, now: Instant) -> [JobAction] {
        guard stage == .granting, publication.state == .idle else { return [] }
        let poison = scheduler.failures.poison
        guard poison.isEmpty || plan.allowsHoles && poison != plan.all else {
            return fail(failedTasksNote, &record)
        }
        if partitions?.hasWork(available: results.available.union(poison), now: now) == true {
            nextReview = now
        }
        guard isRendered else { return [] }
        if let partitions {
            guard partitions.finished != nil, partitions.missing == poison else {
                return updatePhase(&record)
            }
        } else {
            let absent = plan.all.subtracting(results.here(record.me)).subtracting(poison)
            guard absent.count <= (record.fault.isInjected.assembledWithHoles ? 1 : 0) else { return [] }
        }
        return record.enter(.assembling) + perform(publication.begin(), &record)
    }

    /// Retries the assembly or the replication, and ends a job without sheets or partitions.
    mutating func advancePublication(_ record: inout ReplicatedRecord, _ view: PeerView, now: Instant)
        -> [JobAction]
    {
        perform(
            publication.advance(record, view, now: now), &record,
            mayEnd: plan.sheets.isEmpty && partitions == nil)
    }

    /// The runtime has written the outputs.
    mutating func assembled(
        _ outputs: Digest, bytes: Int, _ record: inout ReplicatedRecord, _ view: PeerView, now: Instant
    ) -> [JobAction] {
        publication.assembled(outputs, bytes: bytes)
        nextReview = nextReview.map { _ in now }
        return advancePublication(&record, view, now: now)
    }

    /// The runtime could not write the outputs.
    mutating func assemblyFailed(_ reason: String, _ record: inout ReplicatedRecord, now: Instant)
        -> [JobAction]
    {
        let steps = publication.failed(reason: reason, now: now)
        return explainRetry(reason, &record) + perform(steps, &record)
    }

    /// Another node has stored the outputs.
    mutating func replicated(
        _ outputs: Digest, by node: NodeID, _ record: inout ReplicatedRecord, _ view: PeerView, now: Instant
    ) -> [JobAction] {
        if let peer = view[node] { publication.replicated(outputs, by: peer) }
        nextReview = nextReview.map { _ in now }
        return advancePublication(&record, view, now: now)
    }

    /// Writes the outputs again, because no node can copy them.
    mutating func reassemble(_ record: inout ReplicatedRecord) -> [JobAction] {
        perform(publication.reassemble(), &record)
    }

    /// Fails the run without outputs.
    mutating func fail(_ reason: JobReason, _ record: inout ReplicatedRecord) -> [JobAction] {
        guard stage != .over else { return [] }
        stage = .over
        return record.end(.partial(done: results.done.done.count, outputs: nil), note: reason)
    }

    private func explainRetry(_ reason: String, _ record: inout ReplicatedRecord) -> [JobAction] {
        guard record.header.termState.phase == .assembling else { return [] }
        return record.change {
            $0.termState.reason = JobReason("trying again: \(reason)", code: .waitingToRetry).forHeader
        }
    }

    private mutating func perform(
        _ steps: [Publication.Action], _ record: inout ReplicatedRecord, mayEnd: Bool = false
    ) -> [JobAction] {
        var actions: [JobAction] = []
        for step in steps where stage == .granting {
            switch step {
            case .assemble:
                var new = Assembly(plan: plan.digest)
                let missing = partitions?.missing ?? plan.all.subtracting(results.here(record.me))
                // A blob may have been lost since the last attempt.
                guard
                    missing.subtracting(scheduler.failures.poison).isEmpty
                        || record.fault.isInjected.assembledWithHoles
                else {
                    publication = Publication()
                    continue
                }
                for task in missing.tasks { new.failures[task] = scheduler.failures.reason(task) }
                (new.executions, new.partitions, new.sheets) = (
                    results.executions, partitions?.finished ?? [], sheets?.finished ?? []
                )
                new.isIsolated = record.header.termState.deaths.isolates(.assembling)
                assembly = new
                actions.append(.assemble(record.header.id, record.header.state.run, new))
            case .publish(let outputs, let replicas):
                guard mayEnd, let missing = assembly?.failures.count else { continue }
                invariant(
                    missing <= plan.count, "job \(record.header.id) lacks \(missing) of \(plan.count) tasks")
                let note = sheets?.note ?? (missing == 0 ? nil : failedTasksNote)
                stage = .over
                actions += record.end(
                    note == nil
                        ? .complete(outputs: outputs)
                        : .partial(done: plan.count - missing, outputs: outputs),
                    note: note ?? .none, replicas: replicas)
            case .giveUp(let reason): actions += fail(JobReason(reason), &record)
            }
        }
        return actions
    }

    private var failedTasksNote: JobReason { scheduler.failures.note(ofTasks: plan.count) }
}
