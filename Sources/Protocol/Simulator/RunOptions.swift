public import Cluster

/// What a run is made of; equal options give equal runs (S14).
public struct RunOptions: Sendable {
    public var nodes = 5
    public var seed: UInt64 = 1
    /// How long faults strike.
    public var faultSpan = Span.seconds(120)
    /// How long the healed cluster may take to come to rest.
    public var restSpan = Span.seconds(180)
    /// How long its jobs may take to end: inputs are waited for a quarter of an hour.
    public var jobSpan = Span.seconds(1500)
    /// The first so many machines are everybody's seeds.
    public var seeds = 3
    /// The machines after the first so many are guests; nil: none is, unless the schedule says so.
    public var hosts: Int?
    /// Nodes start within this time.
    public var joinSpan = Span.seconds(2)
    /// Whether the run starts with tables that are already complete, as after a long quiet time.
    public var warm = false
    /// Kinds of faults that are mixed in.
    public var kinds: [ScheduleKind] = []
    /// What users submit.
    public var jobs: [Workload] = []
    /// Of each machine's processor; a shorter list is repeated.
    public var speeds = [1.0]
    /// Tasks that a node runs at a time, and how many of them compute at a time.
    public var slots = 2
    public var cores = 2
    /// What steps cost the processors; nil: no time.
    public var stepCosts: StepCosts?
    /// What planning, transfers and assembly cost the processors; nil: no time.
    public var dataCosts: DataCosts?
    /// Each machine's link for bulk data; nil: it costs no time.
    public var link: LinkCapacity?
    /// Faults beside the mixed ones.
    public var extra: [ScheduledFault] = []
    /// Faults and jobs that are left out.
    public var without: Set<Omission> = []
    public var network = NetworkConditions()
    public var configuration = Configuration()
    /// A protocol fault that the run should find.
    public var fault: DeliberateFault?
    /// Whether safety is checked after every event; figures of large clusters are measured without.
    public var checks = true
    /// Whether the last inputs are kept for the report.
    public var remembers = false

    public init() {}

    /// The speed of a machine's processor.
    func speed(of machine: Int) -> Double { speeds.isEmpty ? 1 : speeds[machine % speeds.count] }

    var effectiveConfiguration: Configuration {
        var configuration = configuration
        configuration.fault = fault
        return configuration
    }

    /// The same with guests, and with the jobs in sheets or partitions, where the schedule says so.
    var cut: RunOptions {
        var (options, chance) = (self, SeededGenerator(seed: seed ^ 0x7368_6565_7473))
        if kinds.contains(.guests) { options.hosts = hosts ?? Draw.hosts(among: nodes) }
        for number in jobs.indices where kinds.contains(.homes) && !kinds.contains(.sheets) {
            options.jobs[number].periods = min(jobs[number].tasks.count, 1 + chance.below(6))
        }
        guard kinds.contains(.sheets) else { return options }
        for number in jobs.indices {
            options.jobs[number].sheets = min(jobs[number].tasks.count - 1, 1 + chance.below(8))
        }
        return options
    }

    /// What a seed of the mixed runs means: 1–64 nodes, half of the runs 1–5 (Simulation.md); with
    /// the first minutes among the faults, two or three.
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

    /// What hanging tasks may cost, one after the other, each on a node ten times slower: a node gives
    /// one up after twenty times what it should take there, and `Failures` may want the verdict of three.
    private var hangSpan: Span {
        guard kinds.contains(.tasks) else { return .zero }
        return faults(of: .tasks).reduce(.zero) { sum, scheduled in
            guard case .trouble(let job, let task, .hangs(let times)) = scheduled.fault else {
                return sum
            }
            let seconds = jobs[job].tasks[task].predicted * 10 * 20
            return sum + max(.seconds(120), .seconds(seconds)) * Double(times)
        }
    }

    /// Two minutes of faults; in small clusters sometimes an hour, seldom two days.
    private static func span(seed: UInt64, nodes: Int) -> Span {
        var chance = SeededGenerator(seed: seed ^ 0x7370_616E)
        let draw = chance.unit()
        if nodes <= 3, draw < 0.01 { return .seconds(2 * 24 * 3600) }
        if nodes <= 16, draw < 0.06 { return .seconds(600 + chance.below(3000)) }
        return .seconds(120)
    }
}
