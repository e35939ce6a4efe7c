public import Basics
import Requests

/// Chooses how a task reads its input from its depth, which is its number of scenes (Engine.md, Sweeps).
///
/// A task of few scenes is rendered block by block, and the cache keeps what neighbours share. No cache holds
/// hundreds of dates, so a deep task takes each scene once for all of its blocks.
public enum TaskDepth {
    /// A task with more scenes is deep.
    public static let shallowScenes = 16
    /// The side of a deep task in pixels, which matches the blocks of Sentinel-2 files.
    static let deepEdge = 1024
    /// With more outputs, a deep task shrinks to one block, because a worker holds all outputs in memory.
    public static let manyOutputs = 64

    /// Whether a task with these scenes is deep.
    public static func isDeep(_ scenes: [Int]) -> Bool { scenes.count > shallowScenes }

    /// Returns the height of the strips in which a block is read. Masking and warping work per strip and can
    /// affect the result, so the height depends only on the number of scenes.
    static func stripRows(scenes: Int) -> Int {
        max(1, shallowScenes * Grid.blockEdge / max(shallowScenes, scenes))
    }
}

extension SelectionRule {
    /// Whether tasks with many scenes read blocks in strips under this compositing method.
    var hasStrips: Bool { composite == nil || statistic.running == nil }
}

extension MosaicPlan {
    /// Returns the blocks that a task reads, row by row. Zonal statistics read only the parts under their
    /// polygons.
    public func blocks(of task: MosaicTask) -> [PixelWindow] {
        (isStage ? nil : fields(of: task)).map { task.window.blocks.flatMap($0.windows(in:)) }
            ?? task.window.blocks
    }

    /// Returns the fields on the grid of a task, or nil for a mosaic.
    public func fields(of task: MosaicTask) -> FieldOutlines? { fields(inZone: task.zone) }

    /// Whether all outputs take the first valid scene, so that tasks usually read only a few scenes.
    public var stopsEarly: Bool { rules.select.pick == .first && !hasTimeFormulas }

    /// Whether the mosaics of several periods use the same time steps.
    public var sharesSteps: Bool {
        guard let time = rules.time, time.each != nil, time.steps != nil else { return false }
        return time.fill != nil || layers.contains { $0.formula.overTime?.brackets.isEmpty == false }
    }

    /// Whether a task takes each scene once for all of its blocks.
    public func readsBySweep(_ task: MosaicTask) -> Bool {
        TaskDepth.isDeep(task.scenes) && !stopsEarly || sharesSteps
    }

    func hasStrips(_ layer: OutputLayer) -> Bool { layer.isOverTime || rules.select.hasStrips }

    /// Whether strip height affects the last bits of a task's values.
    func isWarped(_ task: MosaicTask) -> Bool { isWarped(task.scenes, to: grid(of: task).crs) }

    private func isWarped(_ numbers: some Sequence<Int>, to crs: CRS) -> Bool {
        rules.resampling == .cubic
            || numbers.contains { scenes[$0].bands.values.contains { $0.grid.crs != crs } }
    }

    /// The plan with a task size that suits long time series, if it has any. A smaller task would decode a
    /// quarter of a source block on every date, and a larger one would need more memory for no gain.
    public var fittedToDepth: MosaicPlan {
        let edge =
            hasDeepChunks || layers.count > TaskDepth.manyOutputs ? Grid.blockEdge : TaskDepth.deepEdge
        guard taskEdge != edge, max(grid.columns, grid.rows) > Grid.blockEdge,
            !stopsEarly, tasks.contains(where: { TaskDepth.isDeep($0.scenes) })
        else { return self }
        // Resizing tasks may change their scene counts and thus their strip height, which affects the last
        // bit of warped pixels.
        guard
            !layers.contains(where: hasStrips) || !isWarped(scenes.indices, to: grid.crs)
                || Set(extents).count == 1
        else { return self }
        return MosaicPlan(
            grid: grid, scenes: scenes, extents: extents, layers: layers, rules: rules,
            taskEdge: edge, result: result)
    }

    /// The plan with tasks of 2048 pixels, if it writes one large raster from few scenes. Such a job waits
    /// mostly for its assembly, which builds only the overviews that span several tasks.
    public var fittedToAssembly: MosaicPlan {
        guard case .rasters = result, outputs.count == 1, rules.models == nil, taskEdge == 1024,
            tasks.count >= 200, tasks.allSatisfy({ $0.scenes.count <= TaskDepth.shallowScenes / 4 })
        else { return self }
        return MosaicPlan(
            grid: grid, scenes: scenes, extents: extents, layers: layers, rules: rules, taskEdge: 2048,
            result: result)
    }
}

extension PixelWindow {
    /// The window's blocks, counted from its corner, row by row.
    public var blocks: [PixelWindow] {
        let edge = Grid.blockEdge
        return stride(from: y, to: endY, by: edge).flatMap { top in
            stride(from: x, to: endX, by: edge).map {
                PixelWindow(x: $0, y: top, width: edge, height: edge).intersection(self)
            }
        }
    }
}
