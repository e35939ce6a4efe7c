// A stage is a child job that measures numbers without which its parent cannot be planned. The parent's
// coordinator starts it, and waits in the planning phase (Jobs.md, Stages).

/// What the planning of a job must do about one of its stages.
public enum StageState: Equatable, Sendable {
    /// The stage has to be started under this id, with `sheetPrepared`.
    case missing(JobID)
    /// The number of finished tasks is nil unless this node keeps the stage's record.
    case running(JobHeader, done: Int?)
    case complete(JobHeader)
    case failed(JobReason)
}

extension NodeJobs {
    /// Looks up a stage. A new coordinator or a resumed run continues with the one that has the same key.
    ///
    /// - Parameter request: the request with which this node would start it.
    public func stage(_ origin: ChildOrigin, request: Digest) -> StageState {
        let variants = jobTable.children(.stage, of: origin.parent).filter { job in
            // The plan of a stage that has not begun may have been lost with the node that started it.
            job.origin?.key == origin.key && ChildAssigner.counts(job, in: origin.run, view)
                && (job.request == request || job.termState.plan != nil)
        }
        guard !ChildAssigner.isLost(variants), let best = variants.bestSheet(in: view) else {
            return .missing(origin.unusedID(in: jobTable))
        }
        if best.isLive { return .running(best, done: done(of: best.id)?.done.count) }
        return best.isComplete ? .complete(best) : .failed(best.reason)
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
