// This extension replicates the files of ended runs. A node fetches them, lists itself as a replica node in
// the job's header, and asks other nodes to store further replicas (Jobs.md, Outputs).

extension NodeJobs {
    // MARK: Events of the runtime

    /// Handles the arrival of a replica of a run's outputs and manifest.
    public mutating func outputsStored(_ id: JobID, outputs: Digest, now: Instant) -> [JobAction] {
        guard let header = jobTable[id] else { return [] }
        records[id, default: JobRecord()].outputs = outputs
        // The request and plan are stored again, this time beside the outputs.
        if header.files?.outputs == outputs { gatherContents(of: id) }
        let receipt = JobAction.send(message(header, .report(.outputsKept(outputs))), to: header.term.node)
        return deliverLocally([receipt], now) + listAsReplicaNode(header, now)
    }

    /// Handles a local replica that is damaged beyond repair. This node unlists itself, so that the remaining
    /// replica node has a new one made.
    public mutating func outputsLost(_ id: JobID, outputs: Digest, now: Instant) -> [JobAction] {
        guard let header = jobTable[id], records[id]?.outputs == outputs, !fault.isInjected.damagedCopiesCount
        else {
            return []
        }
        records[id]?.outputs = nil
        return reviewLocalReplica(header, now)
    }

    /// Records that the request and plan of an ended run are on disk, except for `missing`.
    public mutating func contentsKept(
        _ id: JobID, _ files: RunFiles, missing: [Digest], now: Instant
    ) -> [JobAction] {
        contentReplicator.ended(id, isDone: missing.isEmpty || jobTable[id]?.files != files, now: now)
        guard let header = jobTable[id] else { return [] }
        guard header.files == files else { return reviewLocalReplica(header, now) }
        let isAwaited = records[id]?.awaitsContents == true
        records[id, default: JobRecord()].contents = JobRecord.Contents(files: files, missing: missing)
        records[id]?.awaitsContents = false
        // With these headers, a job's replica nodes notice after a restart that all replica nodes of a
        // partition are gone.
        let partitions = jobTable.partitions(of: id).filter { records[$0.id]?.stored == nil }
        return partitions.map { .persist($0, contentFrom: nil) }
            + (isAwaited ? listAsReplicaNode(header, now) : [])
            + reviewLocalReplica(jobTable[id] ?? header, now)
    }

    // MARK: Other nodes

    /// Handles a request to store a replica of a run's files.
    mutating func storeReplica(_ name: Digest, _ header: JobHeader, from peer: NodeID, now: Instant)
        -> [JobAction]
    {
        let isHeld = header.files.map { $0.name == name && holds($0, of: header.id) } ?? false
        if isHeld || records[header.id]?.outputs == name {
            let receipt = JobAction.send(message(header, .report(.outputsKept(name))), to: peer)
            // Gossip does not reveal a difference between replica lists of equal length, so the header is
            // sent.
            guard header.outputReplicas.contains(me) else {
                return [receipt] + (view.localPeer.isDraining ? [] : listAsReplicaNode(header, now))
            }
            return [receipt, .send(message(header, .peer(.header(header))), to: peer)]
        }
        guard view.localPeer.canCoordinateAndStore else { return [] }
        // A partition that is being assembled here will give the same files.
        if let origin = header.sheet, assemblies[origin] != nil { return [] }
        guard name == header.request else {
            // The replica of a running job comes with its record, so that a restart finds whose files these
            // are.
            return (header.isLive ? keep(header, from: peer, now: now) : []) + [
                .replicateOutputs(header.id, name, from: peer)
            ]
        }
        if header.files?.name == name { gatherContents(of: header.id) }
        return []
    }

