import Cluster

// Checks that no node idles for over a second while there is work worth taking (L7 in Invariants.md).
//
// A node is idle if for a second it has had a free slot and an empty queue, and no task has started or ended.
// It can work on a job that it knows to be running, if it has the job's engine version and free space. Work
// is worth taking if the coordinator has unclaimed tasks that the node may run, or if a steal pays
// (Stealing.md): taking half of a worker's queue saves more than twice the round trip and the transfer over
// the link at its current load. Speculative copies never count, because their gain is a guess.

extension Checks {
    private static let maxIdleTime: Int64 = 1_000_000_000
    /// Membership views should agree this many nanoseconds after the last fault.
    private static let settlingTime: Int64 = 10_000_000_000

    private static let mergeTimeout: Int64 = 20_000_000_000

    /// Returns whether all running machines reach each other in both directions and none is stalled.
    func isConnected(_ world: World, loss: Double) -> Bool {
        observed.lastTopologyFault.map { world.time - $0 > Checks.settlingTime } ?? true
            && isConnectedApartFromTopology(world, loss: loss)
    }

    /// Returns whether nothing but a `TopologyFault` keeps running machines from reaching each other.
    func isConnectedApartFromTopology(_ world: World, loss: Double) -> Bool {
        world.network.conditions.loss <= loss
            && world.network.ports.allSatisfy { $0 == VirtualNetwork.Port() }
            && world.machines.allSatisfy { !$0.isRunning || world.time >= $0.stalledUntil }
    }

    /// Runs the checks that apply only to a healed, converged cluster of up to 64 nodes.
    func checkWhenConverged(_ world: World) {
        guard world.time - observed.lastDisturbance > Checks.settlingTime, isConnected(world, loss: 0.05),
            world.machines.count <= 64, divergence(world) == nil
        else {
            observed.idleSince = [:]
            observed.rivalsSince = [:]
            return
        }
        checkIdling(world)
        checkSingleCoordinator(world)
    }

    /// L2: two coordinators of one job discover each other within two comparisons of their job tables.
    private func checkSingleCoordinator(_ world: World) {
        let running = admittedMachines(world).filter { $0.node.jobs?.coordinators.isEmpty == false }
        for id in jobIDs {
            let rivals = running.filter { $0.node.jobs?.coordinators[id]?.isOver == false }
            guard rivals.count > 1 else {
                observed.rivalsSince[id] = nil
                continue
            }
            let since = observed.rivalsSince[id] ?? world.time
            observed.rivalsSince[id] = since
            if world.time - since > Checks.mergeTimeout {
                let names = rivals.map(\.identity.id)
                fail(
                    "L2", "\(names) all coordinate job \(id), \(Checks.mergeTimeout / 1_000_000_000) s on",
                    world.time)
            }
        }
    }

    private func checkIdling(_ world: World) {
        let members = admittedMachines(world)
        for machine in members {
            guard let jobs = machine.node.jobs, jobs.worker.needsWork,
                world.time - (observed.slotsChanged[machine.index] ?? 0) >= Checks.maxIdleTime,
                let work = workWorthTaking(for: machine, jobs, among: members, world)
            else {
                observed.idleSince[machine.index] = nil
                continue
            }
            let since = observed.idleSince[machine.index] ?? world.time
            observed.idleSince[machine.index] = since
            if world.time - since > Checks.maxIdleTime {
                fail("L7", "node \(machine.identity.id) idles beside \(work)", world.time)
            }
        }
    }

    /// Describes work that `machine` should take. Locked-out nodes offer none: a clone that missed a key
    /// rotation keeps working, but only its twin can be reached under their shared ID.
    private func workWorthTaking(
        for machine: Machine, _ jobs: NodeJobs, among members: [Machine], _ world: World
    ) -> String? {
        let localNode = jobs.view.localPeer
        for id in jobIDs {
            guard let leader = observed.leaders[id], leader.running != nil, let header = jobs.jobTable[id],
                header.isLive, header.termState.fingerprint == localNode.fingerprint, localNode.hasRoom,
                !jobs.isBusyAtHome(with: header), !jobs.worker.isStalled(id)
            else { continue }
            // While regular nodes are alive, an engine that only guests have counts as missing.
            if localNode.isRenderOnlyGuest, header.termState.phase == .waitingForEngine { continue }
            // In a cluster of more than 16 nodes, an idle node polls a few sheets at a time.
            if header.origin != nil, jobs.view.peers.count > 16,
                !jobs.polledJobs(now: machine.jobTime(world.time)).contains(id)
            {
                continue
            }
            let host = world.machines[leader.machine]
            // A link counts as slow until it is measured again, and no steals go over it.
            if host.node.jobs?.view.isSlow(machine.identity.id) == true { continue }
            // A guest does not run a job itself, so the job waits until a regular node has room (S16).
            if host.node.jobs?.view.localPeer.isRenderOnlyGuest == true,
                header.termState.phase == .waitingForRoom
            {
                continue
            }
            var ask = jobs.question(about: id, now: machine.jobTime(world.time))
            if let leaderJobs = host.node.jobs, let coordinator = leaderJobs.coordinators[id],
                leaderJobs.view.localPeer.hasRoom
            {
                let free = coordinator.grantable(
                    to: machine.identity.id, ask, leaderJobs.view, now: host.jobTime(world.time))
                if !free.isEmpty { return "\(free) of job \(id), which nobody claims" }
                if coordinator.plan?.staysAtCoordinator(leaderJobs.view) == true { continue }
            }
            for other in members where other !== machine {
                guard let victim = other.node.jobs, jobs.view.isAlive(other.identity.id) else { continue }
                // Nodes only estimate bandwidth from past transfers, so a steal must pay at half the speed.
                var link = world.link(from: other, to: machine)
                link.bytesPerSecond /= 2
                ask.bytesPerSecond = link.bytesPerSecond
                let stealable = victim.wouldGive(
                    ask, of: id, to: machine.identity.id, over: link, now: other.jobTime(world.time))
                if !stealable.isEmpty {
                    return "\(stealable) of job \(id) in the queue of \(other.identity.id)"
                }
            }
        }
        return nil
    }
}
