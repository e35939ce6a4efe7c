public import Basics
import Files
public import Formats
import Models
public import Plans
public import Requests

/// Renders a few small windows of a job in advance, to estimate the values of its outputs.
public enum OutputSample {
    /// The side of a window in pixels.
    private static let side = 128
    /// The most tasks that are tried until each output has values.
    private static let attempts = 3
    private static let maxDates = 23

    /// Returns the values of each output from the centres of the tasks with the most scenes. A list is empty
    /// if nothing can be read.
    ///
    /// - Throws: `RasterError` when the plan's clip cannot be read.
    public static func values(
        of plan: MosaicPlan, from sources: any SourceOpener, models: ModelEvaluators? = nil
    ) throws -> [[Double]] {
        let context = RenderContext(
            plan: thinned(plan), cache: BlockCache(limit: 64 << 20), sources: sources, resources: .probing)
        if let models { context.use(models) }
        let ahead = ReadAhead([context])
        let renderer = try BlockRenderer(context, ahead: ahead)
        var samples = plan.layers.map { _ in [Double]() }
        let mosaics = plan.mosaicsOfTasks
        let bySceneCount = plan.tasks.sorted {
            ($1.scenes.count, mosaics[$0.number], $0.number) < (
                $0.scenes.count, mosaics[$1.number], $1.number
            )
        }
        // Zonal statistics read only the blocks under their polygons.
        var places = bySceneCount.prefix(attempts).map { task in
            (task, plan.makesTables ? plan.blocks(of: task).first ?? task.window : task.window)
        }
        // Scenes that are smaller than the tasks may miss all their centres.
        for task in bySceneCount.prefix(plan.makesTables ? 0 : attempts) where task.zone == nil {
            let windows = task.scenes.map {
                plan.grid.windowCovering(plan.extents[$0]).intersection(task.window)
            }
            let counts = Dictionary(windows.map { ($0, 1) }, uniquingKeysWith: +)
            if let covered = windows.max(by: { counts[$0] ?? 0 < counts[$1] ?? 0 }), !covered.isEmpty,
                covered != task.window
            {
                places.append((task, covered))
            }
        }
        let spread = spreadBlocks(of: plan, in: bySceneCount)
        for (place, (task, area)) in (spread + places).enumerated() {
            let wanted = samples.indices.filter { place < spread.count || samples[$0].isEmpty }
            if wanted.isEmpty { break }
            let window = PixelWindow(
                x: area.x + (area.width - side) / 2, y: area.y + (area.height - side) / 2, width: side,
                height: side
            ).intersection(area)
            let prefetch =
                plan.readsBySweep(task)
                ? nil : ahead?.begin([step(for: window, of: task, in: plan)], of: context)
            defer { prefetch?.end() }
            let image = renderer.render(window, of: task, rows: 0..<window.height)
            defer { image.recycle() }
            for failure in image.failures { ReadWatch.note(failure) }
            for (number, plane) in image.planes.enumerated() where wanted.contains(number) {
                let values = UnsafeBufferPointer(start: plane.values, count: plane.count * plane.depth)
                samples[number] += values.lazy.filter(\.isFinite).map(Double.init)
            }
        }
        return samples
    }

    /// Returns blocks in different rows and columns if the plan has area statistics, which no single place
    /// represents.
    private static func spreadBlocks(of plan: MosaicPlan, in tasks: [MosaicTask]) -> [(
        MosaicTask, PixelWindow
    )] {
        guard plan.rules.areaValues != nil, !plan.makesTables else { return [] }
        return [(1, 3), (3, 7), (5, 1), (7, 5)].compactMap { across, down in
            let pixel = PixelWindow(
                x: plan.grid.columns * across / 8, y: plan.grid.rows * down / 8, width: 1, height: 1)
            guard let task = tasks.first(where: { !$0.window.intersection(pixel).isEmpty }),
                let block = task.window.blocks.first(where: { !$0.intersection(pixel).isEmpty })
            else { return nil }
            return (task, pixel.padded(by: side).intersection(block))
        }
    }

    /// Returns the reads of a window. The centre of a task is often the corner of four blocks or scenes,
    /// which would otherwise be requested one after the other.
    private static func step(for window: PixelWindow, of task: MosaicTask, in plan: MosaicPlan) -> ReadStep {
        ReadStep(
            blocks: task.window.blocks.map(window.intersection).filter { !$0.isEmpty }, scenes: task.scenes,
            choices: Array(plan.choices.all.indices), depth: plan.stopsEarly ? 1 : .max)
    }

    /// Warns of each model whose features miss all its thresholds in a sample.
    public static func thresholdWarnings(of plan: MosaicPlan, from sources: any SourceOpener) throws
        -> [JobWarning]
    {
        guard plan.rules.models != nil else { return [] }
        let probes = try ModelStore.evaluators(of: plan.rules.models, from: sources).compactMapValues {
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
                "model \(name) gets \(first.feature) values from \(text(first.values)) in a sample of "
                    + "pixels, but its thresholds for that input range from "
                    + "\(text(first.thresholds))\(others.isEmpty ? "" : " (likewise \(others))"); if the "
                    + "model was trained on another scale or unit, convert the arguments, as in "
                    + "\(name)(red * 10000, …)"
            )
        }
    }

    /// Returns a plan that reads only a few dates, each of which replaces its neighbours. Otherwise sampling
    /// would decode the whole data cube if each chunk covers the whole area.
    private static func thinned(_ plan: MosaicPlan) -> MosaicPlan {
        let bands = plan.cubeBands.filter {
            $0.chunks.map { $0.columns * $0.rows > 4 * side * side } ?? false
        }
        let depth = bands.compactMap(\.chunks?.depth).max() ?? 1
        guard bands.count >= plan.scenes.count, plan.scenes.count / depth >= 2 * maxDates,
            Set(plan.extents).count == 1
        else { return plan }
        var thinnedPlan = plan
        for number in plan.scenes.indices {
            // The scenes form `maxDates` equal groups, and the middle one represents each.
            let representative = plan.scenes[
                (2 * (number * maxDates / plan.scenes.count) + 1) * plan.scenes.count / (2 * maxDates)]
            thinnedPlan.scenes[number].bands = representative.bands
            thinnedPlan.scenes[number].classification = representative.classification
        }
        return thinnedPlan
    }
}
