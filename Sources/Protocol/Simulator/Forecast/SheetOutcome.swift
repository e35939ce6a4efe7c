public import Cluster

/// The measurements of a simulated mosaic that is split into sheets, each a separate job (ChildJobs.md,
/// Sheets).
public struct SheetOutcome: Sendable {
    /// The time from submission to the complete mosaic, or nil if the time limit was reached.
    public var makespan: Span?
    /// The makespan if all cores were always busy and transfers took no time.
    public var ideal = Span.zero
    /// Each machine's peak disk usage in bytes, for mosaics and the results of running jobs.
    public var disks: [Int] = []
    /// Bytes of job data that each machine received.
    public var received: [Double] = []
    public var violation: Violation?

    public init() {}
}

extension Simulation {
    /// Runs until the first job is complete, or `limit` after its submission.
    public static func runSheets(_ options: Options, limit: Span) -> SheetOutcome {
        let simulation = Simulation(options)
        simulation.runFaults()
        return simulation.finishSheets(limit: limit)
    }

    private func finishSheets(limit: Span) -> SheetOutcome {
        var outcome = SheetOutcome()
        guard let job = options.jobs.first else { return outcome }
        outcome.disks = world.machines.map { _ in 0 }
        let id = Workload.id(0)
        let end = (job.at + limit).nanoseconds
        while world.checks.violation == nil, world.checks.completedAt[id] == nil, world.time < end {
            world.run(until: min(end, world.time + 1_000_000_000))
            for machine in world.machines {
                outcome.disks[machine.index] = max(outcome.disks[machine.index], bytes(on: machine))
            }
        }
        outcome.makespan = world.checks.completedAt[id].map { Span(nanoseconds: $0) - job.at }
        let speeds = (0..<options.nodes).map { options.speed(of: $0) }.reduce(0, +)
        let work = job.tasks.reduce(0) { $0 + $1.seconds }
        outcome.ideal = .seconds(work / (speeds * Double(min(options.cores, options.slots))))
        outcome.received = world.bulk.ports.map(\.received)
        outcome.violation = world.checks.violation
        return outcome
    }

    /// Returns a machine's disk usage for mosaics and the results of running jobs.
    private func bytes(on machine: Machine) -> Int {
        let outputs = machine.work.outputsByJob.values.joined().reduce(0) {
            $0 + (world.checks.observed.outputs[$1]?.bytes ?? 0)
        }
        return machine.work.blobs.reduce(outputs) { sum, entry in
            guard let id = world.jobsByPlan[entry.key], world.checks.completedAt[id] == nil,
                let plan = world.plans[entry.key]
            else { return sum }
            return sum + plan.resultBytes(plan.all) * entry.value.count / max(1, plan.count)
        }
    }
}
