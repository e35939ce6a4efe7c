import Cluster

/// Records the time and CPU cost of simulated jobs for benchmarks and forecasts. It does not affect the run.
struct JobMeter {
    /// The reason why a task ran more than once. A rescue reruns a task that seems stuck.
    enum Repeat: Equatable { case rescue, speculation, other }

    struct TaskFacts {
        var runs = 0
        var isDone = false
        var copy: Repeat?
    }

    /// The times of a job's first task start and last result, and the number of tasks left.
    struct Job {
        var running: Int64
        var computed: Int64?
        var left: Int
    }

    private(set) var tasks: [VirtualExecutor.Key: TaskFacts] = [:]
    /// How often each task was started.
    var runs: [VirtualExecutor.Key: Int] { tasks.mapValues(\.runs) }
    private(set) var jobs: [JobID: Job] = [:]
    /// The CPU seconds on a reference core that gave no new result.
    private(set) var wasted: [Repeat: Double] = [.rescue: 0, .speculation: 0, .other: 0]
    /// The CPU seconds on a reference core that gave a new result.
    private(set) var useful = 0.0
    /// The seconds that workers waited for each grant of tasks after running out of work.
    private(set) var waits: [Double] = []
    private(set) var steals = 0
    /// The tasks of the first job that each machine has started, which determine what it has downloaded.
    private(set) var startedTasks: [Int: TaskSet] = [:]
    /// The machine that last coordinated each job.
    private var coordinators: [JobID: Int] = [:]

    /// Records the start of a task.
    ///
    /// - Parameter count: tasks of the job.
    mutating func started(
        _ key: VirtualExecutor.Key, _ id: JobID, of count: Int, on machine: Machine,
        among machines: [Machine],
        _ now: Int64
    ) {
        if id == Workload.id(0) { startedTasks[machine.index, default: TaskSet()].insert(key.task) }
        var facts = tasks[key] ?? TaskFacts()
        facts.runs += 1
        if jobs[id] == nil {
            jobs[id] = Job(running: now, left: count)
        }
        if facts.runs > 1 {
            let copies = coordinator(of: id, among: machines)?.taskCopies
            if copies?.rescued.contains(key.task) == true {
                facts.copy = .rescue
            } else if copies?.raced.contains(key.task) == true {
                facts.copy = .speculation
            } else {
                facts.copy = facts.copy ?? .other
            }
        }
        tasks[key] = facts
    }

    /// Records the CPU time of a task that finished or was stopped.
    mutating func computed(
        _ key: VirtualExecutor.Key, for span: Int64, on machine: Machine, isDone: Bool, _ now: Int64
    ) {
        let seconds = Double(span) / 1e9 / machine.secondsPerCost
        guard isDone, tasks[key]?.isDone != true else {
            wasted[tasks[key]?.copy ?? .other, default: 0] += seconds
            return
        }
        tasks[key, default: TaskFacts()].isDone = true
        useful += seconds
        guard Workload.sheet(of: key.plan) == 0 else { return }
        let id = Workload.id(Workload.number(of: key.plan))
        jobs[id]?.left -= 1
        if jobs[id]?.left == 0 { jobs[id]?.computed = now }
    }

    mutating func granted(_ tally: WorkTally) {
        waits.append(tally.lastWait.seconds)
        steals += tally.wasSteal ? 1 : 0
    }

    private mutating func coordinator(of id: JobID, among machines: [Machine]) -> Coordinator? {
        if let index = coordinators[id], let found = machines[index].node.jobs?.coordinators[id] {
            return found
        }
        for machine in machines where machine.isRunning {
            guard let found = machine.node.jobs?.coordinators[id] else { continue }
            coordinators[id] = machine.index
            return found
        }
        return nil
    }
}
