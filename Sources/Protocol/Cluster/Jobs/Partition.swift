// A partition is a group of a job's output files that one node assembles from the job's task results. The
// finished files get a header of their own, which names the parent job, so they are replicated, drained,
// repaired and deleted like the outputs of any job (Jobs.md, Partitions).

/// One partition of a plan.
public struct PlannedPartition: Equatable, Sendable {
    /// The tasks whose results it needs. Several partitions may need the same task.
    public let tasks: TaskSet
    /// An upper estimate of the size of its files.
    public let bytes: Int

    public init(tasks: TaskSet, bytes: Int) { (self.tasks, self.bytes) = (tasks, bytes) }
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
        (self.plan, self.number, self.count) = (plan, number, count)
        (self.missing, self.sources, self.replica) = (missing, sources, replica)
    }

    /// Identifies the files that will result.
    public var key: Digest {
        ChildOrigin.partitionKey(plan: plan, number: number, count: count, missing: missing)
    }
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
        (self.reason, self.lost, self.unreachable) = (reason, lost, unreachable)
    }
}

extension ChildOrigin {
    /// The last word of a partition's key, "partitio" in ASCII. The mark is in the key because release 0.5.0
    /// drops unknown fields when it passes a header on.
    private static let partitionMark: UInt64 = 0x7061_7274_6974_696F

    /// The words of the key identify the plan, the missing tasks, and the number and count of the partition.
    static func partitionKey(plan: Digest, number: Int, count: Int, missing: TaskSet = TaskSet()) -> Digest {
        let name = [plan.words.0, plan.words.1, plan.words.2, plan.words.3].reduce(0) { scrambled($0 ^ $1) }
        let gaps = missing.ranges.reduce(0) { scrambled($0 ^ UInt64($1.lower << 32 | $1.upper)) }
        return Digest(name, gaps, UInt64(number << 32 | count), partitionMark)
    }

    /// Whether the header belongs to a partition instead of a sheet.
    public var isPartition: Bool { key?.words.3 == Self.partitionMark }

    /// Whether a partition lacks tasks that were given up.
    var hasGaps: Bool { key?.words.1 != 0 }

    /// Returns the id of the header of a partition with these files. Nodes that write equal files share it.
    public func partitionID(outputs: Digest) -> JobID {
        id(attempt: Int(scrambled(outputs.words.0 ^ scrambled(outputs.words.1)) >> 1))
    }
}

extension JobTable {
    /// Returns the headers of a job's partitions, of all its runs.
    public func partitions(of parent: JobID) -> [JobHeader] {
        children(of: parent).filter { $0.origin?.isPartition == true }
    }

    /// Returns whether the files of one of a complete job's partitions may be on no live node.
    func lacksPartitions(of parent: JobHeader, _ view: PeerView) -> Bool {
        let all = partitions(of: parent.id).filter {
            $0.termState.plan == parent.termState.plan && $0.origin?.hasGaps == false
        }
        guard let key = all.first?.origin?.key else { return false }
        // Word 2 of a key ends with the number of partitions.
        return Set(all.filter { $0.isServed(in: view) }.map(\.origin?.number)).count < key.words.2 & 0xFFFF
    }
}
