/// What follows from the number of a task's scenes (Engine.md, Sweeps).
///
/// A task of few scenes is rendered block by block, and the cache keeps what neighbours share. No cache holds
/// hundreds of dates, so a deep task takes each scene once for all of its blocks.
public enum TaskDepth {
    /// A task with more scenes is deep.
    public static let shallowScenes = 16
    /// Side of a deep task: that of the blocks of Sentinel-2's files.
    static let deepEdge = 1024
    /// With more outputs a task is one block: a worker holds its pixels of each.
    public static let manyOutputs = 64

    /// Whether a task with these scenes is deep.
    public static func isDeep(_ scenes: [Int]) -> Bool { scenes.count > shallowScenes }

    /// Rows of the strips of a block, each of which is hidden or not, and has its own origin of warped
    /// coordinates. Both can show in a result, so the number depends on the scenes alone.
    static func stripRows(scenes: Int) -> Int {
        max(1, shallowScenes * MosaicPlan.blockEdge / max(shallowScenes, scenes))
    }
}

extension SelectionRule {
    /// Whether deep tasks read its outputs in strips.
    var hasStrips: Bool { composite == nil || statistic.running == nil }
}

extension MosaicPlan {
    /// The blocks of the job grid that a task reads, row by row: all, or what lies under fields.
    public func blocks(of task: MosaicTask) -> [PixelWindow] {
        let fields = task.zone.flatMap { zones?[$0].fields } ?? fields
        return fields.map { task.window.blocks.flatMap($0.windows(in:)) } ?? task.window.blocks
    }

    /// Whether all its outputs take the first scene with a value, and so mostly read few.
    public var stopsEarly: Bool { rules.select.pick == .first && !hasTimeFormulas }

    /// Whether the mosaics of several periods are made of the same steps.
    public var sharesSteps: Bool {
        guard let time = rules.time, time.each != nil, time.steps != nil else { return false }
        return time.fill != nil || indices.contains { $0.formula.overTime?.brackets.isEmpty == false }
    }

    /// Whether a task takes each scene once for all of its blocks.
    public func readsBySweep(_ task: MosaicTask) -> Bool {
        TaskDepth.isDeep(task.scenes) && !stopsEarly || sharesSteps
    }

    func hasStrips(_ index: SpectralIndex) -> Bool { index.isOverTime || rules.select.hasStrips }

    /// Whether strips show in the last bits of a task's values.
    func isWarped(_ task: MosaicTask) -> Bool { isWarped(task.scenes, to: grid(of: task).crs) }

    private func isWarped(_ numbers: some Sequence<Int>, to crs: CRS) -> Bool {
        rules.resampling == .cubic
            || numbers.contains { scenes[$0].bands.values.contains { $0.grid.crs != crs } }
    }

    /// The plan with tasks that suit long series, if it has any: a smaller task would decode a quarter of a
    /// source block on every date, and a larger one would need more memory for no gain.
    public var fittedToDepth: MosaicPlan {
        let edge =
            hasDeepChunks || indices.count > TaskDepth.manyOutputs ? MosaicPlan.blockEdge : TaskDepth.deepEdge
        guard taskEdge != edge, max(grid.columns, grid.rows) > MosaicPlan.blockEdge,
            !stopsEarly, tasks.contains(where: { TaskDepth.isDeep($0.scenes) })
        else { return self }
        // Another number of scenes in a task means other strips, which warped pixels show in their last bit.
        guard
            !indices.contains(where: hasStrips) || !isWarped(scenes.indices, to: grid.crs)
                || Set(extents).count == 1
        else { return self }
        return MosaicPlan(
            grid: grid, scenes: scenes, extents: extents, indices: indices, rules: rules,
            taskEdge: edge, periods: periods, fields: fields)
    }
}

extension PixelWindow {
    /// Its blocks, counted from its own corner, row by row.
    public var blocks: [PixelWindow] {
        let edge = MosaicPlan.blockEdge
        return stride(from: y, to: endY, by: edge).flatMap { top in
            stride(from: x, to: endX, by: edge).map {
                PixelWindow(x: $0, y: top, width: edge, height: edge).intersection(self)
            }
        }
    }
}
