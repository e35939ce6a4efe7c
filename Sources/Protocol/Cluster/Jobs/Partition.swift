// A partition is a group of a job's output files that one node assembles from the job's task results. The
// finished files enter the job table as a child job (ChildJobs.md, Partitions).

/// One partition of a plan.
public struct PlannedPartition: Equatable, Sendable {
    /// The tasks whose results it needs. Several partitions may need the same task.
    public let tasks: TaskSet
    /// An upper estimate of the size of its files.
    public let bytes: Int

    public init(tasks: TaskSet, bytes: Int) {
        self.tasks = tasks
        self.bytes = bytes
    }
}

/// Tells a node to assemble a partition.
public struct PartitionOrder: Equatable, Sendable {
    public let plan: Digest
    /// The partition's number, from 1.
    public let number: Int
    /// The number of partitions of the plan.
    public let count: Int
    public let missing: TaskSet
    /// The nodes that hold the other results.
    public let sources: [NodeID: TaskSet]
    /// The node that is to store a replica of the files.
    public let replica: NodeID?
    /// Whether a child process has to write the files.
    public var isIsolated = false

    public init(
        plan: Digest, number: Int, count: Int, missing: TaskSet, sources: [NodeID: TaskSet], replica: NodeID?
    ) {
        self.plan = plan
        self.number = number
        self.count = count
        self.missing = missing
        self.sources = sources
        self.replica = replica
    }

    /// Identifies the files that will result.
    public var key: PartitionKey { PartitionKey(plan: plan, number: number, count: count, missing: missing) }
}

/// Explains why a node could not assemble a partition.
public struct PartitionFailure: Equatable, Sendable {
    public var reason: String
    /// The results that their nodes no longer have, or found damaged.
    public var lost: TaskSet
    /// The results whose nodes could not be reached.
    public var unreachable: TaskSet
    /// The child process died, so no other node should try.
    public var isFatal = false

    public init(reason: String, lost: TaskSet = TaskSet(), unreachable: TaskSet = TaskSet()) {
        self.reason = reason
        self.lost = lost
        self.unreachable = unreachable
    }
}

extension JobTable {
    /// Returns whether the files of one of a complete job's partitions may be on no live node.
    func lacksPartitions(of parent: JobHeader, _ view: PeerView) -> Bool {
        var count = 0
        var served: Set<Int> = []
        for child in children(of: parent.id) where child.termState.plan == parent.termState.plan {
            guard case .partition(let key)? = child.origin?.key, !key.hasGaps else { continue }
            // The run that made the outputs may have had no partitions, unlike a later one.
            if child.origin?.run ?? .first <= parent.outputsRun { count = key.count }
            if child.isServed(in: view) { served.insert(key.number) }
        }
        return served.count < count
    }
}
