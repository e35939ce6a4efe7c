public import Cluster

/// A deterministic simulation of a cluster, with fault injection and invariant checks (Simulation.md).
///
/// First, faults are injected while safety is checked. Then they are healed, and the cluster must converge in
/// time (liveness).
public struct Simulation {
    /// The parameters of a run.
    public typealias Options = RunOptions

    /// The results of a run.
    public struct Report: Sendable {
        public var options = Options()
        public var violation: Violation?
        /// The smallest command that still shows the violation; nil until `Simulation.shrunk` looked for it.
        public var command: String?
        /// The last inputs of the nodes, if the options ask to log them.
        public var recent: [String] = []
        /// The time from the last fault to convergence, or nil if it was not reached or not awaited.
        public var convergedAfter: Span?
        /// The time until all running nodes detected each failure, with its kind ("kill" or "crash").
        public var detections: [(kind: String, span: Span)] = []
        /// The number of times that a healthy node was declared dead.
        public var falseDeaths = 0
        /// The number of jobs that any node saw complete, and the total number of task starts.
        public var completedJobs = 0
        public var taskRuns = 0
        /// The bytes of datagrams and of frames sent per node and second, including headers.
        public var datagramRate = 0.0
        public var frameRate = 0.0
        /// A hash of all events, which shows whether two runs were identical.
        public var trace: UInt64 = 0
        public var events = 0
        public var span = Span.zero

        public init() {}
    }

    public let options: Options
    let world: World

    public init(_ options: Options) {
        self.options = options
        world = World(options: options.withScheduledSetup)
    }

    /// Runs to the end, or to the first violation.
    public static func run(_ options: Options) -> Report {
        if options.kinds.contains(.names) { return ScheduleRun.run(options) }
        let simulation = Simulation(options)
        simulation.runFaults()
        simulation.heal()
        var report = simulation.report()
        report.convergedAfter = simulation.awaitConvergence()
        let end = simulation.report()
        report.violation = end.violation
        report.completedJobs = end.completedJobs
        report.taskRuns = end.taskRuns
        report.recent = end.recent
        report.trace = end.trace
        report.events = end.events
        report.span = end.span
        report.detections = end.detections
        return report
    }

    /// Starts the nodes and injects the faults. `stopWhenKnown` stops once all detect the first failure.
    package func runFaults(stopWhenKnown: Bool = false) {
        var chance = SeededGenerator(seed: options.seed ^ 0x6A6F_696E)
        var schedule: [ScheduledFault] = []
        for index in 0..<options.nodes {
            let isFirst = index == 0 && !options.kinds.contains(.firstMinutes)
            let at = isFirst ? Span.zero : chance.span(from: .zero, to: options.joinSpan)
            schedule.append(ScheduledFault(at: at, .start(index)))
        }
        for kind in options.kinds { schedule += options.faults(of: kind) }
        schedule += options.extra.enumerated().filter {
            !options.without.contains(Omission("extra", $0.offset))
        }.map(\.element)
        world.schedule = schedule
        for (position, fault) in schedule.enumerated() {
            world.queue.push(.fault, at: fault.at.nanoseconds, position)
        }
        world.queue.push(.sweep, at: 1_000_000_000, 0)
        for (number, job) in options.jobs.enumerated()
        where !options.without.contains(Omission("job", number)) {
            world.submitLater(job, number: number)
        }
        if options.warm {
            world.run(until: (options.joinSpan + .milliseconds(5)).nanoseconds)
            world.completeTables()
        }
        while stopWhenKnown, world.time < options.faultSpan.nanoseconds, world.checks.violation == nil {
            world.run(until: world.time + 500_000_000)
            if let detection = world.checks.failureDetections.first, detection.knownToAll != nil { return }
        }
        world.run(until: options.faultSpan.nanoseconds)
    }

    /// Continues the simulation without injecting faults.
    package func run(for span: Span) { world.run(until: world.time + span.nanoseconds) }

    /// Ends all faults, and restarts three in four of the machines that are down.
    package func heal() {
        guard world.checks.violation == nil else { return }
        // Faults that are still queued cannot be removed, so they become harmless resets of the network.
        world.schedule = world.schedule.map { ScheduledFault(at: $0.at, .network(NetworkConditions())) }
        world.network.conditions = NetworkConditions()
        for index in world.network.ports.indices { world.network.ports[index] = VirtualNetwork.Port() }
        world.network.topology.heal()
        if world.testsConnections { world.checks.observed.lastDisturbance = world.time }
        var chance = SeededGenerator(seed: options.seed ^ 0x6865_616C)
        world.messageFaults = [:]
        for machine in world.machines {
            world.setFull(machine, false)
            for folder in DiskFolder.allCases { world.setDiskFault(nil, in: folder, of: machine) }
            machine.killAfterEffects = nil
            machine.turn.slowdown = 1
            world.wakeUp(machine)
            let isFinished = world.checks.retiredMachines.contains(machine.index)
            if !machine.isRunning, !isFinished, chance.chance(0.75) {
                machine.hostIsUp = true
                world.startProcess(machine)
            }
        }
    }

    /// Waits for convergence and returns how long it took. On a timeout it records a violation and returns
    /// nil.
    package func awaitConvergence(watching interval: Span = .seconds(1)) -> Span? {
        let start = world.time
        while world.checks.violation == nil {
            world.run(until: world.time + interval.nanoseconds)
            guard world.checks.violation == nil else { return nil }
            // If all running nodes are draining, the operator cancels one drain.
            let running = world.checks.admittedMachines(world)
            if running.allSatisfy(\.node.isDraining), let last = running.last { world.drain(last, .cancel) }
            let waited = Span(nanoseconds: world.time - start)
            let divergence = world.checks.divergence(world)
            guard let found = divergence ?? world.checks.unfinishedJob(world) else { return waited }
            // Tasks may end processes after the other faults have stopped.
            let sinceLastDeath = Span(nanoseconds: world.time - max(start, world.checks.lastDeath))
            if waited >= options.jobSpan || divergence != nil && sinceLastDeath >= options.convergenceSpan {
                world.checks.fail(
                    found.invariant, "\(found.what), \(waited.seconds) s after the faults", world.time)
            }
        }
        return nil
    }

    package func report() -> Report {
        var report = Report()
        report.options = options
        report.violation = world.checks.violation
        report.recent = world.checks.violation == nil ? [] : world.checks.recentInputs(world.machines)
        report.falseDeaths = world.checks.falseDeaths
        report.completedJobs = world.checks.completedAt.count
        report.taskRuns = world.checks.taskRuns
        report.trace = world.trace
        report.events = world.events
        report.span = Span(nanoseconds: world.time)
        for detection in world.checks.failureDetections {
            if let known = detection.knownToAll {
                report.detections.append((detection.kind, Span(nanoseconds: known - detection.since)))
            }
        }
        let nodeSeconds = Double(options.nodes) * max(report.span.seconds, 1e-9)
        report.datagramRate = Double(world.machines.reduce(0) { $0 + $1.datagramBytes }) / nodeSeconds
        report.frameRate = Double(world.machines.reduce(0) { $0 + $1.frameBytes }) / nodeSeconds
        return report
    }
}
