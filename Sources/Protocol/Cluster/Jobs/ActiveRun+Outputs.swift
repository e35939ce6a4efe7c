// The end of a run at its coordinator: sheets and partitions are followed in the book, the job's own outputs
// are assembled, and the run ends when every file has a replica (Jobs.md, Outputs).

extension Work {
    // MARK: Sheets and partitions

    /// Compares the job's sheets or partitions with the book, and hands out the next ones. A job that has any
    /// ends only here, so it never ends with outdated knowledge of their holders.
    ///
    /// - Parameter replaced: gets the sheets and partitions of earlier runs that are to be deleted.
    mutating func review(
        _ book: JobTable, _ record: inout KeptRecord, _ view: PeerView, replaced: inout [JobID], now: Instant
    ) -> [JobAction] {
        defer {
            nextReview =
                stage == .granting && plan.sheets.isEmpty && partitions == nil ? nil : now + Self.reviewEvery
        }
        // Without room or engine `Succession` has the word.
        guard view.own.takesRoles, view.own.fingerprint == record.header.reign.fingerprint else { return [] }
        var actions =
            plan.sheets.isEmpty
            ? reviewPartitions(book, &record, view, now: now) : reviewSheets(book, &record, view, now: now)
        guard stage == .granting else { return actions }
        replaced = sheets?.replaced ?? []
        let mayEnd =
            partitions?.isReplicated(view)
            ?? (sheets?.finished ?? []).allSatisfy {
                !$0.outputHolders.contains(where: view.mayAnswer)
                    || view.isReplicated($0, bytes: plan.sheetNeed.diskBytes / 2)
            }
        actions += complete(&record, now: now)
        actions += perform(
            publication.advance(record, view, now: now), &record, mayEnd: mayEnd || record.hasObjectStore)
        if record.header.isComplete, let used = partitions?.finished?.map(\.id) {
            let run = record.header.state.run
            replaced = book.partitions(of: record.header.id).filter {
                $0.sheet?.run ?? run < run && !used.contains($0.id)
            }.map(\.id)
        }
        return actions
    }

    /// Hands out sheets, and says how far they are. A sheet with holes makes the whole partial.
    private mutating func reviewSheets(
        _ book: JobTable, _ record: inout KeptRecord, _ view: PeerView, now: Instant
    ) -> [JobAction] {
        var verdict = dealer.look(at: plan, of: record.header, book, view, now: now)
        if record.fault.is.sheetGapsIgnored { verdict.faulty = [] }
        let (tally, isOver) = (verdict.tally, verdict.tally.ended == verdict.tally.count)
        sheets = isOver ? verdict : nil
        if assembly?.sheets.map(\.state.manifest) != sheets?.finished.map(\.state.manifest) {
            publication.discard()
        }
        if isOver, stage == .granting { return [] }
        stage = .sheets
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
        if let note = verdict.note, !plan.allowsHoles || isOver && verdict.finished.isEmpty {
            return actions + fail(note, &record)
        }
        if isOver { return actions + start(&record, view, now: now) }
        return actions
            + verdict.orders.map {
                record.send(.order(.takeSheet($0.id, $0.sheet, plan: plan.digest)), to: $0.node)
            }
    }

    /// Closes the tasks of finished partitions, reopens those of lost ones, and hands out the ready ones.
    private mutating func reviewPartitions(
        _ book: JobTable, _ record: inout KeptRecord, _ view: PeerView, now: Instant
    ) -> [JobAction] {
        if stage == .sheets, !record.hasObjectStore {
            partitions = PartitionDealer(plan, of: record.header, book, view)
            results.staysInPlace = partitions != nil
        }
        let before = partitions?.assembledTasks ?? TaskSet()
        partitions?.update(
            from: book.partitions(of: record.header.id), givenUp: scheduler.failures.poison, view)
        let actions = stage == .sheets ? start(&record, view, now: now) : []
        guard stage == .granting, let assembled = partitions?.assembledTasks else { return actions }
        for task in assembled.subtracting(before).tasks { scheduler.failures.succeeded(task) }
        scheduler.claims.close(assembled)
        scheduler.claims.reopen(before.subtracting(assembled).subtracting(results.available))
        if assembly?.partitions.map(\.id) != partitions?.finished?.map(\.id) { publication.discard() }
        var deaths = record.header.reign.deaths
        let orders =
            partitions?.deal(results, givenUp: scheduler.failures.poison, deaths: &deaths, view, now: now)
            ?? []
        return actions + record.change { $0.reign.deaths = deaths }
            + orders.map { record.send(.order(.assemble($0.order)), to: $0.home) }
    }

