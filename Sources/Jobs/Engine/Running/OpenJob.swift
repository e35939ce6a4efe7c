import Mosaic
public import Raster
import Synchronization
import Threads

/// A job whose tasks a `TaskPool` renders: the plan, and decoded source blocks that the workers share.
public final class OpenJob: Sendable {
    public let job: RenderPlan
    /// Says how the plan's files are read here. It is asked on workers' threads.
    public let sources: any SourceOpener
    let context: RenderContext
    /// Those that this node has not finished.
    let openTasks: OpenTasks
    /// nil when no file is remote.
    let ahead: ReadAhead?
    /// Marks the results of this run (`TaskCounters.runTag`).
    public let runTag: UInt32
    /// Is set if this process renders all tasks of the job.
    let local: LocalRun?
    /// Counts how often a source file was opened for its pixels.
    let filesOpened = Atomic(0)
    private let idle = Mutex(Idle())
    /// Is true while a task reserves its memory and loads the models. Tasks do that in turn, or one would
    /// hold memory that another needs for the models of both.
    private let isPreparing = Monitor(false)

    /// What a job needs that no other process works on. Its results are hashed in batches, and results with
    /// unreadable sources are kept, because nobody else will retry them.
    struct LocalRun: Sendable {
        let cache: BlockCache
        let openTasks: OpenTasks
        let isStored: @Sendable (_ task: Int) -> Bool
        let isStopped: @Sendable () -> Bool
        /// Receives the fraction of a deep task that is done.
        let progress: @Sendable (_ task: Int, _ fraction: Double) -> Void
    }

    /// Renderers with their buffers, that no worker uses now. `@unchecked` stands for what `withRenderer`
    /// does: one worker at a time has a renderer, which the compiler cannot see through a list.
    private struct Idle: @unchecked Sendable {
        var renderers: [TaskRenderer] = []
        var inUse = 0
    }

    /// - Parameters:
    ///   - cacheBytes: of decoded samples to keep.
    ///   - sources: says how files are read here; nil: where planning found them.
    ///   - resources: for deep tasks, those of the pool that renders them.
    public init(
        _ job: RenderPlan, cacheBytes: Int, sources: (any SourceOpener)? = nil,
        resources: RenderResources = RenderResources(), runTag: UInt32 = 0, readsPeers: Bool = false
    ) {
        (self.job, self.runTag, local) = (job, runTag, nil)
        self.sources = RememberedAccesses(sources ?? job.sources)
        openTasks = OpenTasks(job.plan)
        // A node may render only a few tasks of a job, so it reuses the memory of blocks sooner than `run`.
        let cache = BlockCache(
            limit: cacheBytes, tidyingAbove: MemoryNeed.tidyCache / 8, spillFolder: resources.spillFolder
        ) { [openTasks] in
            openTasks.read($0, in: $1)
        }
        context = RenderContext(plan: job.plan, cache: cache, sources: self.sources, resources: resources)
        ahead = ReadAhead([context], readsPeers: readsPeers)
        MemoryBudget.shared.onShortage(.idle, of: self) { job, _ in job.releaseMemory() }
    }

    /// Opens a job whose tasks will all be started here, in their order.
    init(_ job: RenderPlan, _ local: LocalRun, resources: RenderResources, runTag: UInt32) {
        (self.job, self.local, self.runTag, openTasks) = (job, local, runTag, local.openTasks)
        sources = RememberedAccesses(job.sources)
        context = RenderContext(plan: job.plan, cache: local.cache, sources: sources, resources: resources)
        ahead = ReadAhead([context], isStored: local.isStored)
        ahead?.add(job.plan.tasks.indices)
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
