// What a home node does: it assembles a partition, and enters the files into the book (Jobs.md, Partitions).

extension NodeJobs {
    /// The coordinator wants a partition assembled here. It repeats the order until it sees the files in the
    /// book.
    mutating func assemble(_ order: PartitionOrder, of whole: JobHeader, now: Instant) -> [JobAction] {
        guard whole.isLive, whole.reign.plan == order.plan else { return [] }
        let own = book.partitions(of: whole.id).first {
            $0.sheet?.key == order.key && records[$0.id]?.outputs != nil
        }
        if let own { return announce(partition: own) + nameOurselves(own, now) }
        let origin = SheetOrigin(whole: whole.id, number: order.number, key: order.key, run: whole.state.run)
        guard assemblies[origin] == nil else { return [report(order, nil, whole)] }
        guard view.own.takesRoles, view.own.fingerprint == whole.reign.fingerprint else {
            return [
                report(order, PartitionFailure(reason: "node \(me) accepts no partition of this job"), whole)
            ]
        }
        assemblies[origin] = order
        return [.assemblePartition(origin, order)]
    }

    /// The files of a partition are on our disk, under the id that `SheetOrigin.partitionID` gives.
    public mutating func partitionAssembled(_ origin: SheetOrigin, outputs: Digest, now: Instant)
        -> [JobAction]
    {
        guard let order = assemblies.removeValue(forKey: origin), let whole = book[origin.whole] else {
            return []
        }
        let id = origin.partitionID(outputs: outputs)
        if let known = book[id], known.isDeleted { return [.erase(known)] }
        // Nobody coordinates a partition, so its header has a term that no node uses.
        var reign = Reign(term: Term(counter: 0, node: whole.term.node, start: 0))
        (reign.phase, reign.plan, reign.fingerprint) = (.ended, order.plan, view.own.fingerprint)
        var header = JobHeader(
            id: id, title: "partition \(order.number) of job \(whole.id)", request: whole.request,
            reign: reign,
            state: RunState(run: .first, manifest: .complete(outputs: outputs), author: reign.term),
            sheet: origin)
        header.owner = whole.owner
        records[id, default: JobRecord()].outputs = outputs
        if let replica = order.replica { outputCopies.prefer(replica, for: id) }
        let actions = book[id] == nil ? map(book.update(header, now: now), now) : []
        guard let known = book[id], !known.isDeleted else { return actions }
        return actions + announce(partition: known) + nameOurselves(known, now)
    }

    /// A partition could not be assembled, or its job has ended.
    public mutating func partitionFailed(_ origin: SheetOrigin, _ failure: PartitionFailure, now: Instant)
        -> [JobAction]
    {
        guard let order = assemblies.removeValue(forKey: origin), let whole = book[origin.whole], whole.isLive
        else { return [] }
        return settle([report(order, failure, whole)], now)
    }

    /// Returns whether this node copies all results of a job to itself.
    func gathersResults(of job: JobID) -> Bool { coordinators[job]?.results?.staysInPlace == false }

    /// Returns whether the free slots are taken by this node's own sheets or partitions of a mosaic. It
    /// steals no tasks of that mosaic then, because their results would have to cross the network.
    public func isBusyAtHome(with header: JobHeader) -> Bool {
        var busy = assemblies.keys.count { $0.whole == header.id }
        if let whole = header.sheet?.whole, header.term.node != me {
            for own in coordinators.values.map(\.header) where own.sheet?.whole == whole && own.isLive {
                if [.accepted, .planning].contains(own.reign.phase), own.term.counter == 1 { return true }
                if own.reign.phase == .assembling { busy += 1 }
            }
        }
        return busy > 0 && busy >= worker.idleSlots
    }

    private func report(_ order: PartitionOrder, _ failure: PartitionFailure?, _ whole: JobHeader)
        -> JobAction
    {
        .send(message(whole, .report(.partition(key: order.key, failure))), to: whole.term.node)
    }

    /// Sends the header of a partition to the coordinator that waits for it, ahead of the gossip.
    func announce(partition header: JobHeader) -> [JobAction] {
        guard let origin = header.sheet, origin.isPartition, let whole = book[origin.whole], whole.isLive,
            whole.term.node != me
        else { return [] }
        return [.send(message(header, .talk(.header(header))), to: whole.term.node)]
    }

}
