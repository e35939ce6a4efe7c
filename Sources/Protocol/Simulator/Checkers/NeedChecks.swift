import Cluster

// Checks that no job waits for a job that has ended, and that no stage outlives its parent (L15 in
// Invariants.md).

extension Checks {
    /// A stage may run for this many sweeps after its coordinator has heard of the parent's end.
    private static let orphanSweeps = 5

    func checkStages(_ world: World) {
        var orphans: [JobID: Int] = [:]
        for machine in world.machines where machine.isRunning && world.time >= machine.stalledUntil {
            guard let jobs = machine.node.jobs, machine.canWrite(.journal) else { continue }
            for id in jobs.coordinators.keys.sorted() {
                guard let stage = jobs.jobTable[id], stage.isLive, let origin = stage.origin,
                    origin.kind == .stage, let parent = jobs.jobTable[origin.parent], !parent.isLive,
                    parent.state.run >= origin.run
                else { continue }
                orphans[id] = observed.orphanedStages[id, default: 0] + 1
                if orphans[id, default: 0] > Self.orphanSweeps {
                    fail("L15", "stage \(id) outlives job \(parent.id)", world.time)
                }
            }
        }
        observed.orphanedStages = orphans
    }

    /// Returns whether a job reads a result of which some files are on no running machine, directly or
    /// through other jobs. It rightly waits for as long as that lasts.
    func waitsForOfflineResult(_ job: JobHeader, _ running: [Machine]) -> Bool {
        job.reason.code == .waitingForJob
            && job.inputs.contains { id in
                guard let table = running.first?.node.jobs?.jobTable, let input = table[id] else {
                    return false
                }
                guard let outputs = input.state.outcome.outputs, !input.isLive else {
                    return input.isLive && waitsForOfflineResult(input, running)
                }
                return ([outputs] + (observed.outputs[outputs]?.children ?? [])).contains { files in
                    !running.contains { $0.work.hasOutputs(files) }
                }
            }
    }
}
