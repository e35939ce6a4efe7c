// What a node does with the files of ended runs: it gathers them, says that it has them, and has others copy
// them (Jobs.md, Outputs).

extension NodeJobs {
    // MARK: Events of the shell

    /// A copy of a run's outputs and manifest is on our disk.
    public mutating func outputsStored(_ id: JobID, outputs: Digest, now: Instant) -> [JobAction] {
        guard let header = book[id] else { return [] }
        records[id, default: JobRecord()].outputs = outputs
        // Once more, so that they lie with the outputs.
        if header.files?.outputs == outputs { gatherContents(of: id) }
        let receipt = JobAction.send(message(header, .report(.outputsKept(outputs))), to: header.term.node)
        return settle([receipt], now) + nameOurselves(header, now)
    }

    /// Our copy of a run's outputs is damaged, and the shell cannot repair it. This node is no holder any
    /// more, so the other one has a new copy made.
    public mutating func outputsLost(_ id: JobID, outputs: Digest, now: Instant) -> [JobAction] {
        guard let header = book[id], records[id]?.outputs == outputs, !fault.is.damagedCopiesCount else {
            return []
        }
        records[id]?.outputs = nil
        return reviewHolding(header, now)
    }

    /// The request and the plan of an ended run are on our disk, but for those that are `missing`.
    public mutating func contentsKept(
        _ id: JobID, _ files: RunFiles, missing: [Digest], now: Instant
    ) -> [JobAction] {
        contentCopies.ended(id, isDone: missing.isEmpty || book[id]?.files != files, now: now)
        guard let header = book[id] else { return [] }
        guard header.files == files else { return reviewHolding(header, now) }
        let isAwaited = records[id]?.awaitsContents == true
        records[id, default: JobRecord()].contents = JobRecord.Contents(files: files, missing: missing)
        records[id]?.awaitsContents = false
        // With these headers, a job's holders notice after a restart that all holders of a partition are
        // gone.
        let partitions = book.partitions(of: id).filter { records[$0.id]?.stored == nil }
        return partitions.map { .persist($0, contentFrom: nil) }
            + (isAwaited ? nameOurselves(header, now) : []) + reviewHolding(book[id] ?? header, now)
    }

    // MARK: Other nodes

    /// Another node wants a copy of a run's files here.
    mutating func keepFiles(_ name: Digest, _ header: JobHeader, from peer: NodeID, now: Instant)
        -> [JobAction]
    {
        let isHeld = header.files.map { $0.name == name && holds($0, of: header.id) } ?? false
        if isHeld || records[header.id]?.outputs == name {
            let receipt = JobAction.send(message(header, .report(.outputsKept(name))), to: peer)
            // Lists of holders that are equally long are no news to anybody, so the asker may have another.
            guard header.outputHolders.contains(me) else {
                return [receipt] + (view.own.isDraining ? [] : nameOurselves(header, now))
            }
            return [receipt, .send(message(header, .talk(.header(header))), to: peer)]
        }
        guard view.own.takesRoles else { return [] }
        // A partition that is being assembled here will give the same files.
        if let origin = header.sheet, assemblies[origin] != nil { return [] }
        guard name == header.request else {
            // The replica of a running job comes with its record, so that a restart finds whose files these
            // are.
            return (header.isLive ? keep(header, from: peer, now: now) : []) + [
                .copyOutputs(header.id, name, from: peer)
            ]
        }
        if header.files?.name == name { gatherContents(of: header.id) }
        return []
    }

    /// Has other nodes copy the files that are on too few, and gathers the contents that are missing here.
    mutating func copyFiles(_ now: Instant) -> [JobAction] {
        var actions: [JobAction] = outputCopies.advance(view, now: now).flatMap { copy -> [JobAction] in
            guard let header = book[copy.job], let files = header.files else { return [] }
            // The header of a new partition has not reached the other node by gossip yet.
            let first: [JobMessage.Body] = header.sheet?.isPartition == true ? [.talk(.header(header))] : []
            return (first + [.order(.keepOutputs(files.name))]).map {
                .send(message(header, $0), to: copy.node)
            }
        }
        while let id = contentCopies.next(now: now) {
            guard let header = book[id], header.files != nil else {
                contentCopies.forget(id)
                records[id]?.awaitsContents = false
                continue
            }
            let likely = Set(header.outputHolders + [header.term.node] + header.reign.keepers)
            let others = fault.is.contentsNeverCopied ? [] : view.ranked(for: id).map(\.id)
            let sources = others.filter(likely.contains) + others.filter { !likely.contains($0) }
            actions.append(.keepContents(header, from: sources))
        }
        return actions
    }

    // MARK: What this node holds

    /// Whether this node has what a run left: its outputs, or without any the request.
    func holds(_ files: RunFiles, of id: JobID) -> Bool {
        guard let outputs = files.outputs else {
            return missingContents(files, of: id).map { !$0.contains(files.request) } ?? false
        }
        return records[id]?.outputs == outputs
    }

    /// What this node lacks of request and plan; nil until the shell has looked.
    func missingContents(_ files: RunFiles, of id: JobID) -> [Digest]? {
        records[id]?.contents.flatMap { $0.files == files ? $0.missing : nil }
    }

    /// Makes the header tell the truth about this node, after either changed.
    mutating func reviewHolding(_ header: JobHeader, _ now: Instant) -> [JobAction] {
        guard !hasObjectStore else { return [] }
        let id = header.id
        var actions: [JobAction] = []
        if let files = header.files {
            // The others replaced this node while it was away. What it has counts when they lack a copy.
            let isShort = header.outputHolders.count(where: view.isReliable) < OutputCopies.wanted
            let hasRecord = records[id]?.stored != nil || header.term.node == me
            let isHolder =
                header.outputHolders.contains(me) || holds(files, of: id)
                || files.outputs == nil && hasRecord && isShort
            if isHolder, missingContents(files, of: id) == nil { contentCopies.want(id) }
            if isShort { actions += nameOurselves(header, now) }
            actions += unnameOurselves(header, files, now)
        }
        if !fault.is.outputsNeverCopiedAgain { outputCopies.changed(book[id] ?? header, view, now: now) }
        return actions
    }

    /// This node is to be named as a holder when request and plan are here, or cannot be had.
    private mutating func gatherContents(of id: JobID) {
        records[id, default: JobRecord()].awaitsContents = true
        contentCopies.want(id)
    }

    /// Tells everybody that this node has the files of an ended job. Its header goes to our disk, too: those
    /// that kept the record may be gone.
    mutating func nameOurselves(_ header: JobHeader, _ now: Instant) -> [JobAction] {
        guard !hasObjectStore, let files = header.files, holds(files, of: header.id),
            records[header.id]?.awaitsContents == false, let new = header.naming(me, view)
        else { return [] }
        // A guest only says so that another node can copy them.
        if view.own.onlyRenders, header.outputHolders.contains(where: view.isReliable) { return [] }
        return map(book.update(new, now: now), now) + [.persist(new, contentFrom: nil)]
            + announce(partition: new)
    }

    /// Tells everybody that this node does not have the files of an ended job that others say it has: its
    /// disk was brought back to an earlier state.
    private mutating func unnameOurselves(
        _ header: JobHeader, _ files: RunFiles, _ now: Instant
    ) -> [JobAction] {
        guard coordinators[header.id] == nil, header.outputHolders.contains(me), !holds(files, of: header.id),
            files.outputs != nil || missingContents(files, of: header.id) != nil
        else { return [] }
        let new = header.unnaming(me)
        return map(book.update(new, now: now), now) + [.persist(new, contentFrom: nil)]
    }
}
