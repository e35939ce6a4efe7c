/// One reading of a task's scenes, from the first to the last.
public struct Sweep: Hashable, Sendable {
    /// Numbers of the plan's choices that it computes.
    public let choices: [Int]
    /// The rows of the block whose series it keeps; nil: all rows of all blocks.
    public let rows: Range<Int>?
}

/// Blocks of the job grid that are rendered together, so that a source block under several of them is
/// decoded once, and the readings that this takes.
public struct BlockBatch: Hashable, Sendable {
    public let blocks: [PixelWindow]
    public let sweeps: [Sweep]
}

/// Decides how a task goes through its scenes within the memory that it has (Compositing.md, Long series).
///
/// A task of few scenes is rendered block by block, and the cache keeps what neighbours share. No cache holds
/// hundreds of dates, so a deep task takes each scene once for all of its blocks. Where memory lacks, it
/// reads the scenes again: for other bands, for other blocks, at last for other rows. None of this decides a
/// byte.
public struct SweepPlanner: Sendable {
    /// A task with more scenes is deep.
    public static let shallowScenes = 16
    /// Side of a deep task: that of the blocks of Sentinel-2's files.
    static let deepEdge = 1024
    private static let blockPixels = MosaicPlan.blockEdge * MosaicPlan.blockEdge

    /// Floats that each choice keeps of a pixel for a date; zeros where the reducer keeps no series.
    public let stackedPlanes: [Int]
    /// Bytes that all choices keep of a pixel, whatever the dates.
    public let resultBytes: Int
    /// Choices that have no band in common with the others.
    private let groups: [[Int]]
    /// Where scenes of one pass share a plane of the series: the number of each scene's pass.
    private let passes: [Int]?

    /// - Parameter passes: of the plan's scenes.
    public init(_ choices: SceneChoices, by reducer: any Reducer, passes: Overpasses?) {
        let isJoint = if case .formulas = reducer.method { true } else { false }
        let state = if case .running(let running) = reducer.method { running.stateBytes } else { 0 }
        // A formula over time gives up to three planes, a count, and reasons.
        resultBytes = choices.all.reduce(isJoint ? 19 * choices.outputs.count : 0) {
            $0 + 4 * max($1.planes.count, reducer.outputs.count) + 3 + state
        }
        stackedPlanes = choices.all.map { choice in
            reducer.isStacked
                ? choice.planes.count + (reducer.pick == .bySpectrum ? choice.bands.count : 0) : 0
        }
        var groups: [(choices: [Int], bands: Set<String>)] = []
        for (number, choice) in choices.all.enumerated() {
            let joined = groups.filter { !$0.bands.isDisjoint(with: choice.bands) }
            groups.removeAll { !$0.bands.isDisjoint(with: choice.bands) }
            groups.append(
                ((joined.flatMap(\.choices) + [number]).sorted(), Set(joined.flatMap(\.bands) + choice.bands))
            )
        }
        self.groups = isJoint ? [Array(choices.all.indices)] : groups.map(\.choices)
        self.passes = reducer.pick == nil ? passes?.numbers : nil
    }

    public init(_ plan: MosaicPlan) { self.init(plan.choices, by: plan.reducer, passes: plan.overpasses) }

    /// Whether a task with these scenes is deep.
    public static func isDeep(_ scenes: [Int]) -> Bool { scenes.count > shallowScenes }

    /// Rows of the strips of a block, each of which is hidden or not, and has its own origin of warped
    /// coordinates. Both can show in a result, so the number depends on the task's scenes alone.
    public func stripRows(of scenes: [Int]) -> Int {
        guard stackedPlanes.contains(where: { $0 > 0 }), Self.isDeep(scenes) else {
            return MosaicPlan.blockEdge
        }
        return max(1, Self.shallowScenes * MosaicPlan.blockEdge / scenes.count)
    }

    /// The date of the series that each scene gives, counted from 0.
    public func dates(of scenes: [Int]) -> [Int] {
        guard let passes else { return Array(scenes.indices) }
        var known: [Int: Int] = [:]
        return scenes.map { scene in
            let date = known[passes[scene]] ?? known.count
            known[passes[scene]] = date
            return date
        }
    }

    /// Bytes of series that every worker has room for, where tasks have so many scenes at most.
    public func minBytes(scenes: Int) -> Int {
        min(scenes, Self.shallowScenes) * stackedPlanes.reduce(0, +) * 4 * Self.blockPixels
    }

