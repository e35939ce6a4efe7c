import Basics
public import Formats
public import Plans
import Render
import Requests

// Makes the stages that measure a job's area statistics, and estimates these before that (Engine.md, Area
// statistics).

extension MosaicPlan {
    /// Returns the plan with estimates of its area statistics, from a few small windows.
    ///
    /// - Throws: `RasterError` when the plan's clip cannot be read.
    public func estimatingAreaStatistics(from sources: any SourceOpener) throws -> MosaicPlan {
        var plan = self
        for number in rules.areaValues?.estimates.isEmpty == true ? pendingStages : [] {
            let stage = try plan.stage(number, isSample: true)
            for (layer, values) in zip(stage.layers, try OutputSample.values(of: stage, from: sources)) {
                var summary = AreaSummary(of: layer)
                summary.add(values.map(Float.init), columns: values.count, rows: 1)
                let scale = Double(stage.grid.window.count) / Double(max(1, values.count))
                for (statistic, number) in summary.numbers {
                    let growsWithArea = statistic.kind == .sum || statistic.kind == .count
                    plan.rules.areaValues?.estimates[statistic.text] = number.map {
                        $0.value * (growsWithArea ? scale : 1)
                    }
                }
            }
        }
        return plan
    }
}

extension JobContent {
    /// Returns the content of a stage. A gap in it would shift every pixel, so any failed task fails it.
    ///
    /// - Throws: `PlanError` if the area has too many tasks.
    public func stage(_ number: Int) throws -> JobContent {
        var stage = self
        stage.plan = try plan.stage(number)
        stage.request.onError = .fail
        stage.request.overlay = false
        return stage
    }

    /// Adds the result of a stage.
    public mutating func record(_ numbers: AreaValues.Numbers) { plan.record(numbers) }
}
