import Mosaic
import Raster

/// The cells that `by` and `columns` add to the rows of a table.
struct AreaCells {
    private let by: String?
    private let columns: [AreaColumn]
    /// Those of the classes, where the model has any.
    private let names: [Double: String]
    private var seen: Set<Double> = []

    init(_ plan: MosaicPlan) {
        (by, columns) = (plan.rules.areas?.by, plan.rules.areas?.columns ?? [])
        let classes = plan.indices.first { $0.name == plan.rules.areas?.by }?.classes ?? []
        names = classes.reduce(into: [:]) { $0[Double($1.value)] = $1.name }
    }

    var titles: [String] {
        let own = columns.map(\.rawValue)
        guard let by else { return own }
        return [(FieldTables.columns + own).contains(by) ? by + "_1" : by] + own
            + (names.isEmpty ? [] : [by + "_name"])
    }

    /// - Parameter key: the row's class.
    /// - Throws: `EngineError` where the values of `by` are no classes.
    mutating func cells(of sum: FieldSum, _ key: Double?) throws -> [UInt8] {
        var text: [UInt8] = []
        if let by, let key, abs(key) > 0x1p24 { throw EngineError(PixelCheck.longCodes(in: by)) }
        if let by, let key, seen.insert(key).inserted,
            key != key.rounded() || seen.count > AreaRules.maxClasses
        {
            throw EngineError(
                "`by` takes up to \(AreaRules.maxClasses) whole values, and \(by) has "
                    + (key == key.rounded() ? "more" : "\(Float(key))")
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
