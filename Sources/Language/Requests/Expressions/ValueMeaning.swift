/// The kind, range and colours of an expression's values, inferred from its formula.
struct ValueMeaning {
    var kind: OutputKind?
    /// The typical range, or nil if it must be estimated from the scenes.
    var range: ValueRange?
    /// The colour map of the underlying index.
    var colormap: Colormap?
    var classes: [OutputClass]?
    /// The unit of the values, and whether they are classes or totals. It depends on the bands.
    var content = BandMeaning()
}

extension ValueMeaning {
    private static let condition = ValueMeaning(.condition, 0, 1)

    private init(_ kind: OutputKind, _ low: Double, _ high: Double) {
        self.init(kind: kind, range: ValueRange(low: low, high: high))
    }

    /// Takes the meaning of a band or a layer.
    init(_ band: BandMeaning) {
        self.init(content: band)
        content.codes = band.classes.map { Set($0.map { Float($0.value) }) }
        guard band.kind != .classes, band.kind != .total else { return }
        (kind, content.kind) = (band.kind, nil)
        if kind == .condition { content = BandMeaning(codes: [0, 1]) }
    }

    /// - Parameters:
    ///   - layer: what a layer means. It is nil while only the request is known.
    ///   - input: what a band or an index means.
    init(
        of terms: [ExpressionTerm], models: [String: ModelSignature] = [:], select: SelectionRule = .first,
        layer: ((String) -> BandMeaning)? = nil, input: (IndexFormula) -> ValueMeaning
    ) {
        var stack: [ValueMeaning] = []
        for term in terms {
            let operands = Array(stack.suffix(term.operands))
            stack.removeLast(term.operands)
            var next: ValueMeaning
            switch term {
            case .input(let formula): next = input(formula)
            case .during: next = operands[0]
            case .along(let window): next = window.length == 1 ? operands[0] : operands[0].reduced(by: .mean)
            case .output(let inner, _):
                next = ValueMeaning(of: inner, models: models, select: select, layer: layer, input: input)
                if !inner.hasStatistic { next = next.reduced(by: select) }
            case .area(let statistic, let inner, _):
                let whole = ValueMeaning(
                    of: inner, models: models, select: select, layer: layer, input: input)
                next = whole.reduced(over: statistic.kind)
                next.content = whole.content.reduced(over: statistic.kind)
            case .operation(.model(let name, _, let result)):
                next = ValueMeaning(models[name]?.classes, result: result)
                if let classes = next.classes { next.content = BandMeaning(kind: .classes, classes: classes) }
            case .operation(.layer(let name)): next = ValueMeaning(layer?(name) ?? BandMeaning())
            case .statistic(let rule, _): next = operands[0].reduced(by: rule)
            case .operation(let step):
                next = Self.result(of: step, operands)
                next.content = .result(of: step, operands.map(\.content))
                // The colour ranges of stored plans must follow from their requests as they always have.
                if layer != nil, next.content.codes == [0, 1] {
                    (next.kind, next.content.kind) = (.condition, nil)
                }
            }
            if next.kind != .condition { next.content.unit = next.kind?.unit ?? next.content.unit }
            stack.append(next)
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
        var result = quantity(after: rule)
        result.content = content.reduced(by: rule)
        return result
    }

    /// Returns whether two operands are the same kind of quantity.
    private static func areAlike(_ a: ValueMeaning, _ b: ValueMeaning) -> Bool {
        a.kind == b.kind && a.range == b.range && a.colormap == b.colormap && a.classes == b.classes
    }

    private func quantity(after rule: SelectionRule) -> ValueMeaning {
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
        case .choose where areAlike(operands[1], operands[2]): return operands[1]
        case .minimum where areAlike(operands[0], operands[1]),
            .maximum where areAlike(operands[0], operands[1]):
            return operands[0]
        case .divide where operands.map(\.kind) == [.difference, .spread]: return ValueMeaning(.score, -3, 3)
        case .divide where operands.map(\.kind) == [.count, .count]: return ValueMeaning(.frequency, 0, 1)
        case .subtract where areAlike(operands[0], operands[1]):
            switch operands[0].kind {
            case .day, .seasonDay: return ValueMeaning(kind: .days)
            case .year: return ValueMeaning(kind: .years)
            case .condition, .frequency, .probability, .month: return operands[0].centred(.difference, 1)
            case nil, .count, .days, .years, .difference, .spread, .score, .slope, .classes, .total:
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
