package import Requests

/// The statistics that the rows of a table have.
package struct RowFormat {
    package let statistics: [FieldStatistic]
    /// The fractions of its percentiles in ascending order.
    package let quantiles: [Double]

    /// - Parameter chosen: is nil for all statistics.
    package init(_ chosen: [FieldStatistic]?) {
        statistics = FieldStatistic.allCases.filter { chosen?.contains($0) ?? true }
        quantiles = statistics.compactMap(\.quantile)
    }

    /// The standard columns, which precede the optional ones and the attributes of the vector file.
    package var titles: [String] {
        ["field", "from", "to", "scenes", "valid"] + statistics.map(\.rawValue) + [
            "masked", "no_data", "no_scene",
        ]
    }
}
