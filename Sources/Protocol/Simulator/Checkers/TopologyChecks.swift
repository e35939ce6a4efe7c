import Cluster

// Checks what nodes make of firewalls and faulty paths: they report none that has ended, and keep a replica
// where others can fetch it (L1 and S10 in Invariants.md).

extension Checks {
    /// The nanoseconds for which outputs may be on dial-only nodes alone.
    private static let openReplicaTimeout: Int64 = 30_000_000_000

    /// Records whether the topology has a fault, or a node still acts as if it had.
    func noteTopologyFaults(_ world: World) {
        guard world.testsConnections else { return }
        let isReported = world.machines.contains {
            $0.isRunning && ($0.reachability?.hasFaults == true || $0.hasOutdatedAddress)
        }
        if isReported || !world.network.topology.isFlat(at: world.time) {
            observed.lastTopologyFault = world.time
        }
    }

    /// L1: describes a node that reports a faulty connection. A lone node has no peer to correct it, and a
    /// node that has not announced its new address really cannot be dialled.
    func outdatedFinding(_ running: [Machine]) -> String? {
        guard running.count > 1, let machine = running.first(where: { $0.reachability?.hasFaults == true }),
            let found = machine.reachability, !running.contains(where: \.hasOutdatedAddress)
        else { return nil }
        let what =
            found.isDialOnly
            ? "that nobody can dial it" : "that it cannot dial \(found.undialable.keys.sorted())"
        return "node \(machine.identity.id) still says \(what)"
    }

    /// S10: the outputs of an ended job are not on dial-only nodes alone, if an open node can copy them.
    func checkOpenReplicas(_ world: World) {
        guard !world.network.topology.firewalls.isEmpty, hasOnlyTopologyFaults(world) else {
            observed.outputsBehindFirewallsSince = [:]
            return
        }
        let running = world.machines.filter(\.isRunning)
        for id in jobIDs {
            let holders = running.filter { $0.holdsCurrentOutputs(of: id) }
            guard !holders.isEmpty, holders.allSatisfy({ $0.reachability?.isDialOnly == true }),
                let open = running.first(where: { isOpen($0, to: holders, world) })
            else {
                observed.outputsBehindFirewallsSince[id] = nil
                continue
            }
            let since = max(
                observed.outputsBehindFirewallsSince[id] ?? world.time, observed.lastDisturbance,
                observed.lastProgress)
            observed.outputsBehindFirewallsSince[id] = since
            if world.time - since > Self.openReplicaTimeout {
                fail(
                    "S10", "the outputs of job \(id) stay behind firewalls, beside node \(open.identity.id)",
                    world.time)
            }
        }
    }

    /// Returns whether a machine could store a replica, and all of `holders` know it and can dial it.
    private func isOpen(_ machine: Machine, to holders: [Machine], _ world: World) -> Bool {
        let topology = world.network.topology
        return !machine.isGuest && topology.firewalls[machine.index] == nil && !machine.hasOutdatedAddress
            && machine.reachability?.isDialOnly != true
            && holders.allSatisfy {
                topology.fault(between: $0.index, and: machine.index) == nil
                    && $0.node.membership.table[machine.identity.id]?.status == .alive
            }
    }
}

extension Machine {
    /// What the node has found out about its connections.
    var reachability: Reachability? { node.membership.localNetworkNode.reachability }

    /// Whether the node's record has another address than its machine.
    var hasOutdatedAddress: Bool { node.membership.record?.claim.address != address }

    /// Returns whether the node stores the outputs that its header of a job names, and they are in use.
    fileprivate func holdsCurrentOutputs(of id: JobID) -> Bool {
        guard let jobs = node.jobs, let header = jobs.jobTable[id], let outputs = header.files?.outputs else {
            return false
        }
        return jobs.stores(outputs, of: id) && !jobs.jobTable.isSuperseded(header, in: jobs.view)
    }
}
