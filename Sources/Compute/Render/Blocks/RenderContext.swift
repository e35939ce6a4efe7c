public import Formats
import Foundation
public import Plans
import Platform
import Requests
import Synchronization
public import Threads

/// The spare cores, memory and disk space that tasks with long time series can borrow from the process.
public struct RenderResources: Sendable {
    public let cores: Cores
    public let series: SeriesMemory
    /// A task of this job may borrow from `series` only while all loans together stay within this many bytes.
    public let seriesBytes: Int

    /// Stores the time series that do not fit in memory.
    let spill: SpillFile
    public let spillFolder: String

    /// - Parameter spillFolder: the folder of the spill file. The default is the temporary folder.
    public init(
        cores: Cores = Cores(1), series: SeriesMemory = SeriesMemory(), seriesBytes: Int = 0,
        spillFolder: String? = nil
    ) {
        self.cores = cores
        self.series = series
        self.seriesBytes = seriesBytes
        self.spillFolder = spillFolder ?? NSTemporaryDirectory()
        spill = SpillFile(in: self.spillFolder)
    }

    /// Borrows up to `wanted` bytes. Other tasks may use this thread's core while it waits.
    func borrow(_ wanted: Int, isCancelled: () -> Bool) -> Int {
        guard wanted > 0, seriesBytes > 0 else { return 0 }
        return cores.withIdleCore {
            series.borrow(
                series.affordable(min(wanted, seriesBytes)), within: seriesBytes, isCancelled: isCancelled)
        }
    }

    /// The resources for rendering a few pixels on the calling thread.
    static var probing: RenderResources { RenderResources(seriesBytes: 128 << 20) }
}

/// The state that all threads share while they render one plan.
public final class RenderContext: Sendable {
    /// The plan whose pixels are rendered from scenes. In a job with a function, that is the function's
    /// input.
    public let plan: MosaicPlan
    /// The plan of the job's own tasks and outputs.
    let jobPlan: MosaicPlan
    /// Relates the two plans, if the job has a function.
    public let input: FunctionInput?
    let cache: BlockCache
    let sources: any SourceOpener
    let resources: RenderResources
    let graph: PlanGraph
    let shortcuts: Shortcuts
    /// The cache of time steps, or nil if periods share none.
    let steps: StepCache?
    let coverages: CoverageCache
    /// Whether bands are read even where all needed pixels of a scene are masked.
    private let readsMaskedPixels: Bool
    /// The context of the whole plan, if this one is for a zone.
    private let parent: RenderContext?
    private let planModels = PlanModels()
    private let idleObservers = Mutex(Idle())

    /// The unused observers, with their open files. `@unchecked` is safe because `withObserver` lends each to
    /// one thread at a time.
    private struct Idle: @unchecked Sendable { var observers: [SceneObserver] = [] }

    /// - Parameter sources: decides how this process reaches the files.
    public init(
        plan: MosaicPlan, cache: BlockCache, sources: any SourceOpener = SourceLocations(),
        resources: RenderResources = RenderResources(), shortcuts: Shortcuts = .all,
        readsMaskedPixels: Bool = false
    ) {
        jobPlan = plan
        coverages = CoverageCache(for: plan)
        input = FunctionInput(of: plan)
        let plan = input?.plan ?? plan
        self.plan = plan
        self.cache = cache
        self.sources = sources
        self.resources = resources
        self.readsMaskedPixels = readsMaskedPixels
        parent = nil
        graph = PlanGraph(plan)
        self.shortcuts = shortcuts
        steps = plan.sharesSteps && shortcuts.contains(.sharedSteps) ? StepCache() : nil
    }

    private init(_ parent: RenderContext, zone: Int) {
        plan = parent.plan.zone(zone)
        cache = parent.cache
        sources = parent.sources
        resources = parent.resources
        readsMaskedPixels = parent.readsMaskedPixels
        self.parent = parent
        jobPlan = parent.jobPlan
        input = parent.input
        graph = parent.graph
        shortcuts = parent.shortcuts
        steps = parent.steps
        coverages = parent.coverages
    }

    /// Returns the context for the tasks of a zone, or this context for nil.
    func zone(_ number: Int?) -> RenderContext { number.map { RenderContext(self, zone: $0) } ?? self }

    deinit {
        guard parent == nil else { return }
        resources.series.trim()
        if !cache.isForPointQuery { CubeFile.forget(Set(plan.cubeBands.map(\.file.address))) }
    }

    /// The scenes of a task that are fetched from servers before it begins. A sweep fetches the others
    /// itself.
    func prefetchedScenes(of task: MosaicTask) -> [Int] {
        guard !plan.readsSheets else { return [] }
        guard plan.readsBySweep(task) else { return task.scenes }
        guard steps != nil, plan.tasks.indices.contains(task.number - 1) else { return [] }
        let before = plan.tasks[task.number - 1]
        let known = Set(before.scenes)
        let new = task.scenes.filter { !known.contains($0) }
        return before.window == task.window && before.zone == task.zone && !TaskDepth.isDeep(new) ? new : []
    }

    /// - Throws: `RasterError` when a model file cannot be read.
    func models() throws -> ModelEvaluators {
        try (parent ?? self).planModels.get(of: plan.rules.models, from: sources)
    }

    /// Replaces the models of the plan.
    func use(_ models: ModelEvaluators) { planModels.use(models) }

    /// Loads the models ahead of the first pixel. Rendering meets any failure again, and reports it.
    public func loadModels() { _ = Result { try models() } }

    /// Frees what can be read or allocated again. `withBlocks` is false if other plans share the cache.
    public func releaseMemory(withBlocks: Bool) {
        _ = idleObservers.withLock { exchange(&$0, with: Idle()) }
        planModels.unload()
        if withBlocks { cache.removeAll() }
    }

    /// Calls `body` with a scene observer that no other thread uses during the call.
    func withObserver<T>(_ body: (SceneObserver) throws -> T) rethrows -> T {
        let waiting = idleObservers.withLock { Idle(observers: $0.observers.popLast().map { [$0] } ?? []) }
        let observer = waiting.observers.first ?? SceneObserver(plan: plan, cache: cache, sources: sources)
        observer.readsMaskedPixels = readsMaskedPixels
        observer.shortcuts = shortcuts
        observer.models = (parent ?? self).planModels
        let used = Idle(observers: [observer])
        defer { idleObservers.withLock { $0.observers += used.observers } }
        return try body(observer)
    }
}
