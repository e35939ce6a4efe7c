import Plans
import Requests
import Tables

/// Formats the extra cells of a zonal statistics row: the class by which the `by` option groups pixels, and
/// the values that the `columns` option requests, such as the area.
struct AreaCells {
    private let by: String?
    private let columns: [AreaColumn]
    /// The class names by value, if the classes have any.
    private let names: [Double: String]
    private var seenClasses: Set<Double> = []

    init(_ plan: MosaicPlan) {
        by = plan.rules.areas?.by
        columns = plan.rules.areas?.columns ?? []
        let layer = plan.rules.auxiliaryLayers?[plan.rules.areas?.by ?? ""]
        let classes =
            plan.variables.first { $0.name == plan.rules.areas?.by }?.classes ?? layer?.classes ?? []
        names = classes.reduce(into: [:]) { $0[Double($1.value)] = $1.name }
    }

    var titles: [String] {
        let requested = columns.map(\.rawValue)
        guard let by else { return requested }
        return [(RowFormat(nil).titles + requested).contains(by) ? by + "_1" : by] + requested
            + (names.isEmpty ? [] : [by + "_name"])
    }

    /// The types of the columns, as a `.csvt` file names them.
    var columnTypes: [String] {
        let requested = columns.map { _ in "Real" }
        return by == nil ? requested : ["Integer"] + requested + (names.isEmpty ? [] : ["String"])
    }

    /// - Parameter key: the row's class.
    /// - Throws: `EngineError` if the `by` layer has non-integer, too large or too many values.
    mutating func cells(of sum: FieldSum, _ key: Double?) throws -> [UInt8] {
        var text: [UInt8] = []
        if let by, let key, abs(key) > 0x1p24 { throw EngineError(PixelCheck.longCodes(in: by)) }
        if let by, let key, seenClasses.insert(key).inserted,
            key != key.rounded() || seenClasses.count > AreaRules.maxClasses
        {
            throw EngineError(
                "`by` takes up to \(AreaRules.maxClasses) distinct integer values, but \(by) has "
                    + (key == key.rounded() ? "more than that" : "the value \(Float(key))")
                    + "; make classes with conditions, such as (x > 0.3) + (x > 0.6)")
        }
        if by != nil { TableCell.put(key ?? .nan, &text) }
        let hasValue = sum.record.weight > 0
        for column in columns {
            let number: Double =
                switch column {
                case .area: sum.ground.area
                case .total: hasValue ? sum.ground.total : .nan
                case .sum: hasValue ? sum.record.mean * sum.record.weight : .nan
                case .pixels: sum.record.weight
                case .mode: Double(sum.ground.mode ?? .nan)
                }
            TableCell.put(number, &text)
        }
        return names.isEmpty ? text : text + [0x2C] + TableCell.text(key.flatMap { names[$0] } ?? "")
    }
}
