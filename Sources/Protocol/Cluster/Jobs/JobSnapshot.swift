/// The progress of a job as its coordinator sees it at one moment. It is used only for display.
public struct JobSnapshot: Sendable {
    /// The tasks of one node.
    public struct Share: Equatable, Sendable {
        public let node: NodeID
        /// The tasks that the node has claimed and not finished.
        public let claimedTasks: TaskSet
        /// The claimed tasks that are running.
        public let running: [RunningTask]

        public init(node: NodeID, claimedTasks: TaskSet, running: [RunningTask]) {
            (self.node, self.claimedTasks, self.running) = (node, claimedTasks, running)
        }
    }

    public let header: JobHeader
    /// The number of tasks in the plan, or 0 while there is none.
    public let count: Int
    public let done: TaskSet
    /// The node that computed each newly finished task or, if that is unknown, a node that stores its result.
    public let fresh: [TaskID: NodeID]
    /// The durations of the newly finished tasks, except cached or unreported ones.
    public let took: [TaskID: Span]
    /// The latest attempts that failed, also at tasks that were done afterwards.
    public let attempts: [FailedAttempt]
    /// The tasks that wait for an unavailable input.
    public let waiting: TaskSet
    public let givenUp: TaskSet
    /// The failure reasons of tasks that are waiting, being retried or given up.
    public let reasons: [TaskID: JobReason]
    /// The claimed tasks of each node, sorted by node id.
    public let shares: [Share]

    public init(
        header: JobHeader, count: Int, done: TaskSet = TaskSet(), fresh: [TaskID: NodeID] = [:],
        waiting: TaskSet = TaskSet(), givenUp: TaskSet = TaskSet(), reasons: [TaskID: JobReason] = [:],
        shares: [Share] = [], took: [TaskID: Span] = [:], attempts: [FailedAttempt] = []
    ) {
        (self.took, self.attempts) = (took, attempts)
        (self.header, self.count, self.done, self.fresh) = (header, count, done, fresh)
        (self.waiting, self.givenUp, self.reasons, self.shares) = (waiting, givenUp, reasons, shares)
    }
}

extension Coordinator {
    /// Returns a snapshot of the job.
    ///
    /// - Parameter known: the tasks that the caller already knows to be finished.
    public func progressSnapshot(knowing known: TaskSet) -> JobSnapshot {
        // The tasks of a tiled mosaic only render its overview, and do not show the progress of its sheets.
        let hasSheets = plan?.sheets.isEmpty == false
        if header.waitsForSheets || hasSheets && header.isLive && header.termState.sheets == nil {
            return JobSnapshot(header: header, count: 0)
        }
        let (results, claims, failures) = (self.results, self.claims, self.failures)
        let done = results?.done.done ?? TaskSet()
        var fresh: [TaskID: NodeID] = [:]
        var took: [TaskID: Span] = [:]
        for task in done.subtracting(known).tasks {
            let nodes = results?.blobLocations.nodesWithBlob(of: task) ?? []
            fresh[task] = results?.executions[task]?.node ?? nodes.first { $0 != record.me } ?? nodes.first
            took[task] = results?.executions[task]?.took
        }
        let troubled = failures.waiting.union(failures.retried).union(failures.poison).tasks
        let shares = (claims?.nodes ?? [:]).sorted { $0.key < $1.key }.map { id, node in
            JobSnapshot.Share(
                node: id, claimedTasks: node.claimedTasks,
                running: node.running.sorted { $0.key < $1.key }.map {
                    RunningTask(task: $0.key, progress: $0.value.progress, isCopy: $0.value.isCopy)
                })
        }
        return JobSnapshot(
            header: header, count: results?.plan.count ?? 0, done: done, fresh: fresh,
            waiting: failures.waiting, givenUp: failures.poison,
            reasons: Dictionary(uniqueKeysWithValues: troubled.map { ($0, failures.reason($0)) }),
            shares: shares, took: took, attempts: failures.attempts)
    }
}

extension Worker {
    /// The numbers of running and queued tasks on this node, over all jobs.
    public var load: (running: Int, queued: Int) {
        claimedWork.values.reduce((0, 0)) { sum, work in (sum.0 + work.active.count, sum.1 + work.queue.count)
        }
    }
}
