/// The kind, range and colours of an expression's values, inferred from its formula alone.
struct ValueMeaning: Equatable {
    var kind: OutputKind?
    /// The typical range, or nil if it must be estimated from the scenes.
    var range: ValueRange?
    /// The colour map of the underlying index.
    var colormap: Colormap?
    var classes: [OutputClass]?
}

extension ValueMeaning {
    private static let condition = ValueMeaning(.condition, 0, 1)

    private init(_ kind: OutputKind, _ low: Double, _ high: Double) {
        self.init(kind: kind, range: ValueRange(low: low, high: high))
    }

    /// - Parameter input: what a band or an index means.
    init(
        of terms: [ExpressionTerm], models: [String: ModelSignature] = [:], select: SelectionRule = .first,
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
            case .output(let inner, _):
                let meaning = ValueMeaning(of: inner, models: models, select: select, input: input)
                stack.append(inner.hasStatistic ? meaning : meaning.reduced(by: select))
            case .area(let statistic, let inner, _):
                stack.append(
                    ValueMeaning(of: inner, models: models, select: select, input: input).reduced(
                        over: statistic.kind))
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
        range = ValueRange(low: low, high: max(high, low + 1))
        self.classes = classes
        if result > 0 { self = ValueMeaning(.probability, 0, 1) }
    }

    private var width: Double? { range.map { $0.high - $0.low } }

    /// Returns a range around 0 that extends by this range's width over the divisor on each side.
    private func centred(_ kind: OutputKind, _ divisor: Double) -> ValueMeaning {
        width.map { ValueMeaning(kind, -$0 / divisor, $0 / divisor) } ?? ValueMeaning(kind: kind)
    }

    private func reduced(over area: AreaStatistic.Kind) -> ValueMeaning {
        switch area {
        case .min, .max: self
        case .mean, .percentile, .otsu: reduced(by: .mean)
        case .std: ValueMeaning(kind: .spread)
        case .sum, .count: ValueMeaning()
        }
    }

    /// Returns the meaning after a statistic is applied.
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
            .maximum, .absolute, .squareRoot, .power, .log, .log10, .exp, .choose, .cover, .model, .area:
            return ValueMeaning()
        }
    }
}

extension OutputKind {
    var colormap: Colormap { isSigned ? .diverging : .viridis }
}
