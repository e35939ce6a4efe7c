// The coordinator handles users' requests to cancel or resume a job here. Each attempt at a job is a numbered
// run (Jobs.md, Runs and their state).

extension Coordinator {
    /// Cancels `run` if it is the current one and still running.
    mutating func cancel(_ run: RunID) -> (UserAnswer, [JobAction]) {
        let run = fault.isInjected.cancelNamesNoRun ? header.state.run : run
        if let known = header.answer(to: .cancel, of: run) { return (known, []) }
        return (.accepted, end(.cancelled, note: .none))
    }

    /// Starts run k + 1 after run k failed, ended partial, was cancelled, or lost its outputs. A partial run
    /// is planned again, because its sources may have been repaired; unchanged tasks keep their results.
    ///
    /// - Parameter isAtWork: whether run k was running before this node began a term to handle the request.
    mutating func resume(
        _ run: RunID, isAtWork: Bool, lacksChildren: Bool = false, _ view: PeerView, now: Instant
    ) -> (UserAnswer, [JobAction]) {
        if let known = header.answer(to: .resume, of: run, isAtWork: isAtWork) { return (known, []) }
        let refusal = header.nothingToResume(
            view, hasObjectStore: record.hasObjectStore, lacksChildren: lacksChildren)
        if let refusal { return (refusal, []) }
        let isOffline =
            header.state.outcome.outputs != nil && !header.outputReplicas.isEmpty
            && !header.outputReplicas.contains(where: view.hasSoundReplicas)
        record.offlineRun = isOffline ? header.outputsRun : nil
        switch header.state.outcome {
        case .partial:
            let old = record.nodesWithEngine(view).isEmpty ? nil : header.termState.plan
            let former = old.map {
                InheritedState.FormerPlan(digest: $0, fingerprint: header.termState.fingerprint)
            }
            return (.accepted, startRun(keepingPlan: false, former: former, view, now: now))
        case .complete, .cancelled, .running:
            return (.accepted, startRun(keepingPlan: true, view, now: now))
        }
    }

    /// Starts the next run. The plan and its results can be kept only if a live node has the same rendering
    /// engine.
    mutating func startRun(
        keepingPlan: Bool, former: InheritedState.FormerPlan? = nil, _ view: PeerView, now: Instant
    ) -> [JobAction] {
        let reusesPlan = keepingPlan && !record.nodesWithEngine(view).isEmpty
        var actions = reusesPlan ? [] : record.unpin()
        var inherited = phase.inherited
        inherited.isInherited = reusesPlan
        inherited.formerPlan = former ?? inherited.formerPlan
        if reusesPlan { inherited.results?.forgetPulls() } else { inherited.results = nil }
        succession.runBegins()
        hasTurn = false
        actions += record.change {
            $0.state = RunState(run: $0.state.run.next, outcome: .running, author: $0.term)
            $0.note = .none
            $0.outputReplicas = []
            $0.replicaRemovals = 0
            $0.termState.phase = .accepted
            if !reusesPlan {
                $0.termState.plan = nil
                $0.termState.fingerprint = nil
                $0.termState.sheets = nil
                $0.termState.requirements = nil
            }
        }
        phase = isStored ? .accepted(inherited) : .storing(inherited)
        if reusesPlan, let digest = header.termState.plan, inherited.results == nil {
            actions.append(.fetchPlan(job, digest, from: record.recordReplicas.ids))
        }
        return actions + advance(view, now: now)
    }
}
