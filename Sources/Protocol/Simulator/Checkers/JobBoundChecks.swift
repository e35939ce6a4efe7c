import Cluster

// Runs the periodic checks of jobs, and checks that a node's job state is bounded (S11 in Invariants.md).

extension Checks {
    /// Runs all job checks. It is called each virtual second.
    func sweepJobs(_ world: World) {
        guard options.checks, !options.jobs.isEmpty else { return }
        for machine in world.machines where machine.isRunning && machine.node.jobs != nil {
            // In large clusters, each sweep covers a sixteenth of the nodes.
            if world.machines.count > 64, machine.index % 16 != sweeps % 16 { continue }
            checkLogs(of: jobIDs, machine, world)
            checkJobBounds(machine, world)
        }
        sweepLeaders(world)
        checkProgress(world)
        if options.jobs.contains(where: { $0.stages > 0 }) { checkStages(world) }
        checkOpenReplicas(world)
        checkRecords(world)
        checkOutputReplicas(world)
        checkSettledResults(world)
        checkWhenConverged(world)
    }

    /// Checks a coordinator's size limits when it fetches another blob.
    func checkBounds(of id: JobID, _ machine: Machine, _ world: World) {
        guard let jobs = machine.node.jobs, let coordinator = jobs.coordinators[id] else { return }
        check(coordinator.bounds(jobs.view), machine, world)
    }

    private func check(_ bounds: [JobBound], _ machine: Machine, _ world: World) {
        for bound in bounds where bound.count > bound.limit {
            fail(
                "S11", "node \(machine.identity.id): \(bound.count) \(bound.what), above \(bound.limit)",
                world.time)
        }
    }

    private func checkJobBounds(_ machine: Machine, _ world: World) {
        check(machine.node.jobBounds, machine, world)
        for header in machine.node.jobs?.jobTable.all ?? [] {
            if let flaw = header.flaw {
                fail("S11", "node \(machine.identity.id) holds a header with \(flaw)", world.time)
            }
        }
    }
}
