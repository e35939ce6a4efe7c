import Cluster

// S10 for finished mosaics: what one death leaves on a single disk is copied before the next.

extension Checks {
    /// How long a mosaic may be on one live disk while another node could take it: until a silent death is
    /// known (9 s), the first attempt, and one more when the first request was lost.
    private static let copiedWithin: Int64 = 25_000_000_000

    /// S17: when a job becomes complete, each of its files is on the disks of two regular nodes, unless its
    /// coordinator knows of no second one with room. The loss of a disk may still be unknown to it.
    func checkReplicas(of header: JobHeader, by machine: Machine, _ world: World) {
        guard header.sheet?.isPartition != true, let own = header.state.manifest.outputs,
            let view = machine.node.jobs?.view,
            disturbedIdentities.isEmpty, watch.diskLost.map({ world.time - $0 > Self.copiedWithin }) ?? true
        else { return }
        for outputs in [own] + (watch.outputs[own]?.children ?? []) {
            let holders = world.machines.filter {
                $0.work.hasOutputs(outputs) && view[$0.identity.id]?.onlyRenders != true
            }.map(\.identity.id)
            let spare = view.peers.first {
                view.isAlive($0.id) && $0.takesRoles && $0.freeBytes >= watch.outputs[outputs]?.bytes ?? 0
                    && !holders.contains($0.id)
            }
            if holders.count < 2, let spare {
                fail(
                    "S17", "job \(header.id) is complete with files on \(holders) alone, beside \(spare.id)",
                    world.time)
            }
        }
    }

    /// S10: the outputs of an ended job are on two live disks again, also after many deaths one by one.
    /// The disks of guests count only where there are no others.
    func checkOutputCopies(_ world: World) {
        guard isConnected(world, loss: 0.05), world.bulk.capacity == nil else {
            watch.single = [:]
            return
        }
        let running = counted(world)
        let hosts = running.filter { !$0.isGuest }
        let lasting = hosts.isEmpty ? running : hosts
        for id in jobIDs {
            let headers = running.compactMap { $0.node.jobs?.book[id] }
            guard let header = headers.max(by: { $0.state < $1.state }), !header.isLive,
                let outputs = header.state.manifest.outputs
            else {
                watch.single[id] = nil
                continue
            }
            let holders = running.filter { $0.work.hasOutputs(outputs) }
            let hasHelper = lasting.contains {
                !$0.work.hasOutputs(outputs) && !$0.disk.isFull && !$0.node.isDraining
            }
            let copies = lasting.count { $0.work.hasOutputs(outputs) }
            guard !holders.isEmpty, copies < 2, hasHelper else {
                watch.single[id] = nil
                continue
            }
            let since = max(watch.single[id] ?? world.time, watch.disturbed)
            watch.single[id] = since
            if world.time - since > Self.copiedWithin {
                fail(
                    "S10", "the outputs of job \(id) stay on node \(holders[0].identity.id) alone", world.time
                )
            }
        }
    }
}
