public import Basics

/// A formula over reflectances as steps for a stack machine, all in float32 (IEEE 754, no contraction).
///
/// A result that is not finite is called undefined, and becomes nodata (Rules.md, Undefined values).
public struct IndexProgram: Codable, Hashable, Sendable {
    /// Common names of the bands that the formula uses, sorted.
    public let bands: [String]
    /// The steps in postfix order; valid by construction: never an underflow, one value at the end.
    public let operations: [IndexOperation]
    /// The maximum number of values on the stack.
    public let stackDepth: Int

    /// Whether the formula uses the date of an observation.
    public var usesDates: Bool { operations.contains(where: \.isDate) }

    /// The layers that it names.
    public var layers: [String] {
        operations.compactMap { if case .layer(let name) = $0 { name } else { nil } }
    }

    /// The formula's value for one pixel; the reference that kernels are compared with. Layers and dates
    /// have no value here.
    ///
    /// - Parameter reflectance: one value for each of `bands`, in that order.
    public func value(_ reflectance: [Float]) -> Float {
        precondition(reflectance.count == bands.count, "\(bands) got \(reflectance.count) values")
        var stack: [Float] = []
        for operation in operations {
            switch operation {
            case .band(let index): stack.append(reflectance[index])
            case .difference(let first, let second):
                let (a, b) = (reflectance[first], reflectance[second])
                stack.append(a + b > 0 ? (a - b) / (a + b) : .nan)
            case .layer, .day, .year, .month, .seasonDay, .cover: stack.append(.nan)
            case .constant(let number): stack.append(number)
            default:
                let value = operation.value(of: stack.suffix(operation.operands))
                stack.removeLast(operation.operands)
                stack.append(value)
            }
        }
        return stack[0]
    }
}

/// How an index is computed.
public enum IndexFormula: Codable, Hashable, Sendable {
    /// (a − b) / (a + b) of two bands, in float32 on the integers DN + offset; undefined where the
    /// denominator is ≤ 0 (Rules.md, Undefined values).
    case normalisedDifference(String, String)
    /// Any other per-scene formula, on float32 reflectances.
    case program(IndexProgram)
    /// The reflectances of bands as they are, side by side in this order.
    case reflectance([String])
    /// A formula over the whole time series of a pixel (Expressions.md).
    case overTime(TimeFormula)

    /// The formula over time, or nil for a per-scene formula.
    public var overTime: TimeFormula? { if case .overTime(let formula) = self { formula } else { nil } }

    /// Whether it only tests that a scene covers the pixel.
    public var isCover: Bool {
        if case .program(let program) = self { program.operations == [.cover] } else { false }
    }

    /// All operations of the formula, in no particular order.
    public var operations: [IndexOperation] {
        if case .program(let program) = self { return program.operations }
        return overTime?.nodes.flatMap { node -> [IndexOperation] in
            if case .apply(let step) = node.operation { return [step] }
            if case .input(let input) = node.operation { return input.formula.operations }
            return []
        } ?? []
    }

    /// Whether the formula outputs band values unchanged.
    public var isReflectance: Bool { if case .reflectance = self { true } else { false } }

    /// Common names of the bands that the formula uses, sorted, each once.
    public var bands: [String] {
        switch self {
        case .reflectance(let names): Set(names).sorted()
        case .normalisedDifference(let a, let b): a == b ? [a] : [a, b].sorted()
        case .program(let program): program.bands
        case .overTime(let formula): Set(formula.inputs.flatMap(\.formula.bands)).sorted()
        }
    }

    /// Whether dates decide its values, so that every scene must have one.
    public var usesDates: Bool {
        switch self {
        case .reflectance, .normalisedDifference: false
        case .program(let program): program.usesDates
        case .overTime(let formula): formula.nodes.contains(where: \.usesDates)
        }
    }
}

/// The window of `lag` or `moving`: the mean of `length` entries of a series that end `lag` entries earlier.
public struct SeriesWindow: Codable, Hashable, Sendable {
    static let maxEntries = 366

    package let lag, length: Int
}

/// An index or band that a formula over time reads from each scene.
public struct TimeInput: Codable, Hashable, Sendable {
    public let formula: IndexFormula
    /// Whether snow may be masked.
    public let canMaskSnow: Bool

    package init(formula: IndexFormula, canMaskSnow: Bool) {
        self.formula = formula
        self.canMaskSnow = canMaskSnow
    }
}

/// A formula over a pixel's time series, as a graph in which equal subexpressions share a node.
public struct TimeFormula: Codable, Hashable, Sendable {
    /// A statistic that the formula names, as it is written.
    public struct Part: Codable, Hashable, Sendable {
        public let text: String
        package let node: Int
    }

    /// An area statistic, and the node of its argument. No result depends on that node.
    package struct AreaPart: Codable, Hashable, Sendable {
        package let statistic: AreaStatistic
        package let operand: Int

        package init(_ statistic: AreaStatistic, operand: Int) {
            self.statistic = statistic
            self.operand = operand
        }
    }

    package var nodes: [GraphNode] = []
    /// Is nil without area statistics.
    package var areas: [AreaPart]?
    /// The nodes that give the output: one, or red, green and blue.
    public package(set) var results: [Int] = []
    public internal(set) var statistics: [Part] = []
    /// The compositing method, for display and for task keys: `p90`, `geomedian of nir, red`.
    public internal(set) var method = ""
    /// The date selectors (brackets) that select within the mosaic's period instead of from all dates, or nil
    /// if there are none.
    package var recurringBrackets: [DateRange]?

    /// How many series entries `lag` and `moving` look back and ahead, beyond the dates of their statistics.
    var reach: (back: Int, ahead: Int) {
        var reaches: [(back: Int, ahead: Int)] = []
        for node in nodes {
            var reach = node.operands.reduce((back: 0, ahead: 0)) {
                (max($0.back, reaches[$1].back), max($0.ahead, reaches[$1].ahead))
            }
            if case .along(let window, let dates) = node.operation, !dates.contains(nil),
                dates.isEmpty || recurringBrackets != nil
            {
                reach = (
                    reach.back + max(0, window.lag + window.length - 1), reach.ahead + max(0, -window.lag)
                )
            }
            reaches.append(reach)
        }
        return (reaches.map(\.back).max() ?? 0, reaches.map(\.ahead).max() ?? 0)
    }

    /// The periods of the training table's columns that the formula's models take as features.
    package var columnPeriods: [ColumnPeriod] {
        nodes.compactMap { if case .within(let period) = $0.operation { period } else { nil } }
    }

    /// The indices and bands that it reads from each scene.
    public var inputs: [TimeInput] {
        nodes.compactMap { if case .input(let input) = $0.operation { input } else { nil } }
    }

    /// The date ranges in the formula's date selectors, as in `ndvi[2024]`.
    public var brackets: [DateRange] {
        nodes.compactMap { if case .during(let dates) = $0.operation { dates } else { nil } }
    }

    /// Whether a part of the formula has no date selector, and so uses all dates of the mosaic's period.
    public var seesPeriod: Bool {
        nodes.contains { $0.operation == .during(nil) || $0.reducedRows == .period }
    }

    /// Whether the formula computes a trend (a slope per year).
    package var hasTrend: Bool { nodes.contains { $0.statistic?.unit == .perYear } }
}