    /// Asks other nodes to copy under-replicated files, and fetches missing requests and plans.
    mutating func replicateFiles(_ now: Instant) -> [JobAction] {
        var actions: [JobAction] = outputReplicator.advance(view, now: now).flatMap { copy -> [JobAction] in
            guard let header = jobTable[copy.job], let files = header.files else { return [] }
            // The header of a new partition has not reached the other node by gossip yet.
            let first: [JobMessage.Body] = header.sheet?.isPartition == true ? [.peer(.header(header))] : []
            return (first + [.order(.keepOutputs(files.name))]).map {
                .send(message(header, $0), to: copy.node)
            }
        }
        while let id = contentReplicator.next(now: now) {
            guard let header = jobTable[id], header.files != nil else {
                contentReplicator.forget(id)
                records[id]?.awaitsContents = false
                continue
            }
            let likelySources = Set(
                header.outputReplicas + [header.term.node] + header.termState.recordReplicas)
            let others = fault.isInjected.contentsNeverCopied ? [] : view.ranked(for: id).map(\.id)
            let sources =
                others.filter(likelySources.contains) + others.filter { !likelySources.contains($0) }
            actions.append(.keepContents(header, from: sources))
        }
        return actions
    }

    // MARK: What this node holds

    /// Returns whether this node stores a run's outputs or, if the run has none, its request.
    func holds(_ files: RunFiles, of id: JobID) -> Bool {
        guard let outputs = files.outputs else {
            return missingContents(files, of: id).map { !$0.contains(files.request) } ?? false
        }
        return records[id]?.outputs == outputs
    }

    /// Returns which of the request and plan are missing here, or nil until the runtime has checked.
    func missingContents(_ files: RunFiles, of id: JobID) -> [Digest]? {
        records[id]?.contents.flatMap { $0.files == files ? $0.missing : nil }
    }

    /// Lists or unlists this node as a replica node, according to what it stores.
    mutating func reviewLocalReplica(_ header: JobHeader, _ now: Instant) -> [JobAction] {
        guard !hasObjectStore else { return [] }
        let id = header.id
        var actions: [JobAction] = []
        if let files = header.files {
            // A node that was replaced while offline is listed again if replicas are lacking.
            let isUnderReplicated =
                header.outputReplicas.count(where: view.isReliable) < OutputReplicator.replicationFactor
            let hasRecord = records[id]?.stored != nil || header.term.node == me
            let hasReplica =
                header.outputReplicas.contains(me) || holds(files, of: id)
                || files.outputs == nil && hasRecord && isUnderReplicated
            if hasReplica, missingContents(files, of: id) == nil { contentReplicator.want(id) }
            if isUnderReplicated { actions += listAsReplicaNode(header, now) }
            actions += unlistAsReplicaNode(header, files, now)
        }
        if !fault.isInjected.outputsNeverCopiedAgain {
            outputReplicator.changed(jobTable[id] ?? header, view, now: now)
        }
        return actions
    }

    /// Fetches the request and plan. This node is listed as a replica node once they arrive or prove
    /// unavailable.
    private mutating func gatherContents(of id: JobID) {
        records[id, default: JobRecord()].awaitsContents = true
        contentReplicator.want(id)
    }

    /// Announces that this node has the files of an ended job. The header is also written to disk, since the
    /// nodes that stored the job's record may be gone.
    mutating func listAsReplicaNode(_ header: JobHeader, _ now: Instant) -> [JobAction] {
        guard !hasObjectStore, let files = header.files, holds(files, of: header.id),
            records[header.id]?.awaitsContents == false, let new = header.addingReplicaNode(me, view)
        else { return [] }
        // A guest lists itself only to let a regular node replicate the files.
        if view.localPeer.isRenderOnlyGuest, header.outputReplicas.contains(where: view.isReliable) {
            return []
        }
        return applyTableActions(jobTable.update(new, now: now), now) + [.persist(new, contentFrom: nil)]
            + announce(partition: new)
    }

    /// Announces that this node lacks the files of an ended job although it is listed for them, as after a
    /// disk rollback.
    private mutating func unlistAsReplicaNode(
        _ header: JobHeader, _ files: RunFiles, _ now: Instant
    ) -> [JobAction] {
        guard coordinators[header.id] == nil, header.outputReplicas.contains(me),
            !holds(files, of: header.id), files.outputs != nil || missingContents(files, of: header.id) != nil
        else { return [] }
        let new = header.removingReplicaNode(me)
        return applyTableActions(jobTable.update(new, now: now), now) + [.persist(new, contentFrom: nil)]
    }
}
