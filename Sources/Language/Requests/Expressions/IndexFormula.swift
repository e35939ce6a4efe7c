/// A formula over reflectances as steps for a stack machine, all in float32 (IEEE 754, no contraction).
///
/// The result is undefined exactly where it is not finite (Indices.md, Undefined values).
public struct IndexProgram: Codable, Hashable, Sendable {
    /// Common names of the bands that the formula uses, sorted.
    public let bands: [String]
    /// The steps in postfix order; valid by construction: never an underflow, one value at the end.
    public let operations: [IndexOperation]
    /// The most values that stand on the stack at once.
    public let stackDepth: Int

    /// Whether it names the day or the year of an observation.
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
    /// denominator is ≤ 0 (Indices.md, Undefined values).
    case normalisedDifference(String, String)
    /// Anything else of one scene, on float32 reflectances.
    case program(IndexProgram)
    /// The reflectances of bands as they are, side by side in this order.
    case reflectance([String])
    /// Of all dates of a pixel together (Time.md).
    case overTime(TimeFormula)

    /// nil for a formula of one scene.
    public var overTime: TimeFormula? { if case .overTime(let formula) = self { formula } else { nil } }

    /// Whether it only says where a scene shows a pixel.
    public var isCover: Bool {
        if case .program(let program) = self { program.operations == [.cover] } else { false }
    }

    /// All its steps, in no order.
    public var operations: [IndexOperation] {
        if case .program(let program) = self { return program.operations }
        return overTime?.nodes.flatMap { node -> [IndexOperation] in
            if case .apply(let step) = node.operation { return [step] }
            if case .input(let input) = node.operation { return input.formula.operations }
            return []
        } ?? []
    }

    /// Whether it gives bands as they are.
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

/// `lag` and `moving`: the mean of `length` places that end `lag` places earlier.
public struct SeriesWindow: Codable, Hashable, Sendable {
    static let maxPlaces = 366

    let lag, length: Int
}

/// What a formula over time takes of each scene: an index or a band.
public struct TimeInput: Codable, Hashable, Sendable {
    public let formula: IndexFormula
    /// Whether snow may be hidden in it.
    public let canMaskSnow: Bool
}

/// One step of a formula over time. It has a value for each observation, for each step, or one.
public struct TimeNode: Codable, Hashable, Sendable {
    /// Which values a rule makes one of.
    public enum Grouping: Codable, Hashable, Sendable {
        /// The observations of each step.
        case steps
        /// Those in the mosaic's period of `each`.
        case period
        /// All: a bracket has chosen.
        case all
        /// Those that a bracket has chosen within a period that recurs each year, such as all Marches.
        case recurring
    }

    /// What a node computes.
    public enum Operation: Codable, Hashable, Sendable {
        case input(TimeInput)
        /// As for one scene. `day` and `year` have a value where one of their operands has one.
        case apply(IndexOperation)
        /// The operand within these dates; nil: within the mosaic's period.
        case during(DateRange?)
        /// The operand within the period of a column on which a model was trained.
        case within(ColumnPeriod)
        /// The first operand where the second has a value.
        case ifKnown
        /// A rule over the first operand. The others are its guide, or the bands of a medoid; all operands of
        /// a geomedian are bands, and it has a `component` for each.
        case reduce(SelectionRule, Grouping)
        case component(Int)
        /// The values of each group in ascending order, and a percentile of these.
        case sort(Grouping)
        case percentile(Int)
        case fill(FillRule)
        /// A window over the places of the first operand that lie in all these dates. A second operand says
        /// which passes cover the pixel.
        case along(SeriesWindow, [DateRange?])
    }

    public let operation: Operation
    /// Earlier nodes.
    public let operands: [Int]

    fileprivate var usesDates: Bool {
        switch operation {
        case .input(let input): input.formula.usesDates
        case .apply(let step): step.isDate
        case .during(let dates): dates != nil
        case .reduce(let rule, let grouping): rule.statistic.usesDates || grouping == .steps
        case .sort(let grouping): grouping == .steps
        case .along, .within: true
        case .ifKnown, .component, .percentile, .fill: false
        }
    }
}

/// A formula over all dates of a pixel, as nodes that each stand once, so that equal parts are computed once.
public struct TimeFormula: Codable, Hashable, Sendable {
    /// A statistic that the formula names, as it is written.
    public struct Part: Codable, Hashable, Sendable {
        public let text: String
        let node: Int
    }

    public internal(set) var nodes: [TimeNode] = []
    /// The nodes that give the output: one, or red, green and blue.
    public internal(set) var results: [Int] = []
    public internal(set) var statistics: [Part] = []
    /// What decides it beside its text, for people and for the keys of tasks: `p90`, `geomedian of nir, red`.
    public internal(set) var method = ""
    /// The brackets that select within the mosaic's period, and not from all dates; nil without any.
    var recurringBrackets: [DateRange]?

    /// How many places its windows look back and ahead beyond the dates of their statistics.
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

    /// The periods of the training columns that its models take.
    var columnPeriods: [ColumnPeriod] {
        nodes.compactMap { if case .within(let period) = $0.operation { period } else { nil } }
    }

    /// What it takes of each scene.
    public var inputs: [TimeInput] {
        nodes.compactMap { if case .input(let input) = $0.operation { input } else { nil } }
    }

    /// The periods that it names.
    public var brackets: [DateRange] {
        nodes.compactMap { if case .during(let dates) = $0.operation { dates } else { nil } }
    }

    /// Whether something in it has no bracket, and so looks at all dates of the mosaic's period.
    public var seesPeriod: Bool {
        nodes.contains { node in
            switch node.operation {
            case .during(nil), .reduce(_, .period), .sort(.period): true
            case .during, .reduce, .sort, .input, .apply, .ifKnown, .component, .percentile, .fill, .along,
                .within:
                false
            }
        }
    }

    /// Whether a slope occurs in it.
    var hasTrend: Bool {
        nodes.contains {
            if case .reduce(let rule, _) = $0.operation { rule.statistic.unit == .perYear } else { false }
        }
    }
}

/// Collects nodes, each once.
struct TimeNodes {
    private(set) var all: [TimeNode] = []
    private var numbers: [TimeNode: Int] = [:]

    /// - Returns: the node's number.
    mutating func add(_ operation: TimeNode.Operation, _ operands: [Int] = []) -> Int {
        let node = TimeNode(operation: operation, operands: operands)
        if let known = numbers[node] { return known }
        numbers[node] = all.count
        all.append(node)
        return all.count - 1
    }
}
