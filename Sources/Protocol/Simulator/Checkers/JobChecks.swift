import Cluster

// Checks that after the faults stop, each job has one coordinator and ends (L2 and L3 in Invariants.md).

extension Checks {
    /// Describes the state of a job's coordinators for a failure message.
    func describeCoordinators(of id: JobID, _ world: World) -> String {
        admittedMachines(world).compactMap { machine in
            guard let coordinator = machine.node.jobs?.coordinators[id] else { return nil }
            return "; coordinator \(machine.identity.id) under \(coordinator.header.term): "
                + coordinator.description
        }.joined()
    }

    /// Returns the unmet invariant, unless every job has ended alike on all nodes, with one coordinator at
    /// most.
    func unfinishedJob(_ world: World) -> (invariant: String, what: String)? {
        let running = admittedMachines(world)
        for id in jobIDs {
            var states: [RunState] = []
            var isUndeletedSomewhere = false
            var coordinators: [NodeID] = []
            var live: (NodeID, JobHeader)?
            for machine in running {
                guard let header = machine.node.jobs?.jobTable[id] else {
                    if (acknowledgedReplicas[id] ?? 0) < 2 { continue }
                    // Durability (S10) is not promised if the job's only node failed or was locked out before
                    // the job was replicated.
                    let isKnown = running.contains { $0.node.jobs?.jobTable[id] != nil }
                    let isOnLockedOutNode = world.machines.contains { machine in
                        machine.isRunning && machine.work.hasCompleteRecord(id)
                            && !running.contains { $0 === machine }
                    }
                    if !isKnown, isOnLockedOutNode || observed.lostJobs.contains(id) { continue }
                    return ("S10", "node \(machine.identity.id) does not know the acknowledged job \(id)")
                }
                if machine.node.jobs?.coordinators[id] != nil { coordinators.append(machine.identity.id) }
                states.append(header.state)
                isUndeletedSomewhere = isUndeletedSomewhere || !header.isDeleted
                if header.isLive, live == nil { live = (machine.identity.id, header) }
            }
            let withTombstone = running.first { $0.work.headers[id]?.isDeleted == true }
            if let withTombstone, isUndeletedSomewhere {
                return (
                    "S7", "job \(id) is back, and the disk of \(withTombstone.identity.id) has it deleted"
                )
            }
            if coordinators.count > 1 { return ("L2", "\(coordinators) all coordinate job \(id)") }
            if let (node, header) = live {
                if waitsForOfflineResult(header, running) { continue }
                let phase = header.termState.phase
                return (
                    running.contains { $0.node.jobs?.coordinators[id]?.awaitsNeeds == true } ? "L15" : "L3",
                    "node \(node): job \(id) has not ended: \(phase)" + describeCoordinators(of: id, world)
                )
            }
            if let first = states.first, states.contains(where: { $0 != first }) {
                return ("L2", "job \(id) ended in different ways in different views")
            }
        }
        if let hidden = hiddenResult(running) { return ("L12", hidden) }
        return unmetFileInvariant(world) ?? wrongReplicaCount(running).map { ("L13", $0) }
    }
}
