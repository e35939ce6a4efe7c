// A partition is a group of a job's output files that one node, its home node, assembles. This extension does
// that node's part, and enters the finished files into the job table (ChildJobs.md, Partitions).

extension NodeJobs {
    /// The coordinator wants a partition assembled here. It repeats the order until it sees the files in the
    /// job table.
    mutating func assemble(_ order: PartitionOrder, of parent: JobHeader, now: Instant) -> [JobAction] {
        guard parent.isLive, parent.termState.plan == order.plan else { return [] }
        let child = jobTable.children(of: parent.id).first {
            $0.origin?.key == .partition(order.key) && records[$0.id]?.outputs.isEmpty == false
        }
        if let child, view.hasSoundReplicas(me) {
            return announce(partition: child) + listAsReplicaNode(child, now)
        }
        let origin = ChildOrigin(
            parent: parent.id, number: order.number, key: .partition(order.key), run: parent.state.run)
        guard assemblies[origin] == nil else { return [report(order, nil, parent)] }
        guard view.localPeer.canCoordinateAndStore, view.localPeer.fingerprint == parent.termState.fingerprint
        else {
            return [
                report(
                    order, PartitionFailure(reason: "node \(me) cannot assemble output files for this job"),
                    parent)
            ]
        }
        assemblies[origin] = order
        return [.assemblePartition(origin, order)]
    }

    /// The files of a partition are on our disk, under the id that `ChildOrigin.partitionID` gives.
    public mutating func partitionAssembled(_ origin: ChildOrigin, outputs: Digest, now: Instant)
        -> [JobAction]
    {
        guard let order = assemblies.removeValue(forKey: origin), let parent = jobTable[origin.parent] else {
            return []
        }
        let id = origin.partitionID(outputs: outputs)
        if let known = jobTable[id], known.isDeleted { return [.erase(known)] }
        // Nobody coordinates a partition, so its header has a term that no node uses.
        var termState = TermState(term: Term(counter: 0, node: parent.term.node, start: 0))
        termState.phase = .ended
        termState.plan = order.plan
        termState.fingerprint = view.localPeer.fingerprint
        var header = JobHeader(
            id: id, title: "partition \(order.number) of job \(parent.id)", request: parent.request,
            termState: termState,
            state: RunState(run: .first, outcome: .complete(outputs: outputs), author: termState.term),
            origin: origin)
        header.owner = parent.owner
        records[id, default: JobRecord()].addOutputs(outputs)
        records[id]?.preferredReplica = order.replica
        let actions = jobTable[id] == nil ? applyTableActions(jobTable.update(header, now: now), now) : []
        guard let known = jobTable[id], !known.isDeleted else { return actions }
        return actions + announce(partition: known) + listAsReplicaNode(known, now)
            + reviewLocalReplica(jobTable[id] ?? known, now)
    }

    /// A partition could not be assembled, or its job has ended.
    public mutating func partitionFailed(_ origin: ChildOrigin, _ failure: PartitionFailure, now: Instant)
        -> [JobAction]
    {
        guard let order = assemblies.removeValue(forKey: origin), let parent = jobTable[origin.parent],
            parent.isLive
        else { return [] }
        return deliverLocally([report(order, failure, parent)], now)
    }

    /// Returns whether this node copies all results of a job to itself.
    func gathersResults(of job: JobID) -> Bool { coordinators[job]?.results?.staysInPlace == false }

    /// Returns whether the free slots are taken by this node's own sheets or partitions of a mosaic. It
    /// steals no tasks of that mosaic then, because their results would have to cross the network.
    public func isBusyAtHome(with header: JobHeader) -> Bool {
        var busy = assemblies.keys.count { $0.parent == header.id }
        if let parent = header.origin?.parent, header.term.node != me {
            for child in coordinators.values.map(\.header)
            where child.origin?.parent == parent && child.isLive {
                if [.accepted, .planning].contains(child.termState.phase), child.term.counter == 1 {
                    return true
                }
                // The tasks of other sheets would wait as well, and a slow server would make every node poll
                // them.
                if view.isLarge, worker.isStalled(child.id) { return true }
                if child.termState.phase == .assembling { busy += 1 }
            }
        }
        return busy > 0 && busy >= worker.idleSlots
    }

    private func report(_ order: PartitionOrder, _ failure: PartitionFailure?, _ parent: JobHeader)
        -> JobAction
    {
        .send(message(parent, .report(.partition(key: order.key, failure))), to: parent.term.node)
    }

    /// Sends the header of a partition to the coordinator that waits for it, ahead of the gossip.
    func announce(partition header: JobHeader) -> [JobAction] {
        guard let origin = header.origin, origin.kind == .partition, let parent = jobTable[origin.parent],
            parent.isLive, parent.term.node != me
        else { return [] }
        return [.send(message(header, .peer(.header(header))), to: parent.term.node)]
    }
}