    /// A home node is still at work, or has failed. Results that it could not read are computed again.
    mutating func partitionReported(
        _ key: Digest, _ failure: PartitionFailure?, by node: NodeID, _ record: inout KeptRecord,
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
            return actions + explainRetry(failure.reason, &record) + followHolders(record, view, now: now)
        }
    }

    // MARK: The job's own outputs

    /// Returns the nodes that could assemble the job, if this one lacks the memory or the disk space.
    func betterAssemblers(_ view: PeerView) -> [NodeID] {
        guard stage == .granting, !publication.isWritingOrWritten else { return [] }
        // The disk takes the results, and the files that are made of them.
        let need = AssemblyNeed(
            memory: plan.assemblyMemory, diskBytes: partitions == nil ? 2 * plan.resultBytes(plan.all) : 0)
        var own = need
        own.diskBytes -= plan.resultBytes(results.here(view.me))
        guard !own.isMet(by: view.own) else { return [] }
        let able = view.assemblers(with: plan.fingerprint, need)
        return able.filter {
            $0.id != view.me
                && (need.isMet(by: $0) || need.memory > view.own.memory && need.memory <= $0.memory)
        }.map(\.id)
    }

    /// Begins the assembly when everything is there that the run can have. Where no holes are allowed, the
    /// first ends the run.
    mutating func complete(_ record: inout KeptRecord, now: Instant) -> [JobAction] {
        guard stage == .granting, publication.state == .idle else { return [] }
        let poison = scheduler.failures.poison
        guard poison.isEmpty || plan.allowsHoles && poison != plan.all else {
            return fail(poisonNote, &record)
        }
        if partitions?.hasWork(available: results.available.union(poison), now: now) == true {
            nextReview = now
        }
        guard isRendered else { return [] }
        if let partitions {
            guard partitions.finished != nil, partitions.missing == poison else { return settle(&record) }
        } else {
            let absent = plan.all.subtracting(results.here(record.me)).subtracting(poison)
            guard absent.count <= (record.fault.is.assembledWithHoles ? 1 : 0) else { return [] }
        }
        return record.enter(.assembling) + perform(publication.begin(), &record)
    }

    /// Retries the assembly or the replication, and ends a job without sheets or partitions.
    mutating func advancePublication(_ record: inout KeptRecord, _ view: PeerView, now: Instant)
        -> [JobAction]
    {
        perform(
            publication.advance(record, view, now: now), &record,
            mayEnd: plan.sheets.isEmpty && partitions == nil)
    }

    /// The shell has written the outputs.
    mutating func assembled(
        _ outputs: Digest, bytes: Int, _ record: inout KeptRecord, _ view: PeerView, now: Instant
    ) -> [JobAction] {
        publication.assembled(outputs, bytes: bytes)
        nextReview = nextReview.map { _ in now }
        return advancePublication(&record, view, now: now)
    }

    /// The shell could not write the outputs.
    mutating func assemblyFailed(_ reason: String, _ record: inout KeptRecord, now: Instant) -> [JobAction] {
        let steps = publication.failed(reason: reason, now: now)
        return explainRetry(reason, &record) + perform(steps, &record)
    }

    /// Another node has stored the outputs.
    mutating func replicated(
        _ outputs: Digest, by node: NodeID, _ record: inout KeptRecord, _ view: PeerView, now: Instant
    ) -> [JobAction] {
        if let peer = view[node] { publication.replicated(outputs, by: peer) }
        nextReview = nextReview.map { _ in now }
        return advancePublication(&record, view, now: now)
    }

    /// Ends the run without outputs, loudly.
    mutating func fail(_ reason: JobReason, _ record: inout KeptRecord) -> [JobAction] {
        guard stage != .over else { return [] }
        stage = .over
        return record.end(.partial(done: results.done.done.count, outputs: nil), note: reason)
    }

    private func explainRetry(_ reason: String, _ record: inout KeptRecord) -> [JobAction] {
        guard record.header.reign.phase == .assembling else { return [] }
        return record.change {
            $0.reign.reason = JobReason("trying again: \(reason)", code: .waitingToRetry).forHeader
        }
    }

    private mutating func perform(
        _ steps: [Publication.Action], _ record: inout KeptRecord, mayEnd: Bool = false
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
                        || record.fault.is.assembledWithHoles
                else {
                    publication = Publication()
                    continue
                }
                for task in missing.tasks { new.failures[task] = scheduler.failures.reason(task) }
                (new.makers, new.partitions, new.sheets) = (
                    results.makers, partitions?.finished ?? [], sheets?.finished ?? []
                )
                new.isIsolated = record.header.reign.deaths.isolates(.assembling)
                assembly = new
                actions.append(.assemble(record.header.id, record.header.state.run, new))
            case .replicate(let outputs, let node):
                actions.append(record.send(.order(.keepOutputs(outputs)), to: node))
            case .publish(let outputs, let holders):
                guard mayEnd, let missing = assembly?.failures.count else { continue }
                let note = sheets?.note ?? (missing == 0 ? nil : poisonNote)
                stage = .over
                actions += record.end(
                    note == nil
                        ? .complete(outputs: outputs)
                        : .partial(done: plan.count - missing, outputs: outputs),
                    note: note ?? .none, holders: holders)
            case .giveUp(let reason): actions += fail(JobReason(reason), &record)
            }
        }
        return actions
    }

    private var poisonNote: JobReason { scheduler.failures.note(ofTasks: plan.count) }
}
