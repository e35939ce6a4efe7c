public import Cluster

/// The measurements of the first job of a simulation, which benchmarks and run-time forecasts use.
public struct JobOutcome: Sendable {
    /// The time from submission to published outputs, or nil if the time limit was reached.
    public var makespan: Span?
    /// The time from the first start of a task to the last result.
    public var computing: Span?
    /// The CPU seconds of all tasks on a reference core (speed 1), each task counted once.
    public var work = 0.0
    /// The sum of the relative speeds of all cores.
    public var speed = 0.0
    /// The duration of the longest task on the fastest core.
    public var longestTask = Span.zero
    public var tasks = 0
    public var taskRuns = 0
    public var steals = 0
    /// The CPU seconds on a reference core that gave no new result: in tasks that were rerun because they
    /// seemed stuck (rescue), in tasks with a speculative copy, and in others.
    public var wastedByRescue = 0.0
    public var wastedBySpeculation = 0.0
    public var wastedOtherwise = 0.0
    /// The seconds that workers waited for each grant of tasks after running out of work.
    public var waits: [Double] = []
    /// Bytes of job data that each machine sent and received, and of control traffic that it sent.
    public var sent: [Double] = []
    public var received: [Double] = []
    public var control: [Double] = []
    /// The bytes of `Workload.downloads` that all machines together have fetched, from servers or each other.
    public var downloadedBytes = 0
    /// Tasks without a result at the end.
    public var lostTasks = 0
    public var falseDeaths = 0
    public var detections: [(kind: String, span: Span)] = []
    public var violation: Violation?
    public var events = 0

    public init() {}

    /// Total work ÷ (speed × time), of the phase in which tasks are computed (Simulation.md).
    public var efficiency: Double {
        guard let computing, computing > .zero, speed > 0 else { return 0 }
        return work / (speed * computing.seconds)
    }

    /// The efficiency over the whole makespan, including acknowledgement, planning and assembly.
    public var wholeEfficiency: Double {
        guard let makespan, makespan > .zero, speed > 0 else { return 0 }
        return work / (speed * makespan.seconds)
    }

    /// The highest efficiency that any schedule could reach, given the longest task.
    public var efficiencyBound: Double {
        let ideal = work / speed
        return ideal > 0 ? ideal / max(ideal, longestTask.seconds) : 1
    }

    /// The fraction of the work that was repeated to rescue stuck tasks.
    public var rescueShare: Double { wastedByRescue / max(work, 1e-9) }
    /// The fraction of the work that was repeated by speculation or by accident.
    public var duplicateShare: Double { (wastedBySpeculation + wastedOtherwise) / max(work, 1e-9) }
}

extension Simulation {
    /// Runs until the first job is published, or `limit` after its submission.
    public static func runJob(_ options: Options, limit: Span) -> JobOutcome {
        let simulation = Simulation(options)
        simulation.runFaults()
        return simulation.finishJob(limit: limit)
    }

    /// Continues the simulation until the first job ends.
    func finishJob(limit: Span) -> JobOutcome {
        guard let job = options.jobs.first else { return JobOutcome() }
        let end = (job.at + limit).nanoseconds
        let id = Workload.id(0)
        while world.checks.violation == nil, world.checks.completedAt[id] == nil, world.time < end {
            world.run(until: min(end, world.time + 500_000_000))
        }
        return outcome(of: id, job)
    }

    private func outcome(of id: JobID, _ job: Workload) -> JobOutcome {
        var outcome = JobOutcome()
        let meter = world.meter
        outcome.work = job.tasks.reduce(0) { $0 + $1.seconds }
        outcome.tasks = job.tasks.count
        let speeds = (0..<options.nodes).map { options.speed(of: $0) }
        outcome.speed = speeds.reduce(0, +) * Double(min(options.cores, options.slots))
        let longest = job.tasks.map(\.seconds).max() ?? 0
        outcome.longestTask = .seconds(longest / (speeds.max() ?? 1))
        outcome.makespan = world.checks.completedAt[id].map { Span(nanoseconds: $0) - job.at }
        if let facts = meter.jobs[id], let computed = facts.computed {
            outcome.computing = Span(nanoseconds: computed - facts.running)
        }
        outcome.taskRuns = world.checks.taskRuns
        outcome.steals = meter.steals
        outcome.wastedByRescue = meter.wasted[.rescue] ?? 0
        outcome.wastedBySpeculation = meter.wasted[.speculation] ?? 0
        outcome.wastedOtherwise = meter.wasted[.other] ?? 0
        outcome.waits = meter.waits
        for part in job.downloads {
            let readers = meter.startedTasks.values.count { !$0.intersection(part.tasks).isEmpty }
            outcome.downloadedBytes += readers * part.bytes
        }
        outcome.sent = world.bulk.ports.map(\.sent)
        outcome.received = world.bulk.ports.map(\.received)
        outcome.control = world.machines.map { Double($0.datagramBytes + $0.frameBytes) }
        outcome.lostTasks = outcome.makespan == nil ? meter.jobs[id]?.left ?? job.tasks.count : 0
        let report = report()
        outcome.falseDeaths = report.falseDeaths
        outcome.detections = report.detections
        outcome.violation = report.violation
        outcome.events = report.events
        return outcome
    }
}
