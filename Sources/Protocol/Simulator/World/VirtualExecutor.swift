import Cluster

/// The work in progress in a simulated process: tasks, assemblies and transfers, and the cores they use.
struct VirtualExecutor {
    /// One running task.
    struct Execution {
        enum State {
            case reading, waiting
            case computing(since: Int64)
        }
        let number: Int
        let job: JobID
        /// Whether the task runs in a child process.
        let isolated: Bool
        var state = State.reading
        /// Whether the task has stopped making progress.
        var isHanging = false
    }

    /// A bulk link, which works for as long as its server's process and both addresses stay the same.
    struct OpenBulkLink {
        let server: Int
        let generation: Int
        let addresses: (server: Address, client: Address)
    }

    /// An attempt to get a bulk link.
    struct BulkAttempt {
        /// Tells the attempt from earlier ones, whose events may still come.
        let number: Int
        /// These are called with whether the link is open.
        var waiters: [(Bool) -> Void]
    }

    struct Key: Hashable {
        let plan: Digest
        let task: TaskID
    }

    var cores: Int
    var executions: [Key: Execution] = [:]
    var computing = 0
    /// Steps of planning, transfers and assembly that wait for a core. They go before tasks.
    var pendingSteps: [(seconds: Double, done: () -> Void)] = []
    /// Assemblies run one at a time, and the first of these is running.
    var assemblies: [() -> Void] = []
    var waiting: [Key] = []
    /// Outputs on their way from another node; the node may ask for them again meanwhile.
    var copying: Set<Digest> = []
    /// The bulk links on which other nodes serve this one, and the attempts to get one.
    var bulkLinks: [NodeID: OpenBulkLink] = [:]
    var bulkAttempts: [NodeID: BulkAttempt] = [:]
    /// The writes that wait for a hung folder.
    var blockedWrites: [DiskFolder: [() -> Void]] = [:]
    /// The jobs with outputs on the disk that this process does not know of.
    var unknownOutputs: Set<JobID> = []
    /// Whether the cache was deleted while this process ran, so that an assembly may find blobs missing.
    var hasLostCache = false
    /// Counts task starts, so that events for a stopped execution do not reach the next one.
    var starts = 0
}
