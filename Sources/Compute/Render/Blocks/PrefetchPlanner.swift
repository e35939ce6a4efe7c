import Basics
import Files
import Formats
import Plans
import Projection
import Requests

/// A unit of prefetching: the scenes that are read together for some blocks of the output grid.
struct ReadStep: Sendable {
    let blocks: [PixelWindow]
    let scenes: [Int]
    /// Indices into the plan's `SceneChoices`, which determine the bands to read.
    let choices: [Int]
    /// How many scenes to prefetch per block. Further scenes are read only if these leave gaps.
    var depth = Int.max
}

/// Finds the byte ranges of remote files that a plan's tasks will read. It is not thread-safe.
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

    /// Returns the blocks and scenes that a task reads.
    ///
    /// - Parameters:
    ///   - scenes: a subset of the task's scenes, or nil for all.
    ///   - depth: how many scenes a block is expected to read if the first valid value wins.
    func step(of number: Int, scenes: [Int]? = nil, depth: Int) -> ReadStep {
        let plan = observer.plan
        let task = observer.plan.tasks[number]
        let blocks = plan.blocks(of: task).filter { block in
            guard let clip, let kept = try? clip.plane(block) else { return true }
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
                Location($0.address).isAtServer || sources.isOnPeer($0)
            }
        }
    }

    /// Returns the byte ranges that a step reads, in the order of their use.
    func parts(of step: ReadStep) -> [ServerRange] {
        parts(of: step) { number, window in
            let scene = try observer.prepare(number)
            var parts = try classParts(of: number, window)
            let visible = try observer.visibleBands(
                of: number, in: window, for: step.choices, waitsForMask: false)
            for band in visible.compactMap({ scene.bands[$0] }) {
                let cells = try observer.sampler.samples(
                    of: band.grid, for: window, band.band.resampling(observer.plan.rules.resampling))
                guard let wanted = cells.map(band.samples) else { continue }
                parts += try observer.reader.rangesToPrefetch(
                    band.band, wanted.intersection(band.band.grid.window))
            }
            return parts
        }
    }

    /// Returns the ranges of the classification bands. Once they are cached, `parts` omits masked blocks.
    func classParts(of step: ReadStep) -> [ServerRange] { parts(of: step, classParts) }

    /// - Parameter findRanges: returns the ranges of a scene for a block. Errors are ignored, because
    ///   rendering will hit and report them.
    private func parts(of step: ReadStep, _ findRanges: (Int, PixelWindow) throws -> [ServerRange])
        -> [ServerRange]
    {
        defer { _ = observer.reader.takeReads() }
        var seenRanges: Set<ServerRange> = []
        return step.blocks.flatMap { window in
            scenes(of: step, in: window).flatMap { scene in
                ((try? findRanges(scene, window)) ?? []).filter { seenRanges.insert($0).inserted }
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
        return try observer.reader.rangesToPrefetch(band, wanted.intersection(band.grid.window))
    }
}
