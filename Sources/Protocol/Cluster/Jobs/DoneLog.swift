// The result log maps each finished task to the digest of its result. It only grows, so two logs can always
// be merged. Two digests for one task mean that rendering is not deterministic, which is reported as an error
// (Invariants.md, S6).

/// One task's result.
public struct TaskResult: Hashable, Sendable {
    /// The task's index in the plan.
    public let task: TaskID
    /// The digest of the blob that the task produced.
    public let digest: Digest

    public init(task: TaskID, digest: Digest) {
        self.task = task
        self.digest = digest
    }
}

/// The results of one plan, as one node knows them.
public struct DoneLog: Equatable, Sendable {
    /// The plan's digest. Logs of different plans are never merged.
    public let plan: Digest
    /// How many tasks the plan has; results beyond it are refused.
    public let count: Int
    /// The tasks with a known result.
    public private(set) var done = TaskSet()
    private var digests: [Digest?]
    private var checksumOfAll: UInt64 = 0

    /// The outcome of adding a result.
    public enum Outcome: Equatable, Sendable {
        case new
        case known
        /// The task already has another digest.
        case conflict(kept: Digest)
        /// No such task in the plan.
        case outside
    }

    /// An empty log of a plan with `count` tasks.
    public init(plan: Digest, count: Int) {
        self.plan = plan
        self.count = count
        digests = Array(repeating: nil, count: count)
    }

    /// The digest of a done task.
    public subscript(task: TaskID) -> Digest? {
        digests.indices.contains(task.index) ? digests[task.index] : nil
    }

    /// Adds a result. The first digest stays, whatever comes later.
    public mutating func add(_ result: TaskResult) -> Outcome {
        guard digests.indices.contains(result.task.index) else { return .outside }
        if let known = digests[result.task.index] {
            return known == result.digest ? .known : .conflict(kept: known)
        }
        digests[result.task.index] = result.digest
        done.insert(result.task)
        checksumOfAll &+= Self.hash(result)
        return .new
    }

    /// Returns a checksum of the digests of `tasks`. It is equal for logs that agree on these tasks.
    public func checksum(of tasks: TaskSet) -> UInt64 {
        tasks == done ? checksumOfAll : results(of: tasks).reduce(0) { $0 &+ Self.hash($1) }
    }

    private static func hash(_ result: TaskResult) -> UInt64 {
        let words = result.digest.words
        let start = scrambled(UInt64(result.task.index))
        return [words.0, words.1, words.2, words.3].reduce(start) { scrambled($0 ^ $1) }
    }

    /// Returns up to `limit` results of the finished tasks among `tasks`, in order.
    public func results(of tasks: TaskSet, limit: Int = .max) -> [TaskResult] {
        var results: [TaskResult] = []
        for range in tasks.intersection(done).ranges {
            for index in range.lower..<range.upper {
                guard results.count < limit, let digest = digests[index] else { return results }
                results.append(TaskResult(task: TaskID(index), digest: digest))
            }
        }
        return results
    }

    /// Merges the results in `other`, and returns the new ones and those with conflicting digests.
    public mutating func unite(_ other: [TaskResult]) -> (new: [TaskResult], conflicts: [TaskResult]) {
        var (new, conflicts): ([TaskResult], [TaskResult]) = ([], [])
        for result in other {
            switch add(result) {
            case .new: new.append(result)
            case .conflict: conflicts.append(result)
            case .known, .outside: break
            }
        }
        return (new, conflicts)
    }
}
