/// The files of a job that the same nodes can read from their own disks.
public struct InputGroup: Sendable {
    /// The node that sends the files to all nodes that are not `readers`.
    public let provider: NodeID
    /// Includes the provider.
    public let readers: Set<NodeID>
    /// For each task index, the total bytes that all earlier tasks read from these files.
    private let bytesBefore: [Int]

    /// - Parameter bytes: what each task of the plan reads from these files.
    public init(provider: NodeID, readers: some Sequence<NodeID>, bytes: [Int]) {
        self.provider = provider
        self.readers = Set(readers).union([provider])
        // Each size is clamped to 4 TiB, so that the sums cannot overflow.
        bytesBefore = bytes.reduce(into: [0]) { sums, size in
            sums.append(sums[sums.count - 1] + min(max(0, size), 1 << 42))
        }
    }

    func bytes(_ tasks: TaskSet) -> Int {
        tasks.ranges.reduce(0) { $0 + bytesBefore[$1.upper] - bytesBefore[$1.lower] }
    }

    /// Returns, for each group, the tasks that read more from it than from any other.
    static func mainTasks(of groups: [InputGroup], count: Int) -> [TaskSet] {
        guard groups.count > 1 else { return groups.map { _ in TaskSet(0, count) } }
        var tasks = groups.map { _ in [TaskID]() }
        for task in 0..<count {
            let bytes = groups.map { $0.bytesBefore[task + 1] - $0.bytesBefore[task] }
            tasks[bytes.indices.max { bytes[$0] < bytes[$1] } ?? 0].append(TaskID(task))
        }
        return tasks.map { TaskSet($0) }
    }
}
