// These rules keep tasks and data away from pairs of nodes that cannot connect, and from slow links
// (Networks.md).

extension Peer {
    /// Whether no other node can dial this one.
    var isDialOnly: Bool { reachability?.isDialOnly == true }

    /// Returns whether two nodes can exchange tasks and data.
    func isConnected(to other: Peer) -> Bool {
        NetworkNode(id, reachability).isConnected(to: NetworkNode(other.id, other.reachability))
    }
}

extension PeerView {
    /// Returns whether two nodes can exchange tasks and data, as far as is known.
    public func areConnected(_ one: NodeID, _ other: NodeID) -> Bool {
        guard hasNetworkFaults, let one = self[one], let other = self[other] else { return true }
        return one.isConnected(to: other)
    }

    /// Returns whether this node can exchange tasks and data with another.
    public func isConnected(_ id: NodeID) -> Bool { areConnected(me, id) }

    /// Returns whether a node is behind a firewall: some live node that it can dial cannot dial it. Nodes
    /// behind the same firewall dial each other, so they are not dial-only.
    func isBehindFirewall(_ peer: Peer) -> Bool {
        guard hasNetworkFaults else { return false }
        let node = NetworkNode(peer.id, peer.reachability)
        return peer.isDialOnly
            || peers.contains {
                isAlive($0.id) && $0.reachability?.undialable[peer.id] != nil
                    && node.canDial(NetworkNode($0.id, $0.reachability))
            }
    }

    /// Returns whether a node is connected neither to this one nor to any that could relay a probe.
    func isCutOff(_ id: NodeID) -> Bool {
        !isConnected(id)
            && !peers.contains { isAliveOrSuspect($0.id) && isConnected($0.id) && areConnected($0.id, id) }
    }

    /// Returns whether a job is complete, and this node can read its outputs from a sound disk.
    func canReadOutputs(of job: JobHeader) -> Bool {
        job.isComplete && job.outputReplicas.contains { hasSoundReplicas($0) && isConnected($0) }
    }

    /// Returns those of `nodes` that are alive, but not connected to this one.
    func unconnected(among nodes: [NodeID]) -> [NodeID] { nodes.filter { isAlive($0) && !isConnected($0) } }

    /// Names the link to the first of `nodes` that is alive but not connected, or returns nil.
    func missingLink(toAnyOf nodes: [NodeID]) -> JobReason? {
        unconnected(among: nodes).first.map { .noLink(between: me, and: $0) }
    }

    /// Returns those of `nodes` that are connected to a live node with a sheet's scenes, or all if none is.
    func withAccess(_ nodes: [NodeID], to sheet: PlannedSheet) -> [NodeID] {
        guard hasNetworkFaults else { return nodes }
        let able = nodes.filter { node in sheet.readers.contains { isAlive($0) && areConnected(node, $0) } }
        return able.isEmpty ? nodes : able
    }

    /// Returns whether the link to a node is slow, or is being measured for the first time.
    public func isSlow(_ id: NodeID) -> Bool { linkRates.slow[id] != nil }

    /// Returns whether the first measurement of the link to a node is under way.
    public func isBeingMeasured(_ id: NodeID) -> Bool { linkRates.slow[id]?.bytesPerSecond == 0 }

    /// Returns those of `candidates` that are connected to more live nodes than this one is.
    func betterConnected(among candidates: [Peer]) -> [NodeID] {
        guard hasNetworkFaults else { return [] }
        let live = peers.filter { isAlive($0.id) }
        func lacking(_ peer: Peer) -> Int { live.count { !peer.isConnected(to: $0) } }
        let lackingHere = lacking(localPeer)
        return lackingHere == 0 ? [] : candidates.filter { lacking($0) < lackingHere }.map(\.id)
    }

    /// Leaves out the nodes behind slow links, unless there are no others or only they have some of the
    /// plan's scenes.
    func withoutSlowNodes(_ nodes: [NodeID], for plan: JobPlan) -> [NodeID] {
        guard !linkRates.slow.isEmpty else { return nodes }
        let near = Set(nodes.filter { !isSlow($0) })
        guard !near.isEmpty else { return nodes }
        let readers = plan.inputs.map(\.readers).filter { $0.isDisjoint(with: near) }
        return nodes.filter { node in near.contains(node) || readers.contains { $0.contains(node) } }
    }

    /// Returns the tasks whose main inputs a node can neither read nor fetch.
    func tasksOutOfReach(of node: NodeID, in plan: JobPlan) -> TaskSet {
        guard hasNetworkFaults else { return TaskSet() }
        return zip(plan.inputs, plan.tasksByInput).reduce(TaskSet()) { all, pair in
            let (group, tasks) = pair
            return group.readers.contains(node) || areConnected(node, group.provider) ? all : all.union(tasks)
        }
    }
}

extension JobReason {
    /// Says that a job needs a node to which its coordinator has no connection.
    static func noLink(between coordinator: NodeID, and node: NodeID) -> JobReason {
        JobReason(
            "waiting for a connection between node \(coordinator) and node \(node); `arbutus members` says "
                + "what is wrong with it", code: .waitingForLink, nodes: [coordinator, node])
    }
}
