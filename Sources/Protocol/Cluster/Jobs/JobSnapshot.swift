// A job at one moment for people to look at: who works on what. Nothing is decided by it.

/// A job as its coordinator sees it at one moment.
public struct JobSnapshot: Sendable {
    /// What one node has of the job.
    public struct Share: Equatable, Sendable {
        public let node: NodeID
        /// All that it owns and has not finished.
        public let owned: TaskSet
        /// What of it runs.
        public let running: [RunningTask]

        /// A share with these contents.
        public init(node: NodeID, owned: TaskSet, running: [RunningTask]) {
            (self.node, self.owned, self.running) = (node, owned, running)
        }
    }

    public let header: JobHeader
    /// Tasks of the plan; 0 while there is none.
    public let count: Int
    public let done: TaskSet
    /// Who made each task that is done and was not known to be; a holder of its blob where nobody said so.
    public let fresh: [TaskID: NodeID]
    /// How long the makers of these tasks worked; the others were found in a store, or nobody said it.
    public let took: [TaskID: Span]
    /// The latest attempts that failed, also at tasks that were done afterwards.
    public let attempts: [FailedAttempt]
    /// Tasks whose input is waited for.
    public let waiting: TaskSet
    /// Tasks given up.
    public let givenUp: TaskSet
    /// Why, of those that are waited for, tried again or given up.
    public let reasons: [TaskID: JobReason]
    /// By node.
    public let shares: [Share]

    /// A sight with these contents.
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
    /// The job now.
    ///
    /// - Parameter known: tasks whose maker is not asked for.
    public func sight(knowing known: TaskSet) -> JobSnapshot {
        // The tasks of an overview say nothing about how far its sheets are.
        let hasSheets = plan?.sheets.isEmpty == false
        if header.waitsForSheets || hasSheets && header.isLive && header.reign.sheets == nil {
            return JobSnapshot(header: header, count: 0)
        }
        let (results, claims, failures) = (self.results, self.claims, self.failures)
        let done = results?.done.done ?? TaskSet()
        var fresh: [TaskID: NodeID] = [:]
        var took: [TaskID: Span] = [:]
        for task in done.subtracting(known).tasks {
            let nodes = results?.holders.holders(of: task) ?? []
            fresh[task] = results?.makers[task]?.node ?? nodes.first { $0 != record.me } ?? nodes.first
            took[task] = results?.makers[task]?.took
        }
        let troubled = failures.waiting.union(failures.retried).union(failures.poison).tasks
        let shares = (claims?.nodes ?? [:]).sorted { $0.key < $1.key }.map { id, node in
            JobSnapshot.Share(
                node: id, owned: node.owned,
                running: node.running.sorted { $0.key < $1.key }.map {
                    RunningTask(task: $0.key, progress: $0.value.progress, isCopy: $0.value.isCopy)
                })
        }
        return JobSnapshot(
            header: header, count: results?.plan.count ?? 0, done: done, fresh: fresh,
            waiting: failures.waiting,
            givenUp: failures.poison,
            reasons: Dictionary(uniqueKeysWithValues: troubled.map { ($0, failures.reason($0)) }),
            shares: shares, took: took, attempts: failures.attempts)
    }
}

extension Worker {
    /// Tasks that run on this node, and that wait here, of all jobs.
    public var load: (running: Int, queued: Int) {
        shares.values.reduce((0, 0)) { ($0.0 + $1.active.count, $0.1 + $1.queue.count) }
    }
}
