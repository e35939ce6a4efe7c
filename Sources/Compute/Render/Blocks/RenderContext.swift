import Foundation
public import Mosaic
import Synchronization
public import Threads

/// What a process lends to tasks of many dates beyond their worker.
public struct RenderResources: Sendable {
    public let cores: Cores
    public let series: SeriesMemory
    /// Bytes of `series` that may be lent while a task of this job gets some; a single task gets no more.
    public let seriesBytes: Int

    /// Takes the series for which there is no memory.
    let spill: SpillFile
    public let spillFolder: String

    /// - Parameter spillFolder: where series go for which there is no memory; nil: the temporary folder.
    public init(
        cores: Cores = Cores(1), series: SeriesMemory = SeriesMemory(), seriesBytes: Int = 0,
        spillFolder: String? = nil
    ) {
        (self.cores, self.series, self.seriesBytes) = (cores, series, seriesBytes)
        self.spillFolder = spillFolder ?? NSTemporaryDirectory()
        spill = SpillFile(in: self.spillFolder)
    }

    /// Borrows so many bytes, or as many as a task gets; its core is spare while it waits.
    func borrow(_ wanted: Int, isCancelled: () -> Bool) -> Int {
        guard wanted > 0, seriesBytes > 0 else { return 0 }
        return cores.resting {
            series.borrow(
                series.affordable(min(wanted, seriesBytes)), within: seriesBytes, isCancelled: isCancelled)
        }
    }

    /// For a look at some pixels, on the calling thread.
    static var probing: RenderResources { RenderResources(seriesBytes: 128 << 20) }
}

/// What all threads share that render one plan.
public final class RenderContext: Sendable {
    public let plan: MosaicPlan
    let cache: BlockCache
    let sources: any SourceOpener
    let resources: RenderResources
    let graph: PlanGraph
    let shortcuts: Shortcuts
    /// nil where periods share no steps.
    let steps: StepCache?
    /// Whether bands are read even where the classification hides all that is wanted of a scene.
    private let readsHidden: Bool
    /// Of a zone's context: that of the plan.
    private let whole: RenderContext?
    private let loaded = PlanModels()
    private let idle = Mutex(Idle())

    /// Observers with their open files, that no thread uses now. `@unchecked` stands for what `withObserver`
    /// does: one thread at a time has an observer, which the compiler cannot see through a list.
    private struct Idle: @unchecked Sendable { var observers: [SceneObserver] = [] }

    /// - Parameter sources: says how files are read here.
    public init(
        plan: MosaicPlan, cache: BlockCache, sources: any SourceOpener = SourceLocations(),
        resources: RenderResources = RenderResources(), shortcuts: Shortcuts = .all, readsHidden: Bool = false
    ) {
        (self.plan, self.cache, self.sources) = (plan, cache, sources)
        (self.resources, self.readsHidden, whole) = (resources, readsHidden, nil)
        (graph, self.shortcuts) = (PlanGraph(plan), shortcuts)
        steps = plan.sharesSteps && shortcuts.contains(.sharedSteps) ? StepCache() : nil
    }

    private init(_ whole: RenderContext, zone: Int) {
        (plan, cache, sources) = (whole.plan.zone(zone), whole.cache, whole.sources)
        (resources, readsHidden, self.whole) = (whole.resources, whole.readsHidden, whole)
        (graph, shortcuts, steps) = (whole.graph, whole.shortcuts, whole.steps)
    }

    /// What renders the tasks of a zone; the context itself for nil.
    func zone(_ number: Int?) -> RenderContext { number.map { RenderContext(self, zone: $0) } ?? self }

    deinit {
        guard whole == nil else { return }
        resources.series.trim()
        if !cache.isProbing { CubeFile.forget(Set(plan.cubeBands.map(\.file.address))) }
    }

    /// The scenes of a task that are fetched from servers before it begins. A sweep fetches the others
    /// itself.
    func scenesAhead(of task: MosaicTask) -> [Int] {
        guard plan.readsBySweep(task) else { return task.scenes }
        guard steps != nil, plan.tasks.indices.contains(task.number - 1) else { return [] }
        let before = plan.tasks[task.number - 1]
        let known = Set(before.scenes)
        let new = task.scenes.filter { !known.contains($0) }
        return before.window == task.window && before.zone == task.zone && !TaskDepth.isDeep(new) ? new : []
    }

    /// - Throws: `RasterError` when the file of one cannot be read.
    func models() throws -> ModelEvaluators { try (whole ?? self).loaded.get(of: plan, from: sources) }

    /// Replaces the models of the plan.
    func use(_ models: ModelEvaluators) { loaded.use(models) }

    /// Loads the models ahead of the first pixel. Rendering meets any failure again, and reports it.
    public func loadModels() { _ = Result { try models() } }

    /// Drops what can be read or allocated again. Blocks stay if other plans share the cache.
    public func releaseMemory(withBlocks: Bool) {
        _ = idle.withLock { exchange(&$0, with: Idle()) }
        loaded.unload()
        if withBlocks { cache.removeAll() }
    }

    /// Hands `body` an observer that nobody else uses meanwhile.
    func withObserver<T>(_ body: (SceneObserver) throws -> T) rethrows -> T {
        let waiting = idle.withLock { Idle(observers: $0.observers.popLast().map { [$0] } ?? []) }
        let observer = waiting.observers.first ?? SceneObserver(plan: plan, cache: cache, sources: sources)
        (observer.readsHidden, observer.shortcuts) = (readsHidden, shortcuts)
        observer.models = (whole ?? self).loaded
        let used = Idle(observers: [observer])
        defer { idle.withLock { $0.observers += used.observers } }
        return try body(observer)
    }
}
