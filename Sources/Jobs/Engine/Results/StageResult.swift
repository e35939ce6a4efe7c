import Plans
import Render
import Requests
import Writers

/// Merges the task results of a stage into the numbers of its area statistics.
public enum StageResult {
    /// The only output file of a stage on a node. It holds the `AreaValues.Numbers`.
    public static let fileName = "area.json"

    /// - Parameter periods: the results of each mosaic of the stage.
    /// - Throws: an error if a result is missing or damaged.
    static func numbers(of plan: MosaicPlan, from periods: [RenderedPart]) throws -> AreaValues.Numbers {
        var numbers = AreaValues.Numbers()
        for (index, layer) in plan.layers.enumerated() {
            for statistic in layer.measuredStatistics { numbers[statistic.text] = [:] }
            for period in periods {
                var summary = AreaSummary(of: layer)
                for (task, result) in period.results.enumerated() {
                    let bytes = try period.blobs.readWithoutKeepingOpen(result.blob.fields[index], of: task)
                    guard bytes.withUnsafeBytes({ summary.add(encoded: $0) }) else {
                        throw period.blobs.damaged(task)
                    }
                }
                for (statistic, number) in summary.numbers {
                    numbers[statistic.text]?[period.job.plan.period?.name ?? ""] = number
                }
            }
        }
        return numbers
    }
}
