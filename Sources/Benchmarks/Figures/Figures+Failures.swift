import Cluster
import Simulator

// Measures for `scripts/bench protocol` how quickly a simulated job recovers from the loss of a node.

extension Figures {
    /// How a node is lost.
    public enum Loss: String, CaseIterable, Sendable {
        /// The process dies and its host answers: links break, a redial is refused.
        case killed
        /// The host goes down without closing its connections.
        case silent
        /// The process is paused for a minute while its host stays up.
        case stopped

        func fault(_ machine: Int) -> Fault {
            switch self {
            case .killed: .kill(machine)
            case .silent: .crash(machine)
            case .stopped: .stall(machine, .seconds(60))
            }
        }
    }

    /// The measurements of one coordinator failover.
    public struct FailoverMeasurement: Sendable {
        /// The seconds until a new coordinator has persisted its term, merged the logs and grants tasks.
        public var failoverSeconds = Double.infinity
        /// `durable` counts the tasks whose results were on two live nodes before the failure, and
        /// `recomputed` how many of them ran again.
        public var recomputed = 0
        public var durable = 0
    }

    /// Measures the loss of a running job's coordinator, with five to seven nodes and 40 one-second tasks per
    /// node. The one-way latency is 1 ms plus exponential jitter with a mean of 1 ms.
    public static func coordinatorFailover(_ loss: Loss, seed: UInt64) -> FailoverMeasurement {
        var chance = SeededGenerator(seed: seed ^ 0x636F_6F72)
        let nodes = 5 + chance.below(3)
        var costs = TaskCosts()
        costs.meanSeconds = 1
        costs.costlyShare = 0
        let simulation = makeSimulation(nodes, costs.tasks(nodes * 40, seed: seed), at: .seconds(3), seed)
        simulation.runFaults()
        simulation.run(for: chance.span(from: .seconds(8), to: .seconds(20)))
        func coordinator(on machine: Int) -> Coordinator? {
            simulation.jobs(on: machine)?.coordinators[Workload.id(0)]
        }
        guard let old = (0..<nodes).first(where: { coordinator(on: $0) != nil }) else {
            return FailoverMeasurement()
        }
        let durable = simulation.durableTasks.map { (task: $0, runs: simulation.runs(of: $0)) }
        simulation.inject(loss.fault(old))
        var result = FailoverMeasurement()
        result.failoverSeconds = seconds(simulation) {
            (0..<nodes).contains { $0 != old && coordinator(on: $0)?.isGranting == true }
        }
        simulation.run(for: .seconds(30))
        result.durable = durable.count
        result.recomputed = durable.count { simulation.runs(of: $0.task) > $0.runs }
        return result
    }

    /// Seconds from the loss of a worker until its task runs elsewhere, with idle nodes at hand: eight nodes,
    /// four long tasks.
    public static func taskReissueSeconds(_ loss: Loss, seed: UInt64) -> Double {
        var chance = SeededGenerator(seed: seed ^ 0x7265_6973)
        let tasks = (0..<4).map { _ in VirtualTask(seconds: 40) }
        let simulation = makeSimulation(8, tasks, at: .seconds(3), seed, slots: 1)
        simulation.runFaults()
        simulation.run(for: chance.span(from: .seconds(6), to: .seconds(12)))
        let workers = (0..<8).filter {
            simulation.runningTasks(on: $0).count == 1
                && simulation.jobs(on: $0)?.coordinators.isEmpty == true
        }
        guard !workers.isEmpty else { return .infinity }
        let victim = workers[chance.below(workers.count)]
        let task = simulation.runningTasks(on: victim)[0]
        let runs = simulation.runs(of: task)
        simulation.inject(loss.fault(victim))
        return seconds(simulation) { simulation.runs(of: task) > runs }
    }

    /// Measures the seconds from the start of a hanging task until a copy starts on an idle node, minus the
    /// allowed max(3 s, 3 × predicted).
    public static func stuckTaskCopyDelay(predicted: Double, seed: UInt64) -> Double {
        var chance = SeededGenerator(seed: seed ^ 0x7374_7563)
        let tasks = (0..<4).map { _ in VirtualTask(seconds: predicted) }
        let simulation = makeSimulation(8, tasks, at: .seconds(3), seed, slots: 1)
        let hanging = TaskID(chance.below(4))
        simulation.inject(.taskFault(job: 0, task: hanging.index, .hangs(1)))
        simulation.runFaults()
        guard seconds(simulation, until: { simulation.runs(of: hanging) > 0 }).isFinite else {
            return .infinity
        }
        return seconds(simulation) { simulation.runs(of: hanging) > 1 } - max(3, 3 * predicted)
    }

    private static func makeSimulation(
        _ nodes: Int, _ tasks: [VirtualTask], at moment: Span, _ seed: UInt64, slots: Int = 2
    ) -> Simulation {
        var options = faultFreeOptions(nodes, 0, seed)
        options.faultSpan = moment
        options.slots = slots
        options.cores = slots
        var chance = SeededGenerator(seed: seed ^ 0x7375_626D)
        options.jobs = [Workload(at: moment, machine: chance.below(nodes), tasks: tasks)]
        return Simulation(options)
    }

    /// Continues the simulation until a condition holds, and returns the seconds that this took. After a
    /// minute it gives up and returns infinity.
    private static func seconds(_ simulation: Simulation, until isTrue: () -> Bool) -> Double {
        let start = simulation.elapsed
        while simulation.elapsed < start + .seconds(60) {
            simulation.run(for: .milliseconds(10))
            if isTrue() { return (simulation.elapsed - start).seconds }
        }
        return .infinity
    }
}
