// Users cancel a run and begin the next one (Jobs.md, Runs and their state).

extension Coordinator {
    /// Stops the run that the user means.
    mutating func cancel(_ run: RunID) -> (UserAnswer, [JobAction]) {
        let run = fault.is.cancelNamesNoRun ? header.state.run : run
        if let known = header.answer(to: .cancel, of: run) { return (known, []) }
        return (.accepted, end(.cancelled, note: .none))
    }

    /// Starts run k + 1 after run k failed, ended partial, was cancelled, or lost its outputs. What was
    /// wrong with the sources may be mended since a partial run planned, so the next one plans anew; tasks
    /// that come out the same keep their results.
    ///
    /// - Parameter isAtWork: whether run k went on before this node began a reign to answer.
    mutating func resume(
        _ run: RunID, isAtWork: Bool, lacksSheets: Bool = false, _ view: PeerView, now: Instant
    ) -> (UserAnswer, [JobAction]) {
        if let known = header.answer(to: .resume, of: run, isAtWork: isAtWork) { return (known, []) }
        let refusal = header.nothingToResume(
            view, hasObjectStore: record.hasObjectStore, lacksSheets: lacksSheets)
        if let refusal { return (refusal, []) }
        switch header.state.manifest {
        case .partial:
            let old = record.able(view).isEmpty ? nil : header.reign.plan
            let former = old.map {
                InheritedState.FormerPlan(digest: $0, fingerprint: header.reign.fingerprint)
            }
            return (.accepted, startRun(keepingPlan: false, former: former, view, now: now))
        case .complete, .cancelled, .running:
            return (.accepted, startRun(keepingPlan: true, view, now: now))
        }
    }

    /// The next run. The plan stays as long as a live node has its engine: then every result so far counts.
    mutating func startRun(
        keepingPlan: Bool, former: InheritedState.FormerPlan? = nil, _ view: PeerView, now: Instant
    ) -> [JobAction] {
        let keeps = keepingPlan && !record.able(view).isEmpty
        var actions = keeps ? [] : record.unpin()
        var inherited = phase.inherited
        inherited.isInherited = keeps
        inherited.formerPlan = former ?? inherited.formerPlan
        if keeps { inherited.results?.forgetCopies() } else { inherited.results = nil }
        succession.runBegins()
        hasTurn = false
        actions += record.change {
            $0.state = RunState(run: $0.state.run.next, manifest: .running, author: $0.term)
            $0.note = .none
            ($0.outputHolders, $0.holderChanges) = ([], 0)
            $0.reign.phase = .accepted
            if !keeps { ($0.reign.plan, $0.reign.fingerprint, $0.reign.sheets) = (nil, nil, nil) }
        }
        phase = isStored ? .accepted(inherited) : .storing(inherited)
        if keeps, let digest = header.reign.plan, inherited.results == nil {
            actions.append(.fetchPlan(job, digest, from: record.keepers.ids))
        }
        return actions + advance(view, now: now)
    }
}
