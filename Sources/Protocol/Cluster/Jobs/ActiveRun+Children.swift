// This extension fits a job's children into its run: sheets precede the job's own tasks, and partitions
// follow them. `ChildAssigner` decides where the children run (ChildJobs.md).

extension ActiveRun {
    /// Compares the job's children with the job table, and hands out the next ones. A job that has any ends
    /// only here, so it never ends with outdated knowledge of their replica nodes.
    ///
    /// - Parameter replaced: gets the children of earlier runs that are to be deleted.
    mutating func review(
        _ jobTable: JobTable, _ record: inout ReplicatedRecord, _ view: PeerView, replaced: inout [JobID],
        now: Instant
    ) -> [JobAction] {
        defer { nextReview = mode == .granting && children == nil ? nil : now + Self.reviewEvery }
        // Without disk space or the right engine, `Succession` hands the job over instead.
        guard view.localPeer.canCoordinateAndStore,
            view.localPeer.fingerprint == record.header.termState.fingerprint
        else { return [] }
        if mode == .children, children == nil {
            children = ChildAssigner(plan, of: record, jobTable, view)
            results.staysInPlace = isPartitioned
        }
        let (assembledBefore, givenUp) = (assembledTasks, scheduler.failures.poison)
        children?.update(from: jobTable, of: record.header, givenUp: givenUp, view)
        var actions =
            switch children?.kind {
            case .sheet?: awaitSheets(&record, view, now: now)
            case .partition?: followPartitions(assembledBefore: assembledBefore, &record, view, now: now)
            case nil: mode == .children ? start(&record, view, now: now) : []
            }
        guard mode != .over else { return actions }
        actions += assignChildren(jobTable, &record, view, now: now)
        guard mode == .granting else { return actions }
        let mayEnd = record.hasObjectStore || children?.isReplicated(view) != false
        actions += complete(&record, now: now)
        actions += advancePublication(&record, view, mayEnd: mayEnd, now: now)
        let hasPublished = mode == .over && record.header.state.outcome.outputs != nil
        replaced = children?.obsoleteJobs(of: record.header, hasPublished: hasPublished, jobTable) ?? []
        return actions
    }

    private mutating func assignChildren(
        _ jobTable: JobTable, _ record: inout ReplicatedRecord, _ view: PeerView, now: Instant
    ) -> [JobAction] {
        var deaths = record.header.termState.deaths
        let (results, givenUp) = (results, scheduler.failures.poison)
        let orders =
            children?.assign(
                of: record.header, jobTable, results, givenUp: givenUp, deaths: &deaths, view, now: now) ?? []
        return record.change { $0.termState.deaths = deaths }
            + orders.map { record.send(.order($0.order), to: $0.home) }
    }

    /// Orders the next early fetches without waiting for a review, which would leave the links idle.
    mutating func fetchEarly(_ record: ReplicatedRecord, _ view: PeerView, now: Instant) -> [JobAction] {
        guard mode == .granting else { return [] }
        let results = results
        let orders = children?.fetchEarly(results, view, now: now) ?? []
        return orders.map { record.send(.order($0.order), to: $0.home) }
    }

    /// Records the progress of the sheets, and starts the job's own tasks once all have ended. A sheet with
    /// missing tasks makes the whole job partial.
    private mutating func awaitSheets(_ record: inout ReplicatedRecord, _ view: PeerView, now: Instant)
        -> [JobAction]
    {
        let finished = children?.finished
        if assembly?.sheets.map(\.state.outcome) != finished?.map(\.state.outcome) { publication.discard() }
        if finished != nil, mode == .granting { return [] }
        mode = .children
        let tally = SheetTally(ended: children?.ended.count ?? 0, count: plan.sheets.count)
        let actions = record.change {
            $0.termState.phase = .running
            $0.termState.sheets = tally
            $0.termState.reason =
                finished != nil
                ? .none
                : children?.sheetWait
                    ?? JobReason(
                        "\(tally.ended) of \(tally.count) sheets are complete", code: .makingSheets,
                        tally: JobReason.Tally(tally.ended, of: tally.count))
        }
        if let note = children?.note, !plan.allowsHoles || finished?.isEmpty == true {
            return actions + fail(note, &record)
        }
        return finished == nil ? actions : actions + start(&record, view, now: now)
    }

    /// Starts the job's tasks, closes those of finished partitions, and reopens those of lost ones.
    private mutating func followPartitions(
        assembledBefore before: TaskSet, _ record: inout ReplicatedRecord, _ view: PeerView, now: Instant
    ) -> [JobAction] {
        let actions = mode == .children ? start(&record, view, now: now) : []
        guard mode == .granting else { return actions }
        let assembled = assembledTasks
        for task in assembled.subtracting(before).tasks { scheduler.failures.succeeded(task) }
        scheduler.claims.close(assembled)
        scheduler.claims.reopen(before.subtracting(assembled).subtracting(results.available))
        if assembly?.partitions.map(\.id) != children?.finished?.map(\.id) { publication.discard() }
        return actions
    }

    /// Handles the progress or failure of a node that assembles a partition. Results that it could not read
    /// are computed again.
    mutating func partitionReported(
        _ key: PartitionKey, _ failure: PartitionFailure?, by node: NodeID, _ record: inout ReplicatedRecord,
        _ view: PeerView, now: Instant
    ) -> [JobAction] {
        guard mode == .granting, let outcome = children?.reported(key, failure, by: node, now: now),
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
}
