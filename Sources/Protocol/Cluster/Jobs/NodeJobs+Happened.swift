// This extension dispatches each `JobEvent` to the method of `NodeJobs` that handles it.

extension NodeJobs {
    /// Handles an event and returns the resulting actions.
    mutating func handle(_ event: JobEvent, now: Instant) -> [JobAction] {
        switch event {
        case .submit(let id, let title, let request, let owner, let inputs):
            return submit(id, title: title, request: request, owner: owner, inputs: inputs, now: now)
        case .request(let kind, let id, let run, let number):
            return request(kind, id, run: run, number: number, now: now)
        case .delete(let id, let forced, let number):
            return delete(id, forced: forced, number: number, now: now)
        case .keepEnded(let span): jobTable.keepEnded(for: span, now: now)
        case .drain(let drainOrder): return order(drainOrder, now: now)
        case .restore(let header, let plan, let done, let blobs, let hasOutputs, let age):
            return restore(
                header, plan: plan, done: done, blobs: blobs, hasOutputs: hasOutputs, finishedFor: age,
                now: now)
        case .restoreCrashes(let id, let plan, let deaths): restoreCrashes(id, plan: plan, deaths)
        case .persisted(let header, let plan): return persisted(header, plan: plan, now: now)
        case .persistFailed(let header, let reason): return persistFailed(header, reason: reason, now: now)
        case .planned(let id, let run, let plan): return planned(id, run: run, plan, now: now)
        case .planWaits(let id, let run, let reason):
            return planWaits(id, run: run, reason: reason, now: now)
        case .planFailed(let id, let run, let reason):
            return planFailed(id, run: run, reason: reason, now: now)
        case .planNeeds(let id, let run, let needs): return planNeeds(id, run: run, needs, now: now)
        case .planKnown(let id, let plan, let blobs): return planKnown(id, plan, blobs: blobs, now: now)
        case .progressed(let id, let task, let progress): progressed(id, task, to: progress, now: now)
        case .taskWaits(let id, let task, let reason):
            return applyWorkerActions(worker.waits(task, of: id, for: reason, now: now), now)
        case .planNeedsMemory(let id, let run, let bytes, let reason):
            return coordinate(id, now) { $0.planNeedsMemory(bytes, reason: reason, run: run, $1, now: now) }
        case .childDied(let id, let run, let reason):
            return coordinate(id, now) { coordinator, _ in coordinator.childDied(reason, run: run) }
        case .finished(let id, let plan, let result): return finished(id, plan: plan, result, now: now)
        case .failed(let id, let plan, let task, let kind):
            return failed(id, plan: plan, task, kind, now: now)
        case .foundNoRoom(let id, let task): return foundNoRoom(id, task, now: now)
        case .pulled(let id, let plan, let result, let peer, let outcome):
            return pulled(id, plan: plan, result, from: peer, outcome, now: now)
        case .lostBlob(let id, let plan, let task): lostBlob(id, plan: plan, task, now: now)
        case .assembled(let id, let run, let outputs, let bytes):
            return assembled(id, run: run, outputs: outputs, bytes: bytes, now: now)
        case .partitionAssembled(let origin, let outputs):
            return partitionAssembled(origin, outputs: outputs, now: now)
        case .partitionFailed(let origin, let failure): return partitionFailed(origin, failure, now: now)
        case .assemblyFailed(let id, let run, let reason):
            return assemblyFailed(id, run: run, reason: reason, now: now)
        case .outputsStored(let id, let outputs): return outputsStored(id, outputs: outputs, now: now)
        case .outputsLost(let id, let outputs): return outputsLost(id, outputs: outputs, now: now)
        case .outputsNotStored(let id, let outputs, let asker):
            return outputsNotStored(id, outputs: outputs, asker: asker)
        case .outputsFound(let id, let outputs, let published):
            return outputsFound(id, outputs, published, now: now)
        case .outputsChecked(let id, let question): return outputsChecked(id, question, now: now)
        case .outputsRemoved(let id): records[id]?.isTrimming = false
        case .cacheLost: cacheLost(now: now)
        case .previewed(let owner, let time): worker.slotTime.charge(time, to: owner)
        case .dated(let id, let dates): return dated(id, dates, now: now)
        case .contentsKept(let id, let files, let missing):
            return contentsKept(id, files, missing: missing, now: now)
        case .childPrepared(let id, let sheet, let title, let request):
            return childPrepared(id, sheet, title: title, request: request, now: now)
        case .saturated(let isSaturated): saturated(isSaturated)
        case .linkMeasured(let link): measured = (link, now)
        case .linkRated(let peer, let link): view.linkRates.measured(peer, link, now: now)
        case .resultSized(let id, let plan, let task, let bytes): noteResult(of: task, bytes, id, plan)
        // `Node.stepJobs` signs a new membership record, and the resulting `PeerView` updates the jobs.
        case .engineChanged: break
        }
        return []
    }

    private mutating func noteResult(of task: TaskID, _ bytes: Int, _ id: JobID, _ plan: Digest) {
        // No action follows, because every earlier event has taken the run's reports with it.
        _ = coordinators[id]?.work(on: plan) { run, _ in
            run.scheduler.slowWorkers.noteResult(of: task, bytes: bytes)
            return []
        }
    }
}
