package import Basics
import Requests

// Derives the plans of previews, which render one window of a job. They keep the job's scenes and periods,
// from which its time steps follow, and differ only in their grid and tasks.
extension MosaicPlan {
    /// Returns the plan of a window whose pixels are `scale` times as wide. The window grows to a multiple of
    /// `scale`, so that all views of one scale share their pixels.
    package func coarsened(to window: PixelWindow, by scale: Int) -> MosaicPlan {
        var coarse = grid
        coarse.pixelWidth *= Double(scale)
        coarse.pixelHeight *= Double(scale)
        var (scenes, rules) = (scenes, rules)
        Self.adapt(&scenes, &rules, toPixelsWiderBy: Double(scale))
        rules.previewScale = scale
        return MosaicPlan(
            grid: coarse.part(window.cells(of: scale)), scenes: scenes, extents: extents, layers: layers,
            rules: rules, taskEdge: Grid.blockEdge, result: result)
    }

    /// Keeps the width of the mask buffer, and the size that counts have in one of the job's own pixels.
    static func adapt(_ scenes: inout [Scene], _ rules: inout RenderRules, toPixelsWiderBy scale: Double) {
        func perJobPixel(_ band: Band) -> Band {
            guard band.method == .sum else { return band }
            var band = band
            band.radiometry.scale /= scale * scale
            band.months = band.months?.mapValues(perJobPixel)
            return band
        }
        rules.maskBuffer /= scale
        rules.auxiliaryLayers = rules.auxiliaryLayers?.mapValues(perJobPixel)
        for index in scenes.indices where scenes[index].bands.values.contains(where: { $0.method == .sum }) {
            scenes[index].bands = scenes[index].bands.mapValues(perJobPixel)
        }
    }

    /// Returns the plan with only the tasks that a window needs to get the values of the whole plan.
    ///
    /// - Parameter period: the only period of a series that is rendered, or nil for all.
    package func restricted(to window: PixelWindow, period: String?) -> MosaicPlan {
        let names = usedBands
        var plan = self
        var periods = periods
        plan.tasks = []
        for mosaic in 0..<mosaicCount {
            let first = plan.tasks.count
            if !isSeries || period == nil || periods[mosaic].name == period {
                let touching = tasks(ofMosaic: mosaic).map { tasks[$0] }.filter {
                    !$0.window.intersection(window).isEmpty
                }
                plan.tasks += cut(touching, to: window, bands: names)
            }
            guard isSeries else { continue }
            periods[mosaic].taskCount = plan.tasks.count - first
            periods[mosaic].taskNumbers = Array(first..<plan.tasks.count)
        }
        for number in plan.tasks.indices { plan.tasks[number].number = number }
        if isSeries { plan.result = result.fromScenes(periods: periods) }
        return plan
    }

    private func cut(_ tasks: [MosaicTask], to window: PixelWindow, bands names: [String]) -> [MosaicTask] {
        // A function sees whole chunks.
        guard !hasFunction, let first = tasks.first else { return tasks }
        let numbers = Set(tasks.flatMap(\.scenes)).sorted()
        let bands =
            numbers.flatMap { number in names.compactMap { scenes[number].bands[$0] } } + auxiliaryBands
        let isCopied =
            bands.allSatisfy { grid.offset(in: $0.grid) != nil }
            && numbers.allSatisfy { scenes[$0].classification?.grid.crs ?? grid.crs == grid.crs }
        let merged = MosaicTask(number: 0, window: window, scenes: numbers, period: first.period)
        // One sweep requests all blocks of a scene together. The sums of a stage depend on its tasks.
        if isCopied, !isStage, readsBySweep(merged) { return [merged] }
        return tasks.map { task in
            var task = task
            // The last bit of a resampled value depends on the block in which it is computed.
            task.window =
                isCopied || isStage
                ? task.window.intersection(window)
                : .around(task.window.blocks.filter { !$0.intersection(window).isEmpty })
            return task
        }
    }
}

extension PixelWindow {
    /// Returns the square cells of this side that the window touches, as a window of cells.
    package func cells(of side: Int) -> PixelWindow {
        PixelWindow(
            x: x / side, y: y / side, width: (endX + side - 1) / side - x / side,
            height: (endY + side - 1) / side - y / side)
    }
}
