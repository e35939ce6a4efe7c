// This extension finishes a run at its coordinator. It assembles the job's own outputs, and ends the run once
// every file has a replica (Replicas.md, Outputs). Assembly belongs to the mode `.granting`, in which tasks
// are also granted to nodes.

extension ActiveRun {
    /// Returns the nodes that should rather coordinate the job: those that can assemble it if this one
    /// cannot, or else those for which more nodes can work. A child job stays, since its home was chosen.
    func betterCoordinators(_ view: PeerView, isChild: Bool) -> [NodeID] {
        let larger = betterAssemblers(view)
        guard larger.isEmpty, view.hasNetworkFaults, !isChild, mode == .granting || mode == .children,
            !publication.isWritingOrWritten
        else { return larger }
        let need = assemblyNeed
        let able = view.assemblers(with: plan.fingerprint, need).filter(need.isMet)
        return view.withoutSlowNodes(view.betterConnected(among: able), for: plan)
    }

    /// What the coordinator needs. Its disk must hold both the task results and the output files.
    private var assemblyNeed: AssemblyNeed {
        AssemblyNeed(
            memory: plan.assemblyMemory, diskBytes: isPartitioned ? 0 : 2 * plan.resultBytes(plan.all))
    }

    /// Returns the nodes that could assemble the job, if this one lacks the memory or the disk space.
    func betterAssemblers(_ view: PeerView) -> [NodeID] {
        guard mode == .granting, !publication.isWritingOrWritten else { return [] }
        let need = assemblyNeed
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
        guard mode == .granting, publication.state == .idle else { return [] }
        let poison = scheduler.failures.poison
        guard poison.isEmpty || plan.allowsHoles && poison != plan.all else {
            return fail(failedTasksNote, &record)
        }
        if children?.hasWork(available: results.available.union(poison), now: now) == true {
            nextReview = now
        }
        guard isRendered else { return [] }
        if let children, isPartitioned {
            guard children.finished != nil, children.missing == poison else {
                return updatePhase(&record)
            }
        } else {
            let absent = plan.all.subtracting(results.here(record.me)).subtracting(poison)
            guard absent.count <= (record.fault.isInjected.assembledWithHoles ? 1 : 0) else { return [] }
        }
        return record.enter(.assembling) + perform(publication.begin(), &record)
    }

    /// Retries the assembly or the replication, and ends a job without children.
    mutating func advancePublication(_ record: inout ReplicatedRecord, _ view: PeerView, now: Instant)
        -> [JobAction]
    {
        advancePublication(&record, view, mayEnd: children == nil, now: now)
    }

    /// Retries the assembly or the replication, and ends the run if it `mayEnd` and its files have a replica.
    mutating func advancePublication(
        _ record: inout ReplicatedRecord, _ view: PeerView, mayEnd: Bool, now: Instant
    ) -> [JobAction] {
        perform(publication.advance(record, view, now: now), &record, mayEnd: mayEnd)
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
        guard mode != .over else { return [] }
        mode = .over
        return record.end(.partial(done: results.done.done.count, outputs: nil), note: reason)
    }

    /// Shows in the header why the assembly is repeated.
    func explainRetry(_ reason: String, _ record: inout ReplicatedRecord) -> [JobAction] {
        guard record.header.termState.phase == .assembling else { return [] }
        return record.change {
            $0.termState.reason = JobReason("trying again: \(reason)", code: .waitingToRetry).forHeader
        }
    }

    private mutating func perform(
        _ steps: [Publication.Action], _ record: inout ReplicatedRecord, mayEnd: Bool = false
    ) -> [JobAction] {
        var actions: [JobAction] = []
        for step in steps where mode == .granting {
            switch step {
            case .assemble:
                var new = Assembly(plan: plan.digest)
                let missing = missingTasks(at: record.me)
                // A blob may have been lost since the last attempt.
                guard
                    missing.subtracting(scheduler.failures.poison).isEmpty
                        || record.fault.isInjected.assembledWithHoles
                else {
                    publication = Publication()
                    continue
                }
                for task in missing.tasks { new.failures[task] = scheduler.failures.reason(task) }
                new.executions = results.executions
                switch children?.kind {
                case .sheet?: new.sheets = children?.finished ?? []
                case .partition?: new.partitions = children?.finished ?? []
                case nil: break
                }
                new.isIsolated = record.header.termState.deaths.isolates(.assembling)
                assembly = new
                actions.append(.assemble(record.header.id, record.header.state.run, new))
            case .publish(let outputs, let replicas):
                guard mayEnd, let missing = assembly?.failures.count else { continue }
                invariant(
                    missing <= plan.count, "job \(record.header.id) lacks \(missing) of \(plan.count) tasks")
                let note = children?.note ?? (missing == 0 ? nil : failedTasksNote)
                mode = .over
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

    /// Returns the tasks that the job's files would lack if they were assembled now.
    private func missingTasks(at node: NodeID) -> TaskSet {
        if let children, isPartitioned { children.missing } else { plan.all.subtracting(results.here(node)) }
    }

    private var failedTasksNote: JobReason { scheduler.failures.note(ofTasks: plan.count) }
}
