/// Says which tasks download the same source blocks from servers. A node downloads a block once for all its
/// tasks, so the download is repeated only if they run on different nodes (Stealing.md, Shared blocks).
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

    /// A job that downloads fewer bytes is scheduled as if its tasks shared nothing.
    static let minBytes = 1 << 20
    /// A repeated download has to save one second for this many bytes, but at most `maxPrice`.
    static let bytesPerSecondSaved = 25_000.0
    static let maxPrice = Span.seconds(60)
    /// How long a slow, hung or otherwise occupied node may delay tasks because it has their blocks.
    static let maxDelay = Span.seconds(3)
    /// A steal is free if it repeats at most this fraction of the stolen tasks' bytes, or of the job's.
    static let freeFractionOfSteal = 0.1
    static let freeFractionOfJob = 0.002
    /// A part ties a task to its other readers if it is at least this fraction of the task's bytes.
    static let minFractionToGroup = 0.125

    let parts: [Part]
    /// The tasks that belong on one node, ordered by their first task. Each task is in exactly one group.
    let groups: [TaskSet]
    private let partsOfTask: [[Int]]
    private let totalBytes: Int

    /// Returns nil if no two tasks share a block, or the job downloads little. Tasks outside the plan are
    /// ignored, and sizes are clamped to 1 TiB, so that sums stay valid.
    public init?(_ downloads: [Part], taskCount: Int) {
        let parts = downloads.map {
            Part(tasks: $0.tasks.intersection(TaskSet(0, taskCount)), bytes: min(max(0, $0.bytes), 1 << 40))
        }
        totalBytes = parts.reduce(0) { $0 + $1.bytes }
        guard totalBytes >= Self.minBytes, parts.contains(where: { $0.tasks.count > 1 }) else { return nil }
        var partsOfTask = [[Int]](repeating: [], count: taskCount)
        for (number, part) in parts.enumerated() {
            for task in part.tasks.tasks { partsOfTask[task.index].append(number) }
        }
        self.parts = parts
        self.partsOfTask = partsOfTask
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

    /// Returns the bytes that one node downloads for these tasks.
    public func bytes(of tasks: TaskSet) -> Int { parts(readBy: tasks).reduce(0) { $0 + $1.bytes } }

    private func parts(readBy tasks: TaskSet) -> [Part] {
        Set(tasks.tasks.flatMap { partsOfTask[$0.index] }).sorted().map { parts[$0] }
    }

    /// Returns the last groups of `queue` whose cost is nearest to `goal`, and at least one. Groups with a
    /// `started` task are left out, and the result is nil if there are no others.
    func wholeGroups(
        of queue: TaskSet, cost goal: Double, started: TaskSet = TaskSet(), costOf: (TaskSet) -> Double
    ) -> TaskSet? {
        var taken = TaskSet()
        var left = goal
        for group in groups.reversed() {
            let queued = group.intersection(queue)
            guard !queued.isEmpty, group.intersection(started).isEmpty else { continue }
            let cost = costOf(queued)
            guard taken.isEmpty || cost < 2 * left else { break }
            taken.formUnion(queued)
            left -= cost
        }
        return taken.isEmpty ? nil : taken
    }

    /// Returns the time that it must save to run `moved` on another node than the tasks in `kept`.
    ///
    /// - Parameter isSlow: whether the present node is much slower than the other one.
    func price(ofMoving moved: TaskSet, from kept: TaskSet, isSlow: Bool) -> Span {
        let shared = parts(readBy: moved).filter { !$0.tasks.intersection(kept).isEmpty }
        let repeated = Double(shared.reduce(0) { $0 + $1.bytes })
        let free = max(
            Double(bytes(of: moved)) * Self.freeFractionOfSteal, Double(totalBytes) * Self.freeFractionOfJob)
        guard repeated > free else { return .zero }
        return .seconds(
            min(repeated / Self.bytesPerSecondSaved, (isSlow ? Self.maxDelay : Self.maxPrice).seconds))
    }
}
