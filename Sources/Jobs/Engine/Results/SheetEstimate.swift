import Basics
import Plans

/// Estimates a job whose sheets search for their own scenes, from its survey.
public struct SheetEstimate: Sendable {
    public let tasks: Int
    public let estimate: JobEstimate
    /// Tells the user how the job would run, and what the figures rest on.
    public let note: String

    /// - Throws: `PlanError` when there would be too many sheets.
    public init(_ survey: SheetSurvey, sample: RenderPlan, threads: Int) throws {
        let (side, sheets) = try survey.sheets(for: sample.plan) { $0 }
        let edge = min(side, sample.plan.taskEdge)
        let squares = sheets.reduce(0) {
            $0 + (($1.window.width - 1) / edge + 1) * (($1.window.height - 1) / edge + 1)
        }
        tasks = squares * sample.plan.mosaicCount
        estimate = JobEstimate(
            sample: sample, sceneCount: survey.sceneCount, pixels: sheets.reduce(0) { $0 + $1.window.count },
            threads: threads)
        note =
            "the search finds \(survey.sceneCount) or more scenes, so the job runs only on a cluster, in "
            + "sheets of \(side) pixels (\(sheets.count) in all); the listed scenes are a sample, from "
            + "which the costs are extrapolated"
    }
}