    /// Bytes beyond a worker's own with which a task decodes no band twice.
    public func wantedBytes(of blocks: [PixelWindow], scenes: [Int]) -> Int {
        guard Self.isDeep(scenes) else { return 0 }
        let pixel = resultBytes + (groups.map { stackBytes($0, dateCount(scenes)) }.max() ?? 0)
        return max(0, blocks.reduce(0) { $0 + $1.count } * pixel - ownBytes)
    }

    /// - Parameters:
    ///   - blocks: of a task, in the order in which they are wanted.
    ///   - bytes: that it has beyond a worker's own.
    ///   - rows: of a single block, where only these are wanted.
    public func batches(
        of blocks: [PixelWindow], scenes: [Int], bytes: Int, rows: Range<Int>? = nil
    ) -> [BlockBatch] {
        guard Self.isDeep(scenes) else {
            let sweep = Sweep(choices: Array(stackedPlanes.indices), rows: nil)
            return blocks.map { BlockBatch(blocks: [$0], sweeps: [sweep]) }
        }
        let (room, dates) = (ownBytes + bytes, dateCount(scenes))
        let pixel = resultBytes + (groups.map { stackBytes($0, dates) }.max() ?? 0)
        var batches: [(blocks: [PixelWindow], pixels: Int)] = []
        for block in blocks {
            if let last = batches.last, (last.pixels + block.count) * pixel <= room {
                batches[batches.count - 1] = (last.blocks + [block], last.pixels + block.count)
            } else {
                batches.append(([block], block.count))
            }
        }
        return batches.map { blocks, pixels in
            let left = room - pixels * resultBytes
            return BlockBatch(
                blocks: blocks, sweeps: sweeps(blocks[0], pixels, dates, bytes: left, rows: rows))
        }
    }

    /// - Parameter block: the first of a batch of so many pixels; its only one where they do not fit.
    private func sweeps(
        _ block: PixelWindow, _ pixels: Int, _ dates: Int, bytes: Int, rows: Range<Int>?
    ) -> [Sweep] {
        let all = Array(stackedPlanes.indices)
        if pixels * stackBytes(all, dates) <= bytes { return [Sweep(choices: all, rows: nil)] }
        return groups.flatMap { group -> [Sweep] in
            let pixel = stackBytes(group, dates)
            if pixels * pixel <= bytes { return [Sweep(choices: group, rows: nil)] }
            let (rows, fitting) = (rows ?? 0..<block.height, max(1, bytes / (block.width * pixel)))
            return stride(from: rows.lowerBound, to: rows.upperBound, by: fitting).map {
                Sweep(choices: group, rows: $0..<min($0 + fitting, rows.upperBound))
            }
        }
    }

    private var ownBytes: Int { minBytes(scenes: .max) + Self.blockPixels * resultBytes }

    private func dateCount(_ scenes: [Int]) -> Int { (dates(of: scenes).max() ?? -1) + 1 }

    /// Bytes of a pixel's series.
    private func stackBytes(_ choices: [Int], _ dates: Int) -> Int {
        choices.reduce(0) { $0 + 4 * dates * stackedPlanes[$1] }
    }
}

extension MosaicPlan {
    /// The blocks of the job grid that a task reads, row by row: all, or what lies under fields.
    public func blocks(of task: MosaicTask) -> [PixelWindow] {
        let fields = task.zone.flatMap { zones?[$0].fields } ?? fields
        return fields.map { task.window.blocks.flatMap($0.windows(in:)) } ?? task.window.blocks
    }

    /// The plan with tasks that suit long series, if it has any: a smaller task would decode a quarter of a
    /// source block on every date, and a larger one would need more memory for no gain.
    public var fittedToDepth: MosaicPlan {
        guard taskEdge != SweepPlanner.deepEdge, reducer.pick != .first,
            max(grid.columns, grid.rows) > MosaicPlan.blockEdge,
            tasks.contains(where: { SweepPlanner.isDeep($0.scenes) })
        else { return self }
        // Another number of scenes in a task means other strips, which warped pixels show in their last bit.
        let isWarped =
            rules.resampling == .cubic
            || scenes.contains { $0.bands.values.contains { $0.grid.crs != grid.crs } }
        guard !reducer.isStacked || !isWarped || Set(extents).count == 1 else { return self }
        return MosaicPlan(
            grid: grid, scenes: scenes, extents: extents, indices: indices, rules: rules,
            taskEdge: SweepPlanner.deepEdge, periods: periods, fields: fields)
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
