// This extension connects `ReplicaReconciler` to the job table, the disk and the other nodes. A node fetches
// files when it is asked to, lists itself in the job's header, and confirms its replica to others
// (Replicas.md, Keeping two replicas).

extension NodeJobs {
    // MARK: Events of the runtime

    /// Handles the arrival of a replica of a run's outputs and manifest.
    public mutating func outputsStored(_ id: JobID, outputs: Digest, now: Instant) -> [JobAction] {
        guard let header = jobTable[id], records[id]?.isTrimming != true else { return [] }
        records[id, default: JobRecord()].addOutputs(outputs)
        // The request and plan are stored again, this time beside the outputs.
        if header.files?.outputs == outputs { gatherContents(of: id) }
        let receipt = JobAction.send(message(header, .report(.outputsKept(outputs))), to: header.term.node)
        return deliverLocally([receipt], now) + listAsReplicaNode(header, now)
    }

    /// Tells the node that asked for a replica that the copy has failed.
    func outputsNotStored(_ id: JobID, outputs: Digest, asker: NodeID) -> [JobAction] {
        jobTable[id].map { [.send(message($0, .peer(.outputsNotKept(outputs))), to: asker)] } ?? []
    }

    /// Handles a local replica that is gone or damaged beyond repair. This node unlists itself, so that the
    /// remaining replica node has a new one made.
    public mutating func outputsLost(_ id: JobID, outputs: Digest, now: Instant) -> [JobAction] {
        guard let header = jobTable[id], stores(outputs, of: id), !fault.isInjected.damagedCopiesCount else {
            return []
        }
        records[id]?.removeOutputs(outputs)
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
        let partitions = jobTable.children(.partition, of: id).filter { records[$0.id]?.stored == nil }
        return partitions.map { .persist($0, contentFrom: nil) }
            + (isAwaited ? listAsReplicaNode(header, now) : [])
            + reviewLocalReplica(jobTable[id] ?? header, now)
    }

    // MARK: Storing a replica for another node

    /// Handles a request to store a replica of a run's files.
    mutating func storeReplica(_ name: Digest, _ header: JobHeader, from peer: NodeID, now: Instant)
        -> [JobAction]
    {
        let isHeld = header.files.map { $0.name == name && holds($0, of: header.id) } ?? false
        if isHeld || stores(name, of: header.id) {
            let receipt = JobAction.send(message(header, .report(.outputsKept(name))), to: peer)
            // A rumour does not reveal a difference between replica lists of equal length, so the header is
            // sent.
            guard header.outputReplicas.contains(me) else {
                return [receipt] + (view.localPeer.isDraining ? [] : listAsReplicaNode(header, now))
            }
            return [receipt, .send(message(header, .peer(.header(header))), to: peer)]
        }
        guard view.localPeer.canCoordinateAndStore, records[header.id]?.isTrimming != true else {
            return outputsNotStored(header.id, outputs: name, asker: peer)
        }
        // A partition that is being assembled here will give the same files.
        if let origin = header.origin, assemblies[origin] != nil { return [] }
        guard name == header.request else {
            // The node that asks may do so because its own disk is bad.
            let listed = header.files?.outputs == name ? header.outputReplicas : []
            let all = [peer] + listed.filter { $0 != peer && $0 != me && view.isAlive($0) }
            let sources = all.filter(view.hasSoundReplicas) + all.filter { !view.hasSoundReplicas($0) }
            // The replica of a running job comes with its record, so that a restart finds whose files these
            // are.
            return (header.isLive ? keep(header, from: peer, now: now) : [])
                + [.replicateOutputs(header.id, name, from: sources, asker: peer)]
        }
        if header.files?.name == name { gatherContents(of: header.id) }
        return []
    }

    // MARK: Confirming a replica to another node

    /// Has the disk checked if this node is in a position to answer the question.
    mutating func check(_ question: ReplicaQuestion, about id: JobID, now: Instant) -> [JobAction] {
        if fault.isInjected.uncheckedCopiesCount { return outputsChecked(id, question, now: now) }
        return canVouch(question, about: id, now: now) ? [.checkOutputs(id, question)] : []
    }

    /// Answers a question after the disk has been checked.
    public mutating func outputsChecked(_ id: JobID, _ question: ReplicaQuestion, now: Instant) -> [JobAction]
    {
        guard let header = jobTable[id], canVouch(question, about: id, now: now) else { return [] }
        reconciler.vouched(for: id)
        let answer: JobMessage.PeerMessage =
            switch question.purpose {
            case .drain(let number): .staying(question.name, drain: number)
            case .trim(let round): .replicaConfirmed(question.name, round: round)
            }
        return [.send(message(header, .peer(answer)), to: question.asker)]
    }

    private func canVouch(_ question: ReplicaQuestion, about id: JobID, now: Instant) -> Bool {
        guard drain == nil, view.localPeer.canPromiseReplicas, let files = jobTable[id]?.files,
            files.name == question.name, holds(files, of: id)
        else { return false }
        switch question.purpose {
        case .drain: return true
        case .trim: return diskProbation.isOver(now: now)
        }
    }

    // MARK: The reconciler

    /// Tells the reconciler what this node stores of a job, and where the other replicas are.
    mutating func reconcile(_ id: JobID, _ now: Instant) {
        reconciler.update(id, to: replicaSet(of: id), view, now: now)
    }

