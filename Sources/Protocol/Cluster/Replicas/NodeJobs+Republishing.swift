// This extension keeps a finished result finished. A job may be resumed while all nodes with its outputs are
// away, and that run may fail. Once such a node is back, it publishes the outputs again (Replicas.md,
// Finished results).

extension NodeJobs {
    /// Records outputs of a job that the runtime has found on the disk. Call it after `restore`.
    ///
    /// - Parameter published: the best run among those that made them, if the disk tells.
    public mutating func outputsFound(
        _ id: JobID, _ outputs: [Digest], _ published: PublishedRun?, now: Instant
    )
        -> [JobAction]
    {
        guard let header = jobTable[id], records[id]?.isTrimming != true else { return [] }
        for digest in outputs { records[id, default: JobRecord()].addOutputs(digest) }
        if let published { records[id]?.remember(published) }
        return reviewLocalReplica(header, now)
    }

    /// Remembers a run whose outputs are here, or publishes the remembered one if the job now has less.
    mutating func reviewPublishedRun(of id: JobID, _ now: Instant) -> [JobAction] {
        guard records[id]?.outputs.isEmpty == false, let header = jobTable[id] else {
            jobsToRepublish.remove(id)
            return []
        }
        guard let published = records[id]?.published, published.isBetter(than: header) else {
            if let current = PublishedRun(header) { records[id]?.remember(current) }
            jobsToRepublish.remove(id)
            return []
        }
        invariant(
            stores(published.outputs, of: id), "node \(me) remembers outputs of job \(id) that it lacks")
        jobsToRepublish.insert(id)
        let term = (coordinators[id]?.header ?? header).term.next(for: me, start: start)
        let new = published.header(replacing: header, term: term)
        guard canPublish(new, over: header), !published.isReconstructed || !lacksChildren(new) else {
            return []
        }
        var coordinator = Coordinator(accepting: new, hasObjectStore: hasObjectStore, now: now)
        coordinator.fault = fault
        coordinators[id] = coordinator
        takeoverMonitors[id] = nil
        reconcile(id, now)
        return coordinator.begin(contentFrom: nil)
    }

    /// Looks again at the jobs whose outputs could not be published yet, after nodes have come or gone.
    mutating func reviewJobsToRepublish(_ now: Instant) -> [JobAction] {
        jobsToRepublish.sorted().flatMap { reviewPublishedRun(of: $0, now) }
    }

    private func canPublish(_ new: JobHeader, over current: JobHeader) -> Bool {
        let local = view.localPeer
        guard !fault.isInjected.resultsNeverReturn, drain?.isOver != true,
            local.state(of: .journal).keepsData,
            local.state(of: .mosaics) != .missing, coordinators[new.id]?.isStored != false
        else { return false }
        guard current.isLive || current.state.outcome.outputs != nil && !current.isComplete else {
            return true
        }
        // Parts that the run has just made again need their replicas before the job counts as complete.
        let awaitsReplica =
            current.isLive
            && jobTable.children(of: current.id).contains {
                $0.origin?.run == current.state.run && $0.isServed(in: view)
                    && !view.isReplicated(on: $0.outputReplicas, bytes: 0)
            }
        guard !awaitsReplica else { return false }
        // A run that is at work, or has files of its own, gives way only to files that are all available.
        return local.state(of: .mosaics).keepsData && !lacksChildren(new)
    }
}
