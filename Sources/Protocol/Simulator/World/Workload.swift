public import Cluster

/// A job that a user submits in a simulation. Its tasks have costs instead of pixels.
///
/// Simulated digests are not hashes. Their first 64-bit word is an ASCII tag, such as "plan". In requests and
/// plans, the second is the workload's index, and the low 16 bits of the fourth are the sheet's number.
public struct Workload: Equatable, Sendable {
    /// The submission time, from the start of the run.
    public var at: Span
    /// The machine that receives the job. If it is down, the next running one does.
    public var machine: Int
    /// The tasks in plan order.
    public var tasks: [VirtualTask]
    /// The machine whose disk holds the scenes; nil: every node reads them at no cost.
    public var inputsAt: Int?
    /// The source blocks that the tasks download from servers. They are ignored in a job with sheets.
    public var downloads: [SharedBlocks.Part] = []
    /// The number of sheets (child jobs) that share all tasks but the first, which is the overview; 0 for
    /// none.
    public var sheets = 0
    /// The number of periods, each assembled as a partition. With 1, the COG and the PNG are the partitions.
    public var periods = 0
    /// The number of stages that precede the plan. Each repeats the first tasks.
    public var stages = 0
    /// The indices of the workloads whose results it reads.
    public var inputs: [Int] = []
    /// The seconds of a core of speed 1 that planning takes, where `DataCosts` are given.
    public var planningSeconds = 0.0
    public var owner = ""
    /// The Python environment that its tasks need, if they call a function.
    public var python: UInt64?
    /// The memory that planning, each task and assembly need.
    public var memory = 0

    /// Creates a job whose tasks take `costs` seconds on a reference core and are predicted exactly.
    public init(at: Span, machine: Int, costs: [Double]) {
        self.init(at: at, machine: machine, tasks: costs.map { VirtualTask(seconds: $0) })
    }

    public init(at: Span, machine: Int, tasks: [VirtualTask], inputsAt: Int? = nil) {
        self.at = at
        self.machine = machine
        self.tasks = tasks
        self.inputsAt = inputsAt
    }

    /// The fingerprint of a virtual engine.
    static func engine(_ number: Int) -> Digest { Digest(0x656E_67, UInt64(number), 0, 0) }

    /// Plans a request. Task keys depend on the engine, because other libraries may give other bytes.
    func plan(of request: Digest, engine: Digest, inputHolders: [NodeID] = []) -> JobPlan {
        let number = request.words.1
        let sheet = Self.sheet(of: request)
        let stage = UInt64(sheet > Self.stageMark ? sheet : 0)
        let planned = positions(sheet: sheet).map { position in
            let task = tasks[position]
            return PlannedTask(
                key: Digest(0x6B_65_79, number, UInt64(position) | stage << 32, engine.words.1),
                cost: task.predicted,
                inputBytes: task.inputBytes, resultBytes: task.resultBytes, memory: memory)
        }
        let plannedSheets = (0..<(sheet == 0 ? sheets : 0)).map {
            PlannedSheet(number: $0 + 1, key: Digest(engine.words.1, number, UInt64($0), 0x73_68_74))
        }
        var plan = JobPlan(
            digest: Digest(0x70_6C_61_6E, number, engine.words.1, request.words.3), fingerprint: engine,
            tasks: planned,
            inputs: inputHolders.map {
                InputGroup(provider: $0, readers: [], bytes: planned.map(\.inputBytes))
            },
            sheets: plannedSheets)
        plan.readsSheets = !plannedSheets.isEmpty && plannedSheets.count.isMultiple(of: 2)
        plan.assemblyMemory = memory
        plan.python = python
        guard stage == 0 else { return plan }
        if sheets == 0 { plan.sharedBlocks = SharedBlocks(downloads, taskCount: plan.count) }
        plan.partitions = (0..<periods).map { period in
            let periodTasks = TaskSet(period * plan.count / periods, (period + 1) * plan.count / periods)
            return PlannedPartition(tasks: periodTasks, bytes: plan.resultBytes(periodTasks))
        }
        if periods == 1 {
            let bytes = plan.resultBytes(plan.all)
            plan.partitions = [bytes - bytes / 5, bytes / 5].map {
                PlannedPartition(tasks: plan.all, bytes: $0)
            }
        }
        return plan
    }

    /// Returns the index of the workload that this plan or request belongs to.
    static func number(of content: Digest) -> Int { Int(content.words.1) }

    /// The sheet whose plan or request this is; 0 for that of a user's job.
    static func sheet(of content: Digest) -> Int { Int(content.words.3 & 0xFFFF) }

    /// The request and plan of a stage have this plus the stage's number in place of a sheet's number.
    static let stageMark = 0x8000

    /// The positions of the tasks of a sheet or a stage, or for 0 of the job itself.
    func positions(sheet: Int) -> Range<Int> {
        guard sheet < Self.stageMark else { return tasks.indices.prefix(3) }
        guard sheets > 0 else { return tasks.indices }
        guard sheet > 0 else { return 0..<1 }
        let count = tasks.count - 1
        return 1 + (sheet - 1) * count / sheets..<1 + sheet * count / sheets
    }

    /// Returns a task's result, which is the same on every engine with the plan's fingerprint.
    static func result(_ plan: Digest, _ task: TaskID) -> TaskResult {
        let bits = SeededGenerator.scramble(
            plan.words.1 << 32 | plan.words.2 << 24 | UInt64(task.index) | plan.words.3 << 48)
        return TaskResult(task: task, digest: Digest(0x62_6C_6F_62, bits, 0, 0))
    }

    /// Returns the digest of the outputs assembled from these blobs, a hash of keys and digests in order.
    /// `kind` distinguishes different files made from the same blobs.
    static func outputs(
        of plan: JobPlan, _ missing: TaskSet, kind: UInt64 = 0, blob: (TaskID) -> Digest?
    ) -> Digest {
        var hash: UInt64 = 0x6F_75_74 ^ kind
        for task in plan.all.tasks {
            let digest = missing.contains(task) ? nil : blob(task)
            for word in [plan.tasks[task.index].key, digest ?? plan.digest].flatMap({
                [$0.words.1, $0.words.2]
            }) {
                hash = SeededGenerator.scramble(hash ^ word)
            }
        }
        return Digest(0x6F_75_74, hash, 0, 0)
    }

    package static func id(_ number: Int) -> JobID { JobID(high: 0x6A_6F_62, low: UInt64(number)) }
    static func request(_ number: Int) -> Digest { Digest(0x72_65_71, UInt64(number), 0, 0) }

    /// Returns the request of the sub-job `id`, which renders a sheet of job `number`.
    static func request(_ number: Int, sheet: Int, as id: JobID) -> Digest {
        Digest(0x72_65_71, UInt64(number), 0, id.low << 16 | UInt64(sheet))
    }
}