    private func replicaSet(of id: JobID) -> ReplicaSet? {
        guard !hasObjectStore else { return nil }
        if let unpublished = coordinators[id]?.unpublishedReplicas(view) { return unpublished }
        guard !fault.isInjected.outputsNeverCopiedAgain, let header = jobTable[id], let files = header.files,
            header.outputReplicas.contains(me) || files.outputs != nil && holds(files, of: id)
        else { return nil }
        let kind: ReplicaSet.Kind =
            files.outputs == nil
            ? .contents : jobTable.isSuperseded(header, in: view) ? .superseded : .outputs
        return ReplicaSet(
            job: id, name: files.name, kind: kind, nodes: header.outputReplicas,
            preferred: header.outputReplicas == [me] ? records[id]?.preferredReplica.map { [$0] } ?? [] : [])
    }

    /// Reconciles the sheets and partitions that a changed header may supersede or bring back into use.
    mutating func reconcileRelatives(of header: JobHeader, _ now: Instant) {
        let hasChildrenToReview = !header.isLive || header.termState.phase == .accepted
        let relatives =
            jobTable.variants(of: header) + (hasChildrenToReview ? jobTable.children(of: header.id) : [])
        for relative in relatives where relative.id != header.id && reconciler.jobs.contains(relative.id) {
            reconcile(relative.id, now)
        }
    }

    /// Carries out the reconciler's actions.
    mutating func applyReconcilerActions(_ steps: [ReplicaReconciler.Action], _ now: Instant) -> [JobAction] {
        var actions: [JobAction] = []
        for step in steps {
            switch step {
            case .copy(let id, let name, let node):
                guard let header = jobTable[id] else { continue }
                // The header of a new partition has not reached the other node by gossip yet.
                let first: [JobMessage.Body] =
                    header.origin?.kind == .partition ? [.peer(.header(header))] : []
                actions += (first + [.order(.keepOutputs(name))]).map { .send(message(header, $0), to: node) }
            case .uncopyable(let id):
                actions += coordinate(id, now) { coordinator, _ in coordinator.work { $0.reassemble(&$1) } }
            case .confirm(let id, let name, let node, let round):
                guard let header = jobTable[id], !fault.isInjected.surplusCopiesStay else { continue }
                actions.append(.send(message(header, .peer(.confirmReplica(name, round: round))), to: node))
                if fault.isInjected.trimmedUnconfirmed { actions += trim(name, of: id, now) }
            case .trim(let id, let name): actions += trim(name, of: id, now)
            }
        }
        return actions
    }

    private mutating func trim(_ outputs: Digest, of id: JobID, _ now: Instant) -> [JobAction] {
        guard let header = jobTable[id], stores(outputs, of: id), diskProbation.isFolderKnown(now: now) else {
            return []
        }
        invariant(drain == nil, "node \(me) trims job \(id) while it is drained")
        records[id]?.removeOutputs(outputs)
        records[id]?.isTrimming = true
        return reviewLocalReplica(header, now) + [.removeOutputs(id, outputs)]
    }

    /// Performs the reconciler's due work, and fetches missing requests and plans.
    mutating func replicateFiles(_ now: Instant) -> [JobAction] {
        var actions = applyReconcilerActions(reconciler.advance(view, now: now), now)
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

    /// Returns the outputs of all of a job's runs that are on this node's disk.
    public func storedOutputs(of id: JobID) -> [Digest] { records[id]?.outputs ?? [] }

    /// Returns whether these outputs of a job are on this node's disk.
    public func stores(_ outputs: Digest, of id: JobID) -> Bool {
        records[id]?.outputs.contains(outputs) == true
    }

    /// Returns whether this node stores a run's outputs or, if the run has none, its request.
    func holds(_ files: RunFiles, of id: JobID) -> Bool {
        guard let outputs = files.outputs else {
            return missingContents(files, of: id).map { !$0.contains(files.request) } ?? false
        }
        return stores(outputs, of: id)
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
                header.outputReplicas.count { view.isReliable($0) && view.hasSoundReplicas($0) }
                < ReplicaSet.wanted
            let hasRecord = records[id]?.stored != nil || header.term.node == me
            let hasReplica =
                header.outputReplicas.contains(me) || holds(files, of: id)
                || files.outputs == nil && hasRecord && isUnderReplicated
            if hasReplica, missingContents(files, of: id) == nil { contentReplicator.want(id) }
            if isUnderReplicated { actions += listAsReplicaNode(header, now) }
            actions += unlistAsReplicaNode(jobTable[id] ?? header, now)
        }
        reconcile(id, now)
        return actions + reviewPublishedRun(of: id, now)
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
        if view.localPeer.isRenderOnlyGuest,
            header.outputReplicas.contains(where: { view.isReliable($0) && view.hasSoundReplicas($0) })
        {
            return []
        }
        return applyTableActions(jobTable.update(new, now: now), now) + [.persist(new, contentFrom: nil)]
            + announce(partition: new)
    }

    /// Announces that this node lacks the files of an ended job although it is listed for them, as after a
    /// disk rollback.
    private mutating func unlistAsReplicaNode(_ header: JobHeader, _ now: Instant) -> [JobAction] {
        guard let files = header.files, coordinators[header.id] == nil, header.outputReplicas.contains(me),
            !holds(files, of: header.id), files.outputs != nil || missingContents(files, of: header.id) != nil
        else { return [] }
        let new = header.removingReplicaNode(me)
        return applyTableActions(jobTable.update(new, now: now), now) + [.persist(new, contentFrom: nil)]
    }
}
