public import Cluster

/// How a mosaic in sheets went (Jobs.md, Sheets).
public struct SheetOutcome: Sendable {
    /// From the submission to the complete mosaic; nil: not within the time that was given.
    public var makespan: Span?
    /// The same if all cores computed without a pause, and nothing had to be sent.
    public var ideal = Span.zero
    /// The most bytes that each machine had on its disk: mosaics, and results of jobs at work.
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
        simulation.strike()
        return simulation.finishSheets(limit: limit)
    }

    private func finishSheets(limit: Span) -> SheetOutcome {
        var outcome = SheetOutcome()
        guard let job = options.jobs.first else { return outcome }
        outcome.disks = world.machines.map { _ in 0 }
        let (id, end) = (Workload.id(0), (job.at + limit).nanoseconds)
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

    /// Of mosaics, and of the results of jobs at work.
    private func bytes(on machine: Machine) -> Int {
        world.planOwners.reduce(0) { sum, owned in
            guard let plan = world.plans[owned.key] else { return sum }
            let size = plan.resultBytes(plan.all)
            guard world.checks.completedAt[owned.value] == nil else {
                return sum + (machine.work.outputsByJob[owned.value] == nil ? 0 : size)
            }
            return sum + size * (machine.work.blobs[owned.key]?.count ?? 0) / max(1, plan.count)
        }
    }
}
