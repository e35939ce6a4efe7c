public import Basics
import Files
public import Formats
public import Functions
import Plans
public import Render
public import Requests
import Synchronization
import Threads

/// The state that a `TaskPool`'s workers share while rendering a job: its plan, block cache and renderers.
public final class OpenJob: Sendable {
    /// Returns the planes of an output in a window of an overview, from the finished sheets.
    public typealias SheetReading = @Sendable (OutputLayer, PixelWindow) throws -> [Float]

    public let job: RenderPlan
    /// Opens the plan's input files. It is called on worker threads.
    public let sources: any SourceOpener
    let context: RenderContext
    /// The tasks that this node has not finished.
    let openTasks: UnfinishedTasks
    /// Prefetches remote input. It is nil if all files are local.
    let ahead: ReadAhead?
    /// Is set if the job has a function, and this process can compute its tasks.
    let functions: FunctionSession?
    /// Is set if the job is an overview, and this process can reach its sheets.
    let sheets: SheetReading?
    /// Marks the results of this run (`TaskCounters.runTag`).
    public let runTag: UInt32
    /// The settings of a local run, if this process renders all tasks of the job.
    let local: LocalRun?
    /// Counts how often a source file was opened for its pixels.
    let filesOpened = Atomic(0)
    private let idle = Mutex(Idle())
    /// Is true while a task reserves its memory and loads the models. Tasks do that one at a time, or else
    /// one could hold the memory that another needs to load the models that both use.
    private let isPreparing = Monitor(false)

    /// The settings of a job that only this process works on. Its results are hashed in batches, and results
    /// with unreadable sources are kept, because no other node will retry them.
    struct LocalRun: Sendable {
        let cache: BlockCache
        let openTasks: UnfinishedTasks
        let isStored: @Sendable (_ task: Int) -> Bool
        let isStopped: @Sendable () -> Bool
        /// Receives the completed fraction of a task with many scenes.
        let progress: @Sendable (_ task: Int, _ fraction: Double) -> Void
    }

    /// The renderers that no worker is using. `@unchecked` is safe, because `withRenderer` lends each to one
    /// worker at a time, which the compiler cannot verify.
    private struct Idle: @unchecked Sendable {
        var renderers: [TaskRenderer] = []
        var inUse = 0
    }

    /// - Parameters:
    ///   - cacheBytes: the size limit of the cache of decoded blocks.
    ///   - sources: opens the input files; nil: where planning found them.
    ///   - resources: the pool's spare cores and memory, which tasks with many scenes borrow.
    public init(
        _ job: RenderPlan, cacheBytes: Int, sources: (any SourceOpener)? = nil,
        resources: RenderResources = RenderResources(), runTag: UInt32 = 0, readsPeers: Bool = false,
        functions: FunctionSession? = nil, sheets: SheetReading? = nil
    ) {
        self.sheets = sheets
        self.functions = functions
        self.job = job
        self.runTag = runTag
        local = nil
        self.sources = CachingSourceOpener(sources ?? job.sources)
        openTasks = UnfinishedTasks(job.plan)
        // A node may render only a few tasks of a job, so it reuses the memory of blocks sooner than `run`.
        let cache = BlockCache(
            limit: cacheBytes, trimThreshold: MemoryNeed.cacheTrimThreshold / 8,
            spillFolder: resources.spillFolder, spillsAllBlocks: job.plan.hasFunction
        ) { [openTasks] in
            openTasks.mayRead($0, in: $1)
        }
        context = RenderContext(plan: job.plan, cache: cache, sources: self.sources, resources: resources)
        ahead = ReadAhead([context], readsPeers: readsPeers)
        MemoryBudget.shared.onShortage(.idle, of: self) { job, _ in job.releaseMemory() }
    }

    /// Opens a job whose tasks will all be started here, in their order.
    init(
        _ job: RenderPlan, _ local: LocalRun, resources: RenderResources, runTag: UInt32,
        functions: FunctionSession?
    ) {
        self.functions = functions
        self.job = job
        self.local = local
        sheets = nil
        self.runTag = runTag
        openTasks = local.openTasks
        sources = CachingSourceOpener(job.sources)
        context = RenderContext(plan: job.plan, cache: local.cache, sources: sources, resources: resources)
        let chunkOfRead = context.input?.chunks.enumerated().flatMap { number, chunk in
            chunk.tasks.map { _ in number }
        }
        ahead = ReadAhead([context]) { local.isStored(chunkOfRead?[$0] ?? $0) }
        ahead?.add(context.plan.tasks.indices)
        MemoryBudget.shared.onShortage(.idle, of: self) { job, _ in job.releaseMemory() }
    }

    deinit {
        // The next job asks the servers whether the files are still the same. A local run does that when it
        // plans, but a node may receive its next plan from another node.
        guard local == nil else { return }
        var used = job.plan
        used.scenes.removeAll { !$0.isDecoded }
        for file in used.files { VirtualFile.forget(file) }
    }

    /// Returns the numbers under which `ahead` knows a task. That of a function has one for each period.
    func prefetchSteps(ofTask number: Int) -> Range<Int> {
        context.input?.chunks[number].tasks ?? number..<number + 1
    }

    /// Reserves the memory of a task, and hands `body` a renderer that nobody else uses meanwhile.
    ///
    /// - Throws: `RasterError` when the plan's clip cannot be read; `MemoryShortage`; `JobCancelled`; what
    ///   `body` throws.
    func withRenderer<T>(isStopped: () -> Bool = { false }, _ body: (TaskRenderer) throws -> T) throws -> T {
        let used = Idle(renderers: [try prepareRenderer(isStopped)])
        defer { idle.withLock { ($0.renderers, $0.inUse) = ($0.renderers + used.renderers, $0.inUse - 1) } }
        return try body(used.renderers[0])
    }

    private func prepareRenderer(_ isStopped: () -> Bool) throws -> TaskRenderer {
        while isPreparing.wait(atMost: .milliseconds(500), for: { exchange(&$0, with: true) ? nil : true })
            == nil
        {
            if isStopped() { throw JobCancelled() }
        }
        defer { isPreparing.change { $0 = false } }
        try MemoryAccount.reserve(job.memoryNeed.worker, for: "a task")
        let taken = idle.withLock { idle in
            defer { idle.inUse += 1 }
            return Idle(renderers: idle.renderers.popLast().map { [$0] } ?? [], inUse: idle.inUse)
        }
        do {
            context.loadModels()
            // All renderers share the outline that the first one makes of the clip.
            let isFirst = taken.renderers.isEmpty && taken.inUse == 0
            return try MemoryAccount.holding(isFirst ? job.memoryNeed.clip : 0, for: "reading the clip") {
                try taken.renderers.first ?? TaskRenderer(context, ahead: ahead)
            }
        } catch {
            idle.withLock { $0.inUse -= 1 }
            throw error
        }
    }

    /// Drops the idle renderers and, if no task is running, also the models and the decoded blocks.
    private func releaseMemory() {
        let dropped = idle.withLock { Idle(renderers: exchange(&$0.renderers, with: []), inUse: $0.inUse) }
        if dropped.inUse == 0 { context.releaseMemory(withBlocks: local == nil) }
    }
}
