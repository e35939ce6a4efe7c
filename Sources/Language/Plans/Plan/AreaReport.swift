import Requests

/// The value of an area statistic in one period, as `explain` and `mosaic.json` show it.
public struct AreaReport: Codable, Sendable {
    public let text: String
    public let period: String?
    /// Is nil if the period has no valid pixel.
    public let value: Double?
    /// How far a percentile or a threshold may lie from the exact one.
    public let error: Double?

    /// Lists the measured statistics of a plan, period by period.
    public static func all(of plan: MosaicPlan) -> [AreaReport] {
        guard let measured = plan.rules.areaValues?.measured else { return [] }
        let periods: [String?] = plan.computation.inputPeriods?.map(\.name) ?? [nil]
        let texts = plan.areaStatistics.map(\.text).filter { measured[$0] != nil }
        return periods.flatMap { period in
            texts.map { text in
                let number = measured[text]?[period ?? ""]
                return AreaReport(text: text, period: period, value: number?.value, error: number?.error)
            }
        }
    }
}
