import Models
public import Mosaic

/// A look at some of the values that a plan's outputs are going to have.
public enum OutputSample {
    /// Pixels a side.
    private static let side = 128
    /// Places that are tried until each output has values.
    private static let attempts = 3
    private static let maxDates = 23

    /// The values of each index in the middle of the tasks with the most scenes; none where nothing can be
    /// read.
    ///
    /// - Throws: `RasterError` when the plan's clip cannot be read.
    public static func values(
        of plan: MosaicPlan, from sources: any SourceOpener, models: ModelEvaluators? = nil
    ) throws -> [[Double]] {
        let context = RenderContext(
            plan: thinned(plan), cache: BlockCache(limit: 64 << 20), sources: sources, resources: .probing)
        if let models { context.use(models) }
        let renderer = try BlockRenderer(context)
        var found = plan.indices.map { _ in [Double]() }
        let mosaics = plan.mosaicsOfTasks
        let deepest = plan.tasks.sorted {
            ($1.scenes.count, mosaics[$0.number], $0.number) < (
                $0.scenes.count, mosaics[$1.number], $1.number
            )
        }
        for task in deepest.prefix(attempts) where found.contains(where: \.isEmpty) {
            // Only the blocks under the fields of a table are read.
            let own = plan.fields == nil ? task.window : plan.blocks(of: task).first ?? task.window
            let window = PixelWindow(
                x: own.x + (own.width - side) / 2, y: own.y + (own.height - side) / 2, width: side,
                height: side
            ).intersection(own)
            let picture = renderer.render(window, of: task, rows: 0..<window.height)
            defer { picture.giveBack() }
            for failure in picture.failures { ReadWatch.note(failure) }
            for (number, plane) in picture.planes.enumerated() where found[number].isEmpty {
                let values = UnsafeBufferPointer(start: plane.values, count: plane.count * plane.depth)
                found[number] += values.lazy.filter(\.isFinite).map(Double.init)
            }
        }
        return found
    }

    /// Warns of each model whose features miss all its thresholds in a sample.
    public static func thresholdWarnings(of plan: MosaicPlan, from sources: any SourceOpener) throws
        -> [JobWarning]
    {
        guard plan.rules.models != nil else { return [] }
        let probes = try ModelStore.evaluators(of: plan, from: sources).compactMapValues {
            ($0 as? Model).map(ThresholdProbe.init)
        }
        guard probes.values.contains(where: \.hasThresholds) else { return [] }
        _ = try values(of: plan, from: sources, models: probes)
        func text(_ range: ClosedRange<Double>) -> String {
            "\(range.lowerBound.brief) to \(range.upperBound.brief)"
        }
        return probes.sorted { $0.key < $1.key }.compactMap { name, probe in
            let misses = probe.misses
            guard let first = misses.first else { return nil }
            let others = misses.dropFirst().prefix(5).map(\.feature).joined(separator: ", ")
            return JobWarning(
                .scene,
                "model \(name) gets \(first.feature) from \(text(first.values)) in a sample, but all its "
                    + "thresholds are from "
                    + "\(text(first.thresholds))\(others.isEmpty ? "" : " (likewise \(others))"); "
                    + "if it was trained on another scale or unit, convert the arguments, "
                    + "such as \(name)(red * 10000, …)"
            )
        }
    }

    /// Where a chunk is a whole map, the sample would decode all of a cube. Some of its dates then stand for
    /// their neighbours.
    private static func thinned(_ plan: MosaicPlan) -> MosaicPlan {
        let bands = plan.cubeBands.filter {
            $0.chunks.map { $0.columns * $0.rows > 4 * side * side } ?? false
        }
        let depth = bands.compactMap(\.chunks?.depth).max() ?? 1
        guard bands.count >= plan.scenes.count, plan.scenes.count / depth >= 2 * maxDates,
            Set(plan.extents).count == 1
        else { return plan }
        var thin = plan
        for number in plan.scenes.indices {
            let other = plan.scenes[
                (2 * (number * maxDates / plan.scenes.count) + 1) * plan.scenes.count / (2 * maxDates)]
            (thin.scenes[number].bands, thin.scenes[number].classification) = (
                other.bands, other.classification
            )
        }
        return thin
    }
}
