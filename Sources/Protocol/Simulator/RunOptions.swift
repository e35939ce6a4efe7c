public import Cluster

/// The parameters of a simulation run. Equal options give identical runs (S14 in Invariants.md).
public struct RunOptions: Sendable {
    public var nodes = 5
    public var seed: UInt64 = 1
    /// The duration of the phase in which faults are injected.
    public var faultSpan = Span.seconds(120)
    /// The time that the cluster may take to converge after the faults.
    public var convergenceSpan = Span.seconds(180)
    /// The time that jobs may take to end. It includes the 15 minutes that they wait for missing inputs.
    public var jobSpan = Span.seconds(1500)
    /// The number of seed nodes, through which the others join. They are the first machines.
    public var seeds = 3
    /// The number of regular nodes; the rest are guests. With nil, only a fault schedule adds guests.
    public var hosts: Int?
    /// Nodes start within this time.
    public var joinSpan = Span.seconds(2)
    /// Whether all nodes know each other from the start.
    public var warm = false
    /// Kinds of faults that are mixed in.
    public var kinds: [ScheduleKind] = []
    /// The jobs that users submit.
    public var jobs: [Workload] = []
    /// The relative CPU speed of each machine. A shorter list is repeated.
    public var speeds = [1.0]
    /// Tasks that a node runs at a time, and how many of them compute at a time.
    public var slots = 2
    public var cores = 2
    /// The Python environment of each machine that has one, by the machine's number.
    public var pythons: [Int: UInt64] = [:]
    /// The CPU cost of protocol steps, or nil if they take no time.
    public var stepCosts: StepCosts?
    /// The CPU cost of planning, transfers and assembly, or nil if they take no time.
    public var dataCosts: DataCosts?
    /// Each machine's bandwidth for bulk data, or nil if it is unlimited.
    public var link: LinkCapacity?
    /// Faults to inject in addition to the random ones.
    public var extra: [ScheduledFault] = []
    /// Faults and jobs that are left out.
    public var without: Set<Omission> = []
    public var network = NetworkConditions()
    public var configuration = Configuration()
    /// A deliberate bug in the protocol, which the checks should find.
    public var fault: DeliberateFault?
    /// Whether safety is checked after every event; figures of large clusters are measured without.
    public var checks = true
    /// Whether the last inputs are kept for the report.
    public var logsInputs = false

    public init() {}

    /// The speed of a machine's processor.
    func speed(of machine: Int) -> Double { speeds.isEmpty ? 1 : speeds[machine % speeds.count] }

    /// Whether the nodes test their connections, dial back and measure their links, as real nodes do. They do
    /// so only in runs with faults of the topology. Other runs omit this, so that recorded seeds keep their
    /// runs.
    var testsConnections: Bool {
        kinds.contains(.topology)
            || extra.enumerated().contains { position, scheduled in
                guard case .topology = scheduled.fault else { return false }
                return !without.contains(Omission("extra", position))
            }
    }

    var effectiveConfiguration: Configuration {
        var configuration = configuration
        configuration.fault = fault
        // Every virtual minute of a large cluster costs seconds, and only the length of this wait differs.
        configuration.diskProbation = min(configuration.diskProbation, .seconds(60))
        return configuration
    }

    /// These options with the guests, sheets, partitions and needs that the fault schedules call for.
    var withScheduledSetup: RunOptions {
        var options = self
        var chance = SeededGenerator(seed: seed ^ 0x7368_6565_7473)
        if kinds.contains(.guests) { options.hosts = hosts ?? FaultGenerator.hosts(among: nodes) }
        for number in jobs.indices where kinds.contains(.homes) && !kinds.contains(.sheets) {
            options.jobs[number].periods = min(jobs[number].tasks.count, 1 + chance.below(6))
        }
        for number in jobs.indices where kinds.contains(.needs) {
            options.jobs[number].stages = chance.below(3)
            options.jobs[number].inputs = (0..<number).filter { _ in chance.chance(0.7) }
            // Jobs follow each other closely, so that their inputs still run.
            if number > 0, chance.chance(0.8) {
                options.jobs[number].at = options.jobs[number - 1].at + .seconds(chance.unit())
            }
        }
        guard kinds.contains(.sheets) else { return options }
        for number in jobs.indices {
            options.jobs[number].sheets = min(jobs[number].tasks.count - 1, 1 + chance.below(8))
        }
        return options
    }

    /// Draws the options for a seed: 1–64 nodes, and 1–5 in half of the runs (Simulation.md). Runs with the
    /// schedule `firstMinutes` have two or three nodes.
    public static func mixed(seed: UInt64) -> RunOptions {
        var options = RunOptions()
        var chance = SeededGenerator(seed: seed ^ 0x6D69_7865_64)
        options.seed = seed
        options.nodes = chance.chance(0.5) ? 1 + chance.below(5) : 6 + chance.below(59)
        options.kinds = ScheduleKind.mixed(seed: seed)
        options.joinSpan = [.milliseconds(100), .seconds(5), .seconds(30)][chance.below(3)]
        let isEarly = options.kinds.contains(.firstMinutes)
        if isEarly { options.nodes = 2 + Int(seed % 2) }
        options.faultSpan = span(seed: seed, nodes: options.nodes)
        options.jobs = Workload.drawn(
            nodes: options.nodes, span: options.faultSpan, isEarly: isEarly, seed: seed)
        // One node, ten times slower than the others, may have to do all of it.
        let work = options.jobs.flatMap(\.tasks).reduce(0) { $0 + $1.seconds }
        options.jobSpan = options.jobSpan + .seconds(work * 10) + options.hangSpan
        return options
    }

    /// The worst-case delay from hanging tasks, run in turn on a node ten times slower. A node abandons a
    /// task after twenty times its expected duration, and `Failures` may need three nodes to do so.
    private var hangSpan: Span {
        guard kinds.contains(.tasks) else { return .zero }
        return faults(of: .tasks).reduce(.zero) { sum, scheduled in
            guard case .taskFault(let job, let task, .hangs(let times)) = scheduled.fault else {
                return sum
            }
            let seconds = jobs[job].tasks[task].predicted * 10 * 20
            return sum + max(.seconds(120), .seconds(seconds)) * Double(times)
        }
    }

    /// Draws the duration of the faults: two minutes, or in small clusters up to an hour, rarely two days.
    private static func span(seed: UInt64, nodes: Int) -> Span {
        var chance = SeededGenerator(seed: seed ^ 0x7370_616E)
        let draw = chance.unit()
        if nodes <= 3, draw < 0.01 { return .seconds(2 * 24 * 3600) }
        if nodes <= 16, draw < 0.06 { return .seconds(600 + chance.below(3000)) }
        return .seconds(120)
    }
}
