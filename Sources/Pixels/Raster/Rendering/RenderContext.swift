public import Mosaic
import Synchronization
public import Threads

/// What a process lends to tasks of many dates beyond their worker.
public struct RenderResources: Sendable {
    public let cores: Cores
    public let series: SeriesMemory
    /// Bytes of `series` that may be lent while a task of this job gets some; a single task gets no more.
    public let seriesBytes: Int

    public init(cores: Cores = Cores(1), series: SeriesMemory = SeriesMemory(), seriesBytes: Int = 0) {
        (self.cores, self.series, self.seriesBytes) = (cores, series, seriesBytes)
    }

    /// Borrows so many bytes, or as many as a task gets; its core is spare while it waits.
    func borrow(_ wanted: Int, isCancelled: () -> Bool) -> SeriesMemory.Loan {
        guard wanted > 0, seriesBytes > 0 else { return SeriesMemory.Loan() }
        return cores.resting {
            series.borrow(min(wanted, seriesBytes), within: seriesBytes, isCancelled: isCancelled)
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
    let reducer: any Reducer
    let choices: SceneChoices
    /// nil where the rule takes a value of one scene.
    let passes: Overpasses?
    let sweeps: SweepPlanner
    /// nil where the plan's formulas are those of single scenes.
    let overTime: PlanOverTime?
    /// Whether bands are read even where the classification hides all that is wanted of a scene.
    private let readsHidden: Bool
    /// Of a zone's context: that of the plan.
    private let whole: RenderContext?
    private let idle = Mutex(Idle())

    /// Observers with their open files, that no thread uses now. `@unchecked` stands for what `withObserver`
    /// does: one thread at a time has an observer, which the compiler cannot see through a list.
    private struct Idle: @unchecked Sendable { var observers: [SceneObserver] = [] }

    /// - Parameter sources: says how files are read here.
    public convenience init(
        plan: MosaicPlan, cache: BlockCache, sources: any SourceOpener = SourceLocations(),
        resources: RenderResources = RenderResources()
    ) {
        self.init(plan: plan, by: plan.reducer, cache: cache, sources: sources, resources: resources)
    }

    init(
        plan: MosaicPlan, by reducer: any Reducer, cache: BlockCache, sources: any SourceOpener,
        resources: RenderResources, readsHidden: Bool = false
    ) {
        (self.plan, self.reducer, self.cache, self.sources) = (plan, reducer, cache, sources)
        (self.resources, self.readsHidden, whole) = (resources, readsHidden, nil)
        (choices, passes, overTime) = (plan.choices, plan.overpasses, PlanOverTime(plan))
        sweeps = SweepPlanner(choices, by: reducer, passes: passes)
    }

    private init(_ whole: RenderContext, zone: Int) {
        (plan, reducer, cache, sources) = (whole.plan.zone(zone), whole.reducer, whole.cache, whole.sources)
        (resources, readsHidden, self.whole) = (whole.resources, whole.readsHidden, whole)
        (choices, passes, overTime, sweeps) = (whole.choices, whole.passes, whole.overTime, whole.sweeps)
    }

    /// What renders the tasks of a zone; the context itself for nil.
    func zone(_ number: Int?) -> RenderContext { number.map { RenderContext(self, zone: $0) } ?? self }

    deinit { if whole == nil, resources.seriesBytes > 0 { resources.series.trim() } }

    /// Whether a task with these scenes reads all of a long series, scene after scene.
    func readsBySweep(_ scenes: [Int]) -> Bool { SweepPlanner.isDeep(scenes) && reducer.pick != .first }

    /// Hands `body` an observer that nobody else uses meanwhile.
    func withObserver<T>(_ body: (SceneObserver) throws -> T) rethrows -> T {
        let waiting = idle.withLock { Idle(observers: $0.observers.popLast().map { [$0] } ?? []) }
        let observer = waiting.observers.first ?? SceneObserver(plan: plan, cache: cache, sources: sources)
        observer.readsHidden = readsHidden
        let used = Idle(observers: [observer])
        defer { idle.withLock { $0.observers += used.observers } }
        return try body(observer)
    }
}
