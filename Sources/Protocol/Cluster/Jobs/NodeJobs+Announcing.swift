// This extension tells other nodes of changed headers. The progress of a running job's children goes through
// that job's coordinator, as does the job's own in a large cluster. Everything else is gossiped
// (ChildJobs.md).

extension NodeJobs {
    /// Announces a changed header.
    ///
    /// - Parameter isReceived: whether another node has made the change, and so has announced it.
    mutating func announce(_ rumour: JobRumour, isReceived: Bool, _ now: Instant) -> [JobAction] {
        guard let header = jobTable[rumour.job] else { return [] }
        if !header.isLive { headerRelay.forget(header.id) }
        guard let relay = relayNode(of: header) else {
            // Nodes must know the children before they hear that the parent has moved on.
            return (header.term.node == me ? relayHeaders(now) : []) + [.rumour(rumour)]
        }
        guard relay == me else {
            return isReceived ? [] : applyTableActions(jobTable.send([header.id], to: relay, now), now)
        }
        // No other node can work on a sheet before it is planned.
        let isStarting = header.isLive && [.accepted, .planning].contains(header.termState.phase)
        // Idle nodes do not poll a sheet in most other phases, so they must hear when it returns to work.
        let isAtWork = [.running, .assembling].contains(header.termState.phase)
        if !isAtWork { headerRelay.forget(header.id) }
        if view.isLarge, header.origin == nil {
            headerRelay.add(header.id, now: now)
            // All nodes wait for the job to start, and the overview needs all sheets. Neither waits for the
            // next batch.
            let startsOverview = header.termState.sheets != nil && !header.waitsForSheets
            return isAtWork && (headerRelay.isMilestone(header) || startsOverview) ? relayHeaders(now) : []
        }
        let isDetail = view.isLarge && header.origin != nil && isAtWork && !headerRelay.isMilestone(header)
        if !isStarting, !isDetail { headerRelay.add(header.id, now: now) }
        return []
    }

    /// Whether the job tables of a large cluster differ all the time, in details of its running sheets.
    var lagsBehindSheets: Bool {
        view.isLarge && takeoverMonitors.keys.contains { jobTable.parentID(of: $0) != nil }
    }

    /// Sends the collected headers to all other nodes.
    mutating func relayHeaders(_ now: Instant) -> [JobAction] {
        let jobs = headerRelay.batch(for: view.peers.count, slack: view.heartbeatSlack * 0.4, now: now)
        guard !jobs.isEmpty else { return [] }
        let messages = jobTable.messages(withHeadersOf: jobs, now)
        return view.peers.filter { $0.id != me && $0.status.isPresent }.flatMap { peer in
            messages.map { .exchange($0, to: peer.id) }
        }
    }

    /// Sends a job's new coordinator the children of this node, which the last one may not have passed on.
    mutating func reportChildren(to parent: JobHeader, _ now: Instant) -> [JobAction] {
        let local = jobTable.children(of: parent.id).filter {
            $0.term.node == me || $0.outputReplicas.contains(me)
        }
        guard parent.term.node != me else {
            for child in local { headerRelay.add(child.id, now: now) }
            return []
        }
        return applyTableActions(jobTable.send(local.map(\.id), to: parent.term.node, now), now)
    }

    /// Returns the coordinator that passes a header on, or nil if it is gossiped. In a faulty
    /// network a coordinator may not reach every node.
    func relayNode(of header: JobHeader) -> NodeID? {
        let countsSheets =
            header.waitsForSheets && header.termState.phase == .running && header.termState.sheets?.ended != 0
        let relaysItself = countsSheets || view.isLarge && header.origin == nil
        guard let parent = relaysItself ? header : jobTable.parent(of: header), parent.isLive,
            !header.isDeleted, let relay = view[parent.term.node],
            relay.status.isPresent, relay.start == parent.term.start,
            // A large cluster nearly always has some fault, and would drown in the gossip.
            view.isLarge ? view.isConnected(relay.id) : !view.hasNetworkFaults && relay.status == .alive
        else { return nil }
        return relay.id
    }
}
