import Mosaic

/// What is read in one go: some scenes in some blocks of the job grid.
struct ReadStep: Sendable {
    let blocks: [PixelWindow]
    let scenes: [Int]
    /// Numbers of the plan's choices.
    let choices: [Int]
    /// How many of the scenes a block reads: the others only if these leave holes.
    var depth = Int.max
}

/// Finds which bytes of servers' files a plan's tasks are going to read. One thread's.
final class PrefetchPlanner {
    private let observer: SceneObserver
    private let clip: ClipMask?
    private let sources: any SourceOpener

    /// - Throws: `RasterError` when the plan's clip cannot be read.
    init(_ context: RenderContext) throws {
        let plan = context.plan
        sources = context.sources
        observer = SceneObserver(plan: plan, cache: context.cache, sources: context.sources)
        clip = try plan.rules.clip.map { try ClipMask(geoJSON: $0, grid: plan.grid) }
    }

    /// What a task reads.
    ///
    /// - Parameters:
    ///   - scenes: some of the task's; nil: all.
    ///   - depth: how many scenes a block reads where the uppermost value counts.
    func step(of number: Int, scenes: [Int]? = nil, depth: Int) -> ReadStep {
        let (plan, task) = (observer.plan, observer.plan.tasks[number])
        let blocks = plan.blocks(of: task).filter { block in
            guard let clip, let kept = try? clip.plane(block) else {
                return true
            }
            return kept.contains(1)
        }
        return ReadStep(
            blocks: blocks, scenes: scenes ?? task.scenes, choices: Array(observer.choices.all.indices),
            depth: plan.stopsEarly ? depth : .max)
    }

    /// The remote files that a step is likely to read.
    func files(of step: ReadStep) -> [SourceFile] {
        let plan = observer.plan
        let names = Set(step.choices.flatMap { observer.choices.all[$0].reads }).sorted()
        return Set(step.blocks.flatMap { scenes(of: step, in: $0) }).sorted().flatMap { number in
            let scene = plan.scenes[number]
            let bands =
                [plan.rules.mask == .none ? nil : scene.classification] + names.map { scene.bands[$0] }
            return bands.compactMap { $0?.chunks == nil ? $0?.file : nil }.filter {
                ServerRange.isAtServer($0.address) || sources.isOnPeer($0)
            }
        }
    }

    /// The parts that a step reads, in the order of their use.
    func parts(of step: ReadStep) -> [ServerRange] {
        parts(of: step) { number, window in
            let scene = try observer.prepare(number)
            var parts = try classParts(of: number, window)
            let visible = try observer.visibleBands(
                of: number, in: window, for: step.choices, isPatient: false)
            for band in visible.compactMap({ scene.bands[$0] }) {
                let cells = try observer.sampler.samples(
                    of: band.grid, for: window, band.band.resampling(observer.plan.rules.resampling))
                guard let wanted = cells.map(band.samples) else { continue }
                parts += try observer.reader.partsAhead(band.band, wanted.intersection(band.band.grid.window))
            }
            return parts
        }
    }

    /// Of these, the parts of classifications. Once they are here, `parts` leaves out what they hide.
    func classParts(of step: ReadStep) -> [ServerRange] { parts(of: step, classParts) }

    /// - Parameter found: what a block of the job grid reads of a scene. The block's own reading meets all
    ///   trouble again, marks its pixels and says why.
    private func parts(of step: ReadStep, _ found: (Int, PixelWindow) throws -> [ServerRange])
        -> [ServerRange]
    {
        defer { _ = observer.reader.takeReads() }
        var known: Set<ServerRange> = []
        return step.blocks.flatMap { window in
            scenes(of: step, in: window).flatMap { scene in
                guard let parts = try? found(scene, window) else {
                    return [ServerRange]()
                }
                return parts.filter { known.insert($0).inserted }
            }
        }
    }

    private func scenes(of step: ReadStep, in window: PixelWindow) -> ArraySlice<Int> {
        let bounds = observer.plan.grid.bounds(of: window)
        return step.scenes.filter { observer.plan.extents[$0].intersects(bounds) }.prefix(step.depth)
    }

    private func classParts(of number: Int, _ window: PixelWindow) throws -> [ServerRange] {
        let plan = observer.plan
        guard plan.rules.mask != .none, let band = plan.scenes[number].classification,
            let wanted = try observer.sampler.samples(
                of: band.grid, for: observer.masks.reach(of: window), nil)
        else { return [] }
        return try observer.reader.partsAhead(band, wanted.intersection(band.grid.window))
    }
}
