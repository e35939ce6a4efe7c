// An attempt to plan a job may end with a list of other jobs that it needs. The coordinator awaits these, and
// asks for the plan again. It wakes when headers or members change (ChildJobs.md, Stages).

extension NodeJobs {
    private enum NeedState {
        /// The header is nil if this node does not know the job. Planning then reports that.
        case met(JobHeader?)
        case waiting(JobReason)
        /// The stage has to be started under this id.
        case missing(JobID, PlannedStage)
        case failed(JobReason)
    }

    /// Handles an attempt to plan that has ended with needs.
    mutating func planNeeds(_ id: JobID, run: RunID, _ needs: [PlanNeed], now: Instant) -> [JobAction] {
        guard coordinators[id]?.isPlanning == true, coordinators[id]?.header.state.run == run else {
            return []
        }
        coordinators[id]?.awaited = AwaitedNeeds(needs: needs)
        return reviewNeeds(of: id, now)
    }

    /// Reviews the needs that may have changed. The progress of a stage changes no header.
    mutating func reviewNeeds(_ now: Instant) -> [JobAction] {
        let hasNews = hasNewsForNeeds && !fault.isInjected.resultsAwaitedForEver
        hasNewsForNeeds = false
        return coordinators.readInPlace { $0.awaited.map { hasNews || $0.hasStage } == true }
            .flatMap { id, isDue in isDue ? reviewNeeds(of: id, now) : [] }
    }

    private mutating func reviewNeeds(of id: JobID, _ now: Instant) -> [JobAction] {
        guard let awaited = coordinators[id]?.awaited else { return [] }
        coordinators[id]?.awaited?.preparing = nil
        var met: [JobHeader] = []
        for need in awaited.needs {
            switch state(of: need) {
            case .met(let header): met += [header].compactMap(\.self)
            case .waiting(let reason): return coordinate(id, now) { one, _ in one.waits(for: reason, now) }
            case .failed(let reason):
                let text = "cannot measure the area statistics, which need every pixel: \(reason)"
                return coordinate(id, now) { one, _ in one.planFailed(text, run: one.header.state.run) }
            case .missing(let child, let stage):
                let pending = awaited.preparing.flatMap { $0.stage == child && now < $0.again ? $0 : nil }
                coordinators[id]?.awaited?.preparing = pending ?? (child, now + AwaitedNeeds.interval)
                return coordinate(id, now) { one, _ in one.waits(for: stage.progress(done: 0), now) }
                    + (pending == nil ? [.prepareStage(child, stage.origin)] : [])
            }
        }
        return coordinate(id, now) { one, _ in one.planAgain(with: met) }
    }

    private func state(of need: PlanNeed) -> NeedState {
        switch need {
        case .result(let id): state(ofResult: id)
        case .stage(let stage): state(of: stage)
        }
    }

    private func state(ofResult id: JobID) -> NeedState {
        guard let job = jobTable[id] else { return .met(nil) }
        if job.isLive { return .waiting(JobReason("waiting for job:\(id) to finish", code: .waitingForJob)) }
        guard job.state.outcome.outputs != nil,
            view.readableReplicas(among: job.outputReplicas).isEmpty || job.isComplete && lacksChildren(job)
        else { return .met(job) }
        return .waiting(
            JobReason(
                "waiting for job:\(id), whose files are offline; start a node that stores them, or run "
                    + "arbutus resume \(id)", code: .waitingForJob))
    }

    /// A new coordinator or a resumed run continues with the stage that has the same key.
    private func state(of stage: PlannedStage) -> NeedState {
        let origin = stage.origin
        let variants = jobTable.children(.stage, of: origin.parent).filter { job in
            // The plan of a stage may have been lost with the nodes that stored it.
            job.origin?.key == origin.key && ChildAssigner.counts(job, in: origin.run, view)
                && (job.request == stage.request || job.termState.plan != nil)
                && job.termState.phase != .waitingForPlan
        }
        guard !ChildAssigner.isLost(variants), let best = variants.bestSheet(in: view) else {
            return .missing(origin.unusedID(in: jobTable), stage)
        }
        guard best.isLive else { return best.isComplete ? .met(best) : .failed(best.reason) }
        if best.reason.blocksWork { return .waiting(best.reason) }
        guard best.termState.phase == .waitingForInput else {
            return .waiting(stage.progress(done: done(of: best.id)?.done.count))
        }
        return .waiting(
            JobReason(
                "waiting for an input of the area statistics, which cannot be reached", code: .waitingToRetry)
        )
    }

    /// Deletes the stages of a job once their numbers are in its replicated plan.
    mutating func deleteStages(of id: JobID, _ now: Instant) -> [JobAction] {
        guard let parent = jobTable[id], parent.term.node == me, parent.termState.plan != nil,
            ![.accepted, .planning].contains(parent.termState.phase)
        else { return [] }
        return jobTable.children(.stage, of: id).flatMap {
            applyTableActions(jobTable.delete($0.id, now: now), now)
        }
    }
}
