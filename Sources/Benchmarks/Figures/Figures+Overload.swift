public import Cluster
public import Simulator

// Measures how a simulated cluster recovers from CPU starvation. Overloaded nodes must not create work for
// each other that sustains the overload.

extension Figures {
    /// A scenario in which many nodes share few cores and receive many small jobs at once.
    public struct OverloadCase: Sendable {
        public var nodes = 20
        public var jobs = 200
        public var tasksPerJob = 3
        /// The CPU cost of the nodes' protocol steps.
        public var costs = StepCosts()
        /// The factor by which starved nodes slow down, and the duration of the starvation.
        public var slowdown = 5.0
        public var starvationSpan = Span.seconds(40)
        /// The virtual time that all jobs together may take.
        public var limit = Span.seconds(1800)

        public init() {
            costs.cores = 1
            costs.input = .seconds(0.0003)
            costs.effect = .seconds(0.00015)
        }
    }

    /// The completion times with and without starvation.
    public struct Recovery: Sendable {
        /// The seconds from the first submission until all jobs complete without starvation, or infinity.
        public var quiet = 0.0
        /// The seconds from the end of the starvation until all jobs complete, or infinity.
        public var starved = 0.0
        /// The number of coordinators that were replaced although they were alive.
        public var takeOvers = 0
    }

    /// Runs the same jobs twice: on undisturbed nodes, and on nodes that are starved when the jobs arrive.
    public static func recovery(of scenario: OverloadCase, seed: UInt64) -> Recovery {
        var recovery = Recovery()
        (recovery.quiet, _) = scenario.run(isStarved: false, seed: seed)
        (recovery.starved, recovery.takeOvers) = scenario.run(isStarved: true, seed: seed)
        return recovery
    }
}

extension Figures.OverloadCase {
    private static let begin = Span.seconds(15)

    func run(isStarved: Bool, seed: UInt64) -> (seconds: Double, takeOvers: Int) {
        var options = RunOptions()
        options.nodes = nodes
        options.seed = seed
        options.stepCosts = costs
        options.slots = 1
        options.cores = 1
        options.checks = false
        var chance = SeededGenerator(seed: seed ^ 0x6372_6F77_64)
        options.jobs = (0..<jobs).map { number in
            let tasks = (0..<tasksPerJob).map { _ in 0.05 + 0.1 * chance.unit() }
            let at = Self.begin + chance.span(from: .zero, to: .seconds(10))
            return Workload(at: at, machine: number % nodes, costs: tasks)
        }
        let starvationEnd = Self.begin + (isStarved ? starvationSpan : .zero)
        if isStarved {
            options.extra = (0..<nodes).flatMap { index in
                [
                    ScheduledFault(at: Self.begin, .starve(index, slowdown)),
                    ScheduledFault(at: starvationEnd, .starve(index, 1)),
                ]
            }
        }
        options.faultSpan = starvationEnd
        let simulation = Simulation(options)
        simulation.runFaults()
        while simulation.completedJobs < jobs {
            guard simulation.elapsed < starvationEnd + limit else {
                return (.infinity, takeOvers(simulation))
            }
            simulation.run(for: .seconds(1))
        }
        return ((simulation.elapsed - starvationEnd).seconds, takeOvers(simulation))
    }

    /// Counts the changes of coordinator. A job starts in term 1, and each takeover adds one.
    private func takeOvers(_ simulation: Simulation) -> Int {
        (0..<jobs).reduce(0) { sum, number in
            let known = (0..<nodes).compactMap {
                simulation.jobs(on: $0)?.jobTable[Workload.id(number)]?.term.counter
            }
            return sum + Int(known.max() ?? 1) - 1
        }
    }
}
