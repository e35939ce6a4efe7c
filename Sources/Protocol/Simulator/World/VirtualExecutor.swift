import Cluster

/// What a machine's process has in hand.
struct Workbench {
    /// One task at work.
    struct Execution {
        enum State {
            case reading, waiting
            case computing(since: Int64)
        }
        let number: Int
        let job: JobID
        /// In a child process.
        let isolated: Bool
        var state = State.reading
        /// It will never end.
        var isHanging = false
    }

    struct Key: Hashable {
        let plan: Digest
        let task: TaskID
    }

    var cores: Int
    var executions: [Key: Execution] = [:]
    var computing = 0
    /// Steps of planning, transfers and assembly that wait for a core. They go before tasks.
    var chores: [(seconds: Double, done: () -> Void)] = []
    /// Assemblies run one at a time, and the first of these is running.
    var assemblies: [() -> Void] = []
    var waiting: [Key] = []
    /// Outputs on their way from another node; the node may ask for them again meanwhile.
    var copying: Set<Digest> = []
    /// Counts starts, so that what was meant for a stopped execution is not given to the next.
    var starts = 0
}
