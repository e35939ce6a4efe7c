// The scheduler's view of a plan has only a key, a predicted cost and byte counts for each task. What a task
// computes is known to the rendering modules alone.

/// One task of a plan (Stealing.md, The first tasks).
public struct PlannedTask: Hashable, Sendable {
    /// A hash of everything that determines the task's result.
    public var key: Digest
    /// Predicted work, roughly in seconds of one core.
    public var cost: Double
    /// The size of the task's inputs in bytes, which are fetched if they are on another node.
    public var inputBytes: Int
    /// Bytes of its result, predicted.
    public var resultBytes: Int
    /// Bytes of memory that it needs while it runs.
    public var memory: Int

    public init(key: Digest, cost: Double, inputBytes: Int = 0, resultBytes: Int = 0, memory: Int = 0) {
        self.key = key
        self.cost = cost
        self.inputBytes = inputBytes
        self.resultBytes = resultBytes
        self.memory = memory
    }
}

/// The tasks of a job, ordered so that neighbours share inputs. All splitting of task sets is done by this
/// type (Stealing.md, The first tasks).
public struct JobPlan: Sendable {
    /// The maximum number of tasks. Messages with higher indices are refused before anything is allocated.
    public static let maxTasks = 1 << 20
    /// The plan's own content digest.
    public let digest: Digest
    /// The engine fingerprint that the task keys contain.
    public let fingerprint: Digest
    /// The tasks in plan order.
    public let tasks: [PlannedTask]
    /// Says which nodes can read which inputs. Files at servers are in no group.
    let inputs: [InputGroup]
    /// For each of `inputs`, the tasks that mainly read it.
    let tasksByInput: [TaskSet]
    /// The providers of `inputs`, sorted.
    public let inputProviders: [NodeID]
    /// Whether the outputs may lack tasks. If not, the first task that is given up fails the job.
    public let allowsHoles: Bool
    /// The sub-jobs that have to end before the tasks begin. A mosaic that is not tiled has none.
    public let sheets: [PlannedSheet]
    /// Whether the tasks only copy pixels from the files of the sheets.
    public var readsSheets = false
    /// The groups of files that different nodes may assemble, numbered from 1. Small jobs have none.
    public var partitions: [PlannedPartition] = []
    /// The source blocks that several tasks download from servers, if there are any.
    public var sharedBlocks: SharedBlocks?
    /// The memory that a node needs to assemble the job or one of its partitions.
    public var assemblyMemory = 0
    /// The part of each task's memory that a node needs only once for all of them, such as that of models.
    public var sharedMemory = 0
    /// The fingerprint of the Python environment that the tasks need, if they call a user's function.
    public var python: UInt64?
    /// The resources that a node needs to assemble the largest sheet.
    public var sheetNeed = AssemblyNeed()
    /// The maximum number of bytes of memory that any of the tasks needs.
    public let largestMemory: Int
    /// The prefix sums of the task costs. The last element is the total.
    private let costBefore: [Double]
    /// The prefix sums of the input bytes and the result bytes.
    private let inputBefore: [Int]
    private let resultBefore: [Int]
    /// The tasks grouped by cost per input byte, lowest first. Each group spans a factor of four. There is
    /// only one group if no node provides inputs.
    let groupsByCostPerByte: [TaskSet]

    /// Creates a plan. A cost that is not finite and positive is replaced by a tiny one, and sizes are
    /// clamped to 4 TiB, so that sums stay valid.
    public init(
        digest: Digest, fingerprint: Digest, tasks: [PlannedTask], inputs: [InputGroup] = [],
        allowsHoles: Bool = true, sheets: [PlannedSheet] = []
    ) {
        self.sheets = sheets
        self.digest = digest
        self.allowsHoles = allowsHoles
        self.inputs = inputs
        inputProviders = Set(inputs.map(\.provider)).sorted()
        tasksByInput = InputGroup.mainTasks(of: inputs, count: tasks.count)
        self.fingerprint = fingerprint
        var cost = [0.0]
        var input = [0]
        var result = [0]
        for task in tasks {
            let validCost = task.cost.isFinite && task.cost > 0 ? min(task.cost, 1e18) : 1e-9
            cost.append(cost[cost.count - 1] + validCost)
            input.append(input[input.count - 1] + min(max(0, task.inputBytes), 1 << 42))
            result.append(result[result.count - 1] + min(max(0, task.resultBytes), 1 << 42))
        }
        self.tasks = tasks.map { task in
            var task = task
            task.memory = min(max(0, task.memory), 1 << 42)
            return task
        }
        largestMemory = self.tasks.map(\.memory).max() ?? 0
        costBefore = cost
        inputBefore = input
        resultBefore = result
        groupsByCostPerByte =
            inputProviders.isEmpty ? [TaskSet(0, tasks.count)] : Self.groupsByCostPerByte(cost, input)
    }

    private static func groupsByCostPerByte(_ cost: [Double], _ input: [Int]) -> [TaskSet] {
        let ratios = cost.indices.dropFirst().map { (end: Int) -> Double in
            let bytes = input[end] - input[end - 1]
            return (cost[end] - cost[end - 1]) / Double(max(1, bytes))
        }
        guard let least = ratios.min(), least > 0 else { return [TaskSet(0, ratios.count)] }
        // Half of the binary exponent is the logarithm to base 4. The factor 1.01 keeps equal tasks in one
        // group despite rounding errors.
        let groups = Dictionary(grouping: ratios.indices) { (index: Int) -> Int in
            let ratio: Double = ratios[index] / least * 1.01
            return ratio.exponent / 2
        }
        return groups.sorted { $0.key < $1.key }.map { TaskSet($0.value.map { TaskID($0) }) }
    }

    /// How many tasks.
    public var count: Int { tasks.count }

    /// All tasks.
    public var all: TaskSet { TaskSet(0, count) }

    /// The predicted cost of one task.
    public func cost(_ task: TaskID) -> Double { costBefore[task.index + 1] - costBefore[task.index] }

    /// The predicted cost of a set.
    public func cost(_ set: TaskSet) -> Double {
        set.ranges.reduce(0) { $0 + costBefore[$1.upper] - costBefore[$1.lower] }
    }

    /// The bytes of inputs of a set.
    public func inputBytes(_ set: TaskSet) -> Int {
        set.ranges.reduce(0) { $0 + inputBefore[$1.upper] - inputBefore[$1.lower] }
    }

    /// The bytes of results of a set, predicted.
    public func resultBytes(_ set: TaskSet) -> Int {
        set.ranges.reduce(0) { $0 + resultBefore[$1.upper] - resultBefore[$1.lower] }
    }

    /// The predicted cost before `index`, for searching.
    func cost(before index: Int) -> Double { costBefore[index] }
}

extension JobPlan {
    /// Returns the memory that a task needs beside other tasks of the job.
    func unsharedMemory(of task: TaskID) -> Int { max(0, tasks[task.index].memory - sharedMemory) }
}

extension JobPlan {
    /// Returns whether the coordinator keeps the tasks, unless they fail or are stuck there. Pixels from the
    /// sheets have to reach it in any case, and other workers would need many new links to read them.
    public func staysAtCoordinator(_ view: PeerView) -> Bool { readsSheets && view.isLarge }

    /// Returns whether a node has the Python environment that the tasks need, if they need one.
    public func canRun(on peer: Peer?) -> Bool { python == nil || peer?.python == python }
}
