/// What the numbers of an output are, where they are not those of an index (Time.md, Colours and units).
public enum OutputKind: String, Codable, Sendable {
    /// 1 or 0.
    case condition
    /// How often a condition holds, from 0 to 1.
    case frequency
    case count
    /// A day of the year, and a year.
    case day, year
    case month
    case seasonDay = "season_day"
    /// From one of these to another.
    case days, years
    case difference
    /// A standard deviation.
    case spread
    /// A difference in standard deviations.
    case score
    case slope
    /// Of a class, or a p-value.
    case probability

    /// For legends and metadata; nil where it is that of the index.
    public var unit: String? {
        switch self {
        case .condition: "1 = true, 0 = false"
        case .frequency: "share of observations"
        case .count: "observations"
        case .day: "day of the year"
        case .year: "year"
        case .month: "month"
        case .seasonDay: "day of the season"
        case .days: "days"
        case .years: "years"
        case .score: "standard deviations"
        case .slope: "per year"
        case .probability: "probability"
        case .difference, .spread: nil
        }
    }

    /// Whether it is a point in time: the mean of two is no date of either.
    var isDate: Bool { [.day, .year, .month, .seasonDay].contains(self) }

    /// Whether its values lie around 0, and their sign matters.
    public var isSigned: Bool { [.difference, .days, .years, .score, .slope].contains(self) }

    /// The colours that suit it.
    var colormap: Colormap { isSigned ? .diverging : .viridis }
}

/// What is known of the values of an expression from its words alone.
struct ValueMeaning: Equatable {
    var kind: OutputKind?
    /// What most values lie in; nil where only the scenes can tell.
    var range: ValueRange?
    /// Those of the index whose values they are.
    var colormap: Colormap?
    var classes: [OutputClass]?

    private static let condition = ValueMeaning(.condition, 0, 1)

    init(kind: OutputKind? = nil, range: ValueRange? = nil, colormap: Colormap? = nil) {
        (self.kind, self.range, self.colormap) = (kind, range, colormap)
    }

    private init(_ kind: OutputKind, _ low: Double, _ high: Double) {
        self.init(kind: kind, range: ValueRange(low: low, high: high))
    }

    /// - Parameter input: what a band or an index means.
    init(
        of terms: [ExpressionTerm], models: [String: ModelSignature] = [:],
        input: (IndexFormula) -> ValueMeaning
    ) {
        var stack: [ValueMeaning] = []
        for term in terms {
            let operands = Array(stack.suffix(term.operands))
            stack.removeLast(term.operands)
            switch term {
            case .input(let formula): stack.append(input(formula))
            case .during: stack.append(operands[0])
            case .along(let window):
                stack.append(window.length == 1 ? operands[0] : operands[0].reduced(by: .mean))
            case .output: stack.append(ValueMeaning())
            case .operation(.model(let name, _, let result)):
                stack.append(ValueMeaning(models[name]?.classes, result: result))
            case .statistic(let rule, _): stack.append(operands[0].reduced(by: rule))
            case .operation(let step): stack.append(Self.result(of: step, operands))
            }
        }
        self = stack[0]
    }

    private init(_ classes: [OutputClass]?, result: Int) {
        self.init()
        guard let values = classes?.map({ Double($0.value) }), let low = values.min(), let high = values.max()
        else { return }
        (range, self.classes) = (ValueRange(low: low, high: max(high, low + 1)), classes)
        if result > 0 { self = ValueMeaning(.probability, 0, 1) }
    }

    private var width: Double? { range.map { $0.high - $0.low } }

    /// Around 0, by a share of its own width.
    private func centred(_ kind: OutputKind, _ share: Double) -> ValueMeaning {
        width.map { ValueMeaning(kind, -$0 / share, $0 / share) } ?? ValueMeaning(kind: kind)
    }

    /// What a rule makes of such values.
    func reduced(by rule: SelectionRule) -> ValueMeaning {
        switch rule.statistic.unit {
        case .count: ValueMeaning(kind: .count)
        case .sum: ValueMeaning(kind: kind == .condition || kind == .count ? .count : nil)
        case .mean where kind == .condition: ValueMeaning(.frequency, 0, 1)
        case .spread:
            kind == nil
                ? ValueMeaning(kind: .spread, range: width.map { ValueRange(low: 0, high: $0 / 8) })
                : ValueMeaning(kind: .spread)
        case .perYear: kind == nil ? centred(.slope, 40) : ValueMeaning(kind: .slope)
        case .probability: ValueMeaning(.probability, 0, 1)
        case .input where rule.statistic.percent == nil: self
        case .input, .mean: ValueMeaning(kind: kind, range: range, colormap: colormap)
        }
    }

    private static func result(of step: IndexOperation, _ operands: [ValueMeaning]) -> ValueMeaning {
        switch step {
        case .less, .lessOrEqual, .greater, .greaterOrEqual, .equal, .notEqual, .and, .or, .not, .bit:
            return condition
        case .day: return ValueMeaning(.day, 1, 366)
        case .year: return ValueMeaning(kind: .year)
        case .month, .seasonDay:
            return ValueMeaning(step == .month ? .month : .seasonDay, 1, step == .month ? 12 : 366)
        case .keep: return operands[0]
        case .choose where operands[1] == operands[2]: return operands[1]
        case .minimum where operands[0] == operands[1], .maximum where operands[0] == operands[1]:
            return operands[0]
        case .divide where operands.map(\.kind) == [.difference, .spread]: return ValueMeaning(.score, -3, 3)
        case .divide where operands.map(\.kind) == [.count, .count]: return ValueMeaning(.frequency, 0, 1)
        case .subtract where operands[0] == operands[1]:
            switch operands[0].kind {
            case .day, .seasonDay: return ValueMeaning(kind: .days)
            case .year: return ValueMeaning(kind: .years)
            case .condition, .frequency, .probability, .month: return operands[0].centred(.difference, 1)
            case nil, .count, .days, .years, .difference, .spread, .score, .slope:
                return operands[0].centred(.difference, 4)
            }
        case .band, .difference, .layer, .constant, .add, .subtract, .multiply, .divide, .negate, .minimum,
            .maximum, .absolute, .squareRoot, .power, .log, .log10, .exp, .choose, .cover, .model:
            return ValueMeaning()
        }
    }
}
