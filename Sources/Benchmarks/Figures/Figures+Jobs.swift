public import Cluster
public import Simulator

// Measures for `scripts/bench protocol` how well work stealing keeps simulated machines busy.

extension Figures {
    /// The cluster and the job of one benchmark.
    public struct JobCase: Sendable {
        public var nodes = 4
        public var tasksPerNode = 64
        public var costs = TaskCosts()
        public var speeds = [1.0]
        /// The number of tasks that a node runs at a time, and the number that compute at a time.
        public var slots = 1
        public var cores = 1
        public var link: LinkCapacity?
        /// The index of the machine that stores the scenes, or nil if every node has them.
        public var inputsAt: Int?
        public var loss = 0.0
        public var extra: [ScheduledFault] = []
        /// The virtual time that the job may take.
        public var limit = Span.seconds(3600)

        public init() {}

        /// Returns the run's options. The network is a quiet LAN with 0.1 ms latency and 0.05 ms mean jitter.
        func options(seed: UInt64) -> RunOptions {
            var options = Figures.faultFreeOptions(nodes, loss, seed)
            options.network.latency = .milliseconds(1) * 0.1
            options.network.jitter = .milliseconds(1) * 0.05
            options.faultSpan = .seconds(2)
            options.configuration.link = LinkMeasure(roundTrip: .milliseconds(1), bytesPerSecond: 0)
            options.slots = slots
            options.cores = cores
            options.speeds = speeds
            options.link = link
            options.extra = extra
            let tasks = costs.tasks(nodes * tasksPerNode, seed: seed)
            var chance = SeededGenerator(seed: seed ^ 0x7375_626D)
            options.jobs = [
                Workload(
                    at: .seconds(3), machine: chance.below(nodes), tasks: tasks, inputsAt: inputsAt)
            ]
            return options
        }
    }

    /// Simulates the job with one seed and returns its measurements.
    public static func job(_ job: JobCase, seed: UInt64) -> JobOutcome {
        Simulation.runJob(job.options(seed: seed), limit: job.limit)
    }
}
