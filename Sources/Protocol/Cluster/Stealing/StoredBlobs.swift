/// The result blobs of one plan that are on this node's disk. Changes are numbered, so that a coordinator can
/// detect a missed one and ask for the whole list (Jobs.md, Results).
public struct StoredBlobs: Equatable, Sendable {
    public let plan: Digest
    /// The tasks whose blobs are stored here.
    public private(set) var held = TaskSet()
    /// Counts the changes since this process started.
    public private(set) var sequence: UInt64 = 0
    private var digests: [TaskID: Digest] = [:]

    public init(plan: Digest) { self.plan = plan }

    /// The digest of a held blob.
    public subscript(task: TaskID) -> Digest? { digests[task] }

    /// A blob arrived, was computed, or was found on disk at the start.
    public mutating func add(_ result: TaskResult) {
        guard digests.updateValue(result.digest, forKey: result.task) == nil else { return }
        held.insert(result.task)
        sequence += 1
    }

    /// A blob is gone or was found damaged.
    public mutating func remove(_ task: TaskID) {
        guard digests.removeValue(forKey: task) != nil else { return }
        held.remove(task)
        sequence += 1
    }

    /// Returns up to `limit` results of the tasks among `tasks` whose blobs are stored here.
    public func results(of tasks: TaskSet, limit: Int) -> [TaskResult] {
        held.intersection(tasks).tasks.prefix(limit).compactMap { task in
            digests[task].map { TaskResult(task: task, digest: $0) }
        }
    }
}
