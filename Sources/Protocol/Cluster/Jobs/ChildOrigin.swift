// A job may leave parts of its work to child jobs. Each child has a header of its own, which names the
// parent, so its files are replicated, drained, repaired and deleted like those of any job (ChildJobs.md).

/// What a child job does for its parent. The raw value is the word that users read.
public enum ChildKind: String, Sendable {
    /// It plans, renders and assembles one window of a tiled mosaic, under a coordinator of its own.
    case sheet
    /// It is a group of files that one node assembles from the parent's task results, and has no coordinator.
    case partition
    /// It measures the area statistics that the parent's plan needs, under a coordinator of its own.
    case stage
}

/// Identifies the files of a child job. Children with equal keys can replace each other.
public enum ChildKey: Hashable, Sendable {
    /// A hash of everything that determines the sheet's files.
    case sheet(Digest)
    case partition(PartitionKey)
    /// Two words of a hash of the stage's task keys.
    case stage(UInt64, UInt64)

    /// The kind of the child that has this key.
    public var kind: ChildKind {
        switch self {
        case .sheet: .sheet
        case .partition: .partition
        case .stage: .stage
        }
    }

    /// The two words that enter job ids and the digests of job tables. All releases must agree on them.
    fileprivate var hashes: (first: UInt64, second: UInt64) {
        switch self {
        case .sheet(let digest): (digest.words.0, digest.words.1)
        case .partition(let key): (key.planHash, key.gapsHash)
        case .stage(let first, let second): (first, second)
        }
    }
}

/// Identifies the files of a partition.
public struct PartitionKey: Hashable, Sendable {
    /// A hash of the digest of the parent's plan.
    public let planHash: UInt64
    /// A hash of the tasks that the files lack, which is zero if they lack none.
    public let gapsHash: UInt64
    /// The partition's number, from 1.
    public let number: Int
    /// The number of partitions of the plan.
    public let count: Int

    public init(planHash: UInt64, gapsHash: UInt64, number: Int, count: Int) {
        self.planHash = planHash
        self.gapsHash = gapsHash
        self.number = number
        self.count = count
    }

    init(plan: Digest, number: Int, count: Int, missing: TaskSet) {
        let words = [plan.words.0, plan.words.1, plan.words.2, plan.words.3]
        self.init(
            planHash: words.reduce(0) { scrambled($0 ^ $1) },
            gapsHash: missing.ranges.reduce(0) { scrambled($0 ^ UInt64($1.lower << 32 | $1.upper)) },
            number: number, count: count)
    }

    /// Whether the files lack tasks that were given up.
    var hasGaps: Bool { gapsHash != 0 }
}

/// Names the job that a child job belongs to, and the part of that job which the child makes.
public struct ChildOrigin: Hashable, Sendable {
    /// The maximum number of children of one plan. Every node stores the header of each.
    public static let maxCount = 65_535

    public let parent: JobID
    /// The child's number in the parent's plan, from 1. Sheets are counted row by row.
    public let number: Int
    public let key: ChildKey
    /// The run of the parent job that requested the child.
    public let run: RunID

    public init(parent: JobID, number: Int, key: ChildKey, run: RunID) {
        self.parent = parent
        self.number = number
        self.key = key
        self.run = run
    }

    /// What the child does for its parent.
    public var kind: ChildKind { key.kind }

    /// A hash that is the same on every node.
    var comparisonHash: UInt64 {
        let name = scrambled(parent.high ^ scrambled(parent.low ^ scrambled(UInt64(number))))
        return scrambled(name ^ scrambled(key.hashes.first) ^ UInt64(run.number))
    }

    /// Chooses between the origins in two copies of a header, commutatively. A key of zeros loses.
    static func moreComplete(_ a: ChildOrigin?, _ b: ChildOrigin?) -> ChildOrigin? {
        [a, b].compactMap(\.self).max {
            ($0.key.hashes.first, $0.comparisonHash) < ($1.key.hashes.first, $1.comparisonHash)
        }
    }

    /// Returns a job id for the child, which differs for each `attempt`.
    func id(attempt: Int) -> JobID {
        let high = scrambled(comparisonHash &+ UInt64(attempt))
        return JobID(high: high, low: scrambled(high ^ parent.low ^ key.hashes.second))
    }

    /// Returns the id of the header of a partition with these files. Nodes that write equal files share it.
    public func partitionID(outputs: Digest) -> JobID {
        id(attempt: Int(scrambled(outputs.words.0 ^ scrambled(outputs.words.1)) >> 1))
    }
}
