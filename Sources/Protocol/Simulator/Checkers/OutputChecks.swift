import Cluster

// Checks that finished mosaics are replicated, and again after a node dies (S10 and S17 in Invariants.md).

extension Checks {
    /// The nanoseconds for which a mosaic may lack a replica: 9 s to detect a crash, one attempt to
    /// replicate, and one retry.
    private static let replicationTimeout: Int64 = 25_000_000_000

    /// S17: when a job completes, each file is on two regular nodes, unless the coordinator knows of no
    /// connected second node with free space. The check is skipped after a recent disk loss, which it may not
    /// know of.
    func checkReplicas(of header: JobHeader, by machine: Machine, _ world: World) {
        guard header.origin?.kind != .partition, let jobOutputs = header.state.outcome.outputs,
            let view = machine.node.jobs?.view,
            disturbedIdentities.isEmpty,
            observed.lastDiskLoss.map({ world.time - $0 > Self.replicationTimeout }) ?? true
        else { return }
        for outputs in [jobOutputs] + (observed.outputs[jobOutputs]?.children ?? []) {
            let replicaNodes = world.machines.filter {
                $0.work.hasOutputs(outputs) && view[$0.identity.id]?.isRenderOnlyGuest != true
            }.map(\.identity.id)
            func isConnected(_ id: NodeID) -> Bool {
                replicaNodes.isEmpty || replicaNodes.contains { view.areConnected($0, id) }
            }
            let spare = view.peers.first {
                view.isAlive($0.id) && $0.canCoordinateAndStore
                    && $0.freeBytes >= observed.outputs[outputs]?.bytes ?? 0
                    && !replicaNodes.contains($0.id) && isConnected($0.id)
            }
            if replicaNodes.count < 2, let spare {
                fail(
                    "S17",
                    "job \(header.id) is complete with files on \(replicaNodes) alone, beside \(spare.id)",
                    world.time)
            }
        }
    }

    /// S10: the outputs of an ended job are on two live disks again, also after many deaths one by one.
    /// The disks of guests count only where there are no others.
    func checkOutputReplicas(_ world: World) {
        guard isConnected(world, loss: 0.05), world.bulk.capacity == nil else {
            observed.outputsUnreplicatedSince = [:]
            return
        }
        let running = admittedMachines(world)
        let regularNodes = running.filter { !$0.isGuest }
        let durableNodes = regularNodes.isEmpty ? running : regularNodes
        let known = running.compactMap { $0.node.jobs.map { (table: $0.jobTable, view: $0.view) } }
        for id in jobIDs {
            let headers = known.compactMap { $0.table[id] }
            guard let header = headers.max(by: { $0.state < $1.state }), !header.isLive,
                let outputs = header.state.outcome.outputs,
                !known.contains(where: { $0.table.isSuperseded(header, in: $0.view) })
            else {
                observed.outputsUnreplicatedSince[id] = nil
                continue
            }
            let replicaNodes = running.filter { $0.canServe(outputs) }
            let hasSpareNode = durableNodes.contains {
                !$0.work.hasOutputs(outputs) && DiskFolder.allCases.allSatisfy($0.canWrite)
                    && !$0.node.isDraining
            }
            let copies = durableNodes.count { $0.diskFaults[.mosaics] == nil && $0.work.hasOutputs(outputs) }
            guard !replicaNodes.isEmpty, copies < 2, hasSpareNode else {
                observed.outputsUnreplicatedSince[id] = nil
                continue
            }
            let since = max(observed.outputsUnreplicatedSince[id] ?? world.time, observed.lastDisturbance)
            observed.outputsUnreplicatedSince[id] = since
            if world.time - since > Self.replicationTimeout {
                fail(
                    "S10", "the outputs of job \(id) stay on node \(replicaNodes[0].identity.id) alone",
                    world.time
                )
            }
        }
    }
}
