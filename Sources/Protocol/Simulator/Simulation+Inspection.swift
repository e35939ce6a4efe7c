package import Cluster

// This extension lets benchmarks strike at a moment of their choice, and watch what the cluster does then.
// Tasks are those of the first job, as the first engine plans it.

extension Simulation {
    /// The virtual time since the run began.
    package var elapsed: Span { Span(nanoseconds: world.time) }

    /// The number of jobs that any node saw complete.
    package var completedJobs: Int { world.checks.completedAt.count }

    /// Injects a fault now.
    package func inject(_ fault: Fault) { world.inject(fault) }

    /// Returns the job state of the node on a machine, or nil while it does not run or knows no job.
    package func jobs(on machine: Int) -> NodeJobs? {
        world.machines[machine].isRunning ? world.machines[machine].node.jobs : nil
    }

    /// Returns the tasks that run on a machine, in ascending order.
    package func runningTasks(on machine: Int) -> [TaskID] {
        world.machines[machine].executor.executions.keys.map(\.task).sorted()
    }

    /// Returns how many times a task was started.
    package func runs(of task: TaskID) -> Int {
        world.meter.runs[VirtualExecutor.Key(plan: Self.firstPlan, task: task)] ?? 0
    }

    /// The tasks whose blobs are stored on two running machines.
    package var durableTasks: [TaskID] {
        (world.plans[Self.firstPlan]?.all.tasks ?? []).filter { task in
            world.machines.count { $0.isRunning && $0.work.blobs[Self.firstPlan]?[task] != nil } >= 2
        }
    }

    private static let firstPlan =
        Workload(at: .zero, machine: 0, tasks: []).plan(of: Workload.request(0), engine: Workload.engine(1))
        .digest
}
