/// Says which tasks read the same source blocks from servers. A node fetches and decodes a block once for all
/// its tasks, so these tasks belong on one node (Stealing.md, Shared blocks).
public struct SharedBlocks: Sendable {
    /// All source blocks that are read by exactly the same tasks.
    public struct Part: Equatable, Sendable {
        /// The tasks that read the blocks.
        public let tasks: TaskSet
        /// The stored size of the blocks.
        public let bytes: Int

        public init(tasks: TaskSet, bytes: Int) {
            self.tasks = tasks
            self.bytes = bytes
        }
    }

    /// A job that downloads fewer bytes is scheduled as if its tasks shared nothing. The headers that each
    /// node reads then weigh as much as the blocks.
    public static let minBytes = 1 << 20
    /// A part ties a task to its other readers if it is at least this fraction of the task's bytes. A small
    /// shared mask thus does not join all tasks into one group.
    static let minFractionToGroup = 0.125

    /// The tasks that belong on one node, ordered by their first task. Each task is in exactly one group.
    let groups: [TaskSet]

    /// Returns nil if no two tasks share a block, or the job downloads little. Tasks outside the plan are
    /// ignored, and sizes are clamped to 1 TiB, so that sums stay valid.
    public init?(_ downloads: [Part], taskCount: Int) {
        let parts = downloads.map {
            Part(tasks: $0.tasks.intersection(TaskSet(0, taskCount)), bytes: min(max(0, $0.bytes), 1 << 40))
        }
        let totalBytes = parts.reduce(0) { $0 + $1.bytes }
        guard totalBytes >= Self.minBytes, parts.contains(where: { $0.tasks.count > 1 }) else { return nil }
        var partsOfTask = [[Int]](repeating: [], count: taskCount)
        for (number, part) in parts.enumerated() {
            for task in part.tasks.tasks { partsOfTask[task.index].append(number) }
        }
        groups = Self.groups(of: parts, partsOfTask)
    }

    /// Finds the connected components of the tasks, by union-find with the lowest task as the root.
    private static func groups(of parts: [Part], _ partsOfTask: [[Int]]) -> [TaskSet] {
        let bytesOfTask = partsOfTask.map { numbers in numbers.reduce(0) { $0 + parts[$1].bytes } }
        var parents = Array(partsOfTask.indices)
        func root(_ task: Int) -> Int {
            var task = task
            while parents[task] != task {
                parents[task] = parents[parents[task]]
                task = parents[task]
            }
            return task
        }
        for part in parts {
            let tied = part.tasks.tasks.map(\.index).filter {
                Double(part.bytes) >= Double(bytesOfTask[$0]) * minFractionToGroup
            }
            for (task, next) in zip(tied, tied.dropFirst()) {
                let (first, second) = (root(task), root(next))
                parents[max(first, second)] = min(first, second)
            }
        }
        var groups = [TaskSet](repeating: TaskSet(), count: partsOfTask.count)
        for task in partsOfTask.indices { groups[root(task)].insert(TaskID(task)) }
        return groups.filter { !$0.isEmpty }
    }

    /// Returns the last groups of `queue` whose cost is nearest to `goal`. Groups with a `started` task are
    /// left out. The result is nil if there are no others, or if they are too large.
    func wholeGroups(
        of queue: TaskSet, cost goal: Double, started: TaskSet = TaskSet(), costOf: (TaskSet) -> Double
    ) -> TaskSet? {
        var taken = TaskSet()
        var left = goal
        for group in groups.reversed() {
            let queued = group.intersection(queue)
            guard !queued.isEmpty, group.intersection(started).isEmpty else { continue }
            let cost = costOf(queued)
            guard cost < 2 * left else { break }
            taken.formUnion(queued)
            left -= cost
        }
        return taken.isEmpty ? nil : taken
    }
}
