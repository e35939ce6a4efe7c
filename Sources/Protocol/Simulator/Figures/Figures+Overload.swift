public import Cluster

// Nodes that get too little of the processor must not make work for each other that outlasts it.

extension Figures {
    /// Many nodes on few cores, to which many small jobs come at once.
    public struct Crowd: Sendable {
        public var nodes = 20
        public var jobs = 200
        public var tasksPerJob = 3
        /// Where the nodes' steps take time.
        public var costs = StepCosts()
        /// So many times slower than usual is everything while the nodes are starved, and for how long.
        public var hunger = 5.0
        public var hungrySpan = Span.seconds(40)
        /// The most virtual time from the first job to the last one's end.
        public var limit = Span.seconds(1800)

        public init() { (costs.cores, costs.input, costs.effect) = (1, .seconds(0.0003), .seconds(0.00015)) }
    }

    /// How a crowd got over its hunger.
    public struct Recovery: Sendable {
        /// Until all jobs were complete, from the first of them, without hunger; infinite if they never were.
        public var quiet = 0.0
        /// The same from the end of the hunger.
        public var starved = 0.0
        /// Coordinators that were replaced meanwhile. None of them was dead.
        public var takeOvers = 0
    }

    /// Has the same jobs made twice: by nodes that run undisturbed, and by nodes that are starved when the
    /// jobs come.
    public static func recovery(of crowd: Crowd, seed: UInt64) -> Recovery {
        var recovery = Recovery()
        (recovery.quiet, _) = crowd.run(isHungry: false, seed: seed)
        (recovery.starved, recovery.takeOvers) = crowd.run(isHungry: true, seed: seed)
        return recovery
    }
}

extension Figures.Crowd {
    private static let begin = Span.seconds(15)

    func run(isHungry: Bool, seed: UInt64) -> (seconds: Double, takeOvers: Int) {
        var options = RunOptions()
        (options.nodes, options.seed, options.stepCosts) = (nodes, seed, costs)
        (options.slots, options.cores, options.checks) = (1, 1, false)
        var chance = SeededGenerator(seed: seed ^ 0x6372_6F77_64)
        options.jobs = (0..<jobs).map { number in
            let tasks = (0..<tasksPerJob).map { _ in 0.05 + 0.1 * chance.unit() }
            let at = Self.begin + chance.span(from: .zero, to: .seconds(10))
            return Workload(at: at, machine: number % nodes, costs: tasks)
        }
        let fed = Self.begin + (isHungry ? hungrySpan : .zero)
        if isHungry {
            options.extra = (0..<nodes).flatMap { index in
                [
                    ScheduledFault(at: Self.begin, .starve(index, hunger)),
                    ScheduledFault(at: fed, .starve(index, 1)),
                ]
            }
        }
        options.faultSpan = fed
        let simulation = Simulation(options)
        simulation.strike()
        let world = simulation.world
        while world.checks.completedAt.count < jobs {
            guard world.time < (fed + limit).nanoseconds else { return (.infinity, takeOvers(world)) }
            simulation.go(on: .seconds(1))
        }
        return (Double(world.time) / 1e9 - fed.seconds, takeOvers(world))
    }

    private func takeOvers(_ world: World) -> Int {
        (0..<jobs).reduce(0) { sum, number in
            let known = world.machines.compactMap { $0.node.jobs?.book[Workload.id(number)]?.term.counter }
            return sum + Int(known.max() ?? 1) - 1
        }
    }
}
