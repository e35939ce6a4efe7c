// A sheet or partition is made again when its nodes die or its job is resumed, so the job table may have
// several variants of it. These queries tell the ones in use from the superseded ones. Nothing is stored or
// deleted, because a superseded variant may be needed again.

extension JobTable {
    /// Returns whether a finished sheet or partition is not part of its job's outputs. The variants of a
    /// running job are all kept, since its coordinator may use any of them.
    public func isSuperseded(_ child: JobHeader, in view: PeerView) -> Bool {
        guard let parent = parent(of: child), !parent.isLive else { return false }
        return isOfAnotherPlan(child, parent) || hasBetterVariant(child, view)
    }

    /// Returns the job and those of its sheets and partitions that make up its finished outputs.
    public func results(of job: JobHeader, in view: PeerView) -> [JobHeader] {
        ([job] + children(of: job.id)).filter { isResult($0, view) }
    }

    /// Counts the finished results by the nodes that are listed for them. Each sheet and partition is one.
    public func resultsByReplicaNodes(in view: PeerView) -> [[NodeID]: Int] {
        var results = counts.jobsByReplicaNodes
        for child in doubtfulChildren where child.files?.outputs != nil && !isResult(child, view) {
            let count = results[child.outputReplicas, default: 0] - 1
            invariant(count >= 0, "the replicas of job \(child.id) were never counted")
            results[child.outputReplicas] = count == 0 ? nil : count
        }
        return results
    }

    /// The partitions and stages of a job without outputs are no results: nobody can fetch them.
    private func isResult(_ header: JobHeader, _ view: PeerView) -> Bool {
        guard header.files?.outputs != nil else { return false }
        guard let parent = parent(of: header) else { return true }
        if header.origin?.kind != .sheet, parent.files?.outputs == nil { return false }
        return !isOfAnotherPlan(header, parent) && !hasBetterVariant(header, view)
    }

    /// Returns whether a sheet or partition belongs to another plan than the outputs of `parent` do.
    func isOfAnotherPlan(_ child: JobHeader, _ parent: JobHeader) -> Bool {
        guard let origin = child.origin, parent.files?.outputs != nil, let plan = parent.termState.plan else {
            return false
        }
        switch origin.key {
        case .partition(let key): return child.termState.plan != plan || parent.isComplete && key.hasGaps
        case .stage: return true
        case .sheet:
            // The sheet is of a run that failed, after which the outputs of an earlier run were published
            // again.
            return origin.run > parent.outputsRun
                && !variants(of: child).contains {
                    $0.origin?.key == origin.key && $0.origin?.run ?? .first <= parent.outputsRun
                }
        }
    }

    /// Variants with equal keys have equal pixels, so the one with the most replicas serves for all.
    private func hasBetterVariant(_ child: JobHeader, _ view: PeerView) -> Bool {
        func rank(_ header: JobHeader) -> (Int, Int, Int, JobID) {
            (
                header.isComplete ? 1 : 0,
                min(ReplicaSet.wanted, header.outputReplicas.count(where: view.hasSoundReplicas)),
                min(1, view.readableReplicas(among: header.outputReplicas).count), header.id
            )
        }
        return variants(of: child).contains {
            $0.origin?.key == child.origin?.key && $0.files?.outputs != nil && rank($0) > rank(child)
        }
    }
}
