/// Makes the formula over time of one output: steps, filling, statistics and arithmetic, in that order
/// (Time.md, Order).
struct TimeCompiler {
    /// A value on the stack.
    private struct Value {
        var node: Int
        /// It has a value for each date, or step.
        var isSeries = false
        /// Those that have chosen its dates.
        var brackets: [DateRange] = []
        /// Its inputs before their gaps were filled.
        var unfilled: [Int] = []
        /// Its first band or index, whose scenes are its places.
        var input: IndexFormula?

        var isBracketed: Bool { !brackets.isEmpty }
    }

    /// Where the bands and indices that terms name come from.
    private enum Source {
        case observations
        /// The steps, filled; the observations where there are no steps.
        case series
        /// The components of a geomedian.
        case geomedian(Int)
    }

    let time: TimeRules
    /// The rule that makes the steps, and the result of terms without a statistic.
    private var rule: SelectionRule
    /// What decides under `max:INDEX` and `min:INDEX`.
    let guide: IndexFormula?
    /// The job's bands, of which a geomedian is taken.
    let spectrum: [String]
    /// Those that the job names as they are: a medoid takes them from one scene.
    let reflectances: [String]
    let canMaskSnow: Bool
    private var nodes = TimeNodes()
    private var statistics: [TimeFormula.Part] = []
    /// What says where there is an observation.
    private var presence: [IndexFormula] = []
    /// The period of the training column that is being compiled, which then stands for the mosaic's period.
    private var column: ColumnPeriod?
    /// The brackets of the output at hand that select within its period.
    private var recurring: [DateRange] = []
    private var allRecurring: [DateRange] = []

    private var each: PeriodRule? { column?.rule ?? time.each }

    init(
        _ time: TimeRules, rule: SelectionRule, guide: IndexFormula?, spectrum: [String],
        reflectances: [String], canMaskSnow: Bool
    ) {
        (self.time, self.rule, self.guide, self.spectrum) = (time, rule, guide, spectrum)
        (self.reflectances, self.canMaskSnow) = (reflectances, canMaskSnow)
    }

    /// - Parameter planes: the terms of the output; of true colour three.
    /// - Throws: `RequestError` for the date of a geomedian.
    mutating func formula(of planes: [[ExpressionTerm]]) throws -> TimeFormula {
        var formula = TimeFormula()
        formula.results = try planes.map { try output(of: $0) }
        (formula.nodes, formula.statistics) = (nodes.all, statistics)
        formula.recurringBrackets = allRecurring.isEmpty ? nil : allRecurring
        let hasRule = time.steps != nil || planes.contains { !$0.hasStatistic || $0.hasOutput }
        let bands = rule == .geomedian ? spectrum : rule == .medoid ? reflectances : []
        formula.method =
            hasRule ? rule.rawValue + (bands.isEmpty ? "" : " of " + bands.joined(separator: ", ")) : ""
        return formula
    }

    /// With periods such as all Marches, a bracket chooses the years. It is a fixed reference only if it is
    /// shorter than a year and something else follows the period, or if it lies within one period.
    private func recurringBrackets(in terms: [ExpressionTerm]) -> [DateRange] {
        guard let each, each.joinsYears, !time.isLegacy else { return [] }
        return terms.brackets.filter {
            time.coversYear($0) || !terms.hasUnbracketedSeries && !$0.isWithinOne(each)
        }
    }

    private mutating func output(of written: [ExpressionTerm], as trained: TrainingColumn = TrainingColumn())
        throws -> Int
    {
        let (terms, outer) = (
            time.steps == nil ? written.withDifferences : written, (presence, rule, column, recurring)
        )
        defer { (presence, rule, column, recurring) = outer }
        (rule, column) = (trained.rule ?? rule, trained.period ?? column)
        recurring = recurringBrackets(in: terms)
        if column == nil { allRecurring += recurring }
        presence = terms.inputs.isEmpty ? [.reflectance([spectrum[0]])] : terms.inputs
        if terms.inputs.isEmpty { _ = try value(of: presence[0], from: .observations) }
        if terms.hasStatistic { return try value(of: terms, from: .series).node }
        guard time.steps != nil, time.step == nil || time.step == column?.rule else {
            return try combine(terms, from: .series, .period)
        }
        // The period is its only step.
        return reduce(try series(terms, from: .series), by: .first, .period)
    }

    /// Makes one value of each group by the rule.
    private mutating func combine(
        _ terms: [ExpressionTerm], from source: Source, _ grouping: TimeNode.Grouping
    ) throws -> Int {
        var others: [IndexFormula] = rule.guide == nil ? [] : [guide].compactMap(\.self)
        if rule == .medoid {
            let own = Set(terms.inputs.flatMap(\.bands)).sorted()
            let isBand = terms.count == 1 && terms.inputs.first?.isReflectance == true
            others = (isBand && !reflectances.isEmpty ? reflectances : own.isEmpty ? spectrum : own).map {
                .reflectance([$0])
            }
        }
        if rule == .geomedian { others = spectrum.map { .reflectance([$0]) } }
        let operands = try others.map { try value(of: $0, from: source).node }
        guard rule != .geomedian else {
            let bands = inColumn(operands, grouping)
            return try value(of: terms, from: .geomedian(nodes.add(.reduce(rule, grouping), bands))).node
        }
        return reduce(try series(terms, from: source), by: rule, grouping, operands)
    }

    /// Terms that name only layers have their value wherever there is an observation.
    private mutating func series(_ terms: [ExpressionTerm], from source: Source) throws -> Value {
        var own = try value(of: terms, from: source)
        guard !own.isSeries else { return own }
        own.node = nodes.add(.ifKnown, [own.node, try value(of: presence[0], from: source).node])
        return own
    }

    private mutating func reduce(
        _ value: Value, by rule: SelectionRule, _ grouping: TimeNode.Grouping, _ others: [Int] = []
    ) -> Int {
        if let percent = rule.statistic.percent {
            let operands = inColumn([value.node], grouping)
            return nodes.add(.percentile(percent), [nodes.add(.sort(grouping), operands)])
        }
        // Filled steps are no observations, and are not counted.
        let unfilled = rule.statistic.unit == .count ? value.unfilled : []
        let seen = unfilled.reduce(value.node) { nodes.add(.ifKnown, [$0, $1]) }
        let operands = inColumn([seen] + others, grouping)
        return nodes.add(.reduce(rule, grouping), operands)
    }

    private mutating func inColumn(_ operands: [Int], _ grouping: TimeNode.Grouping) -> [Int] {
        guard let column, grouping == .period || grouping == .recurring else { return operands }
        return operands.map { nodes.add(.within(column), [$0]) }
    }

    private func grouping(of operands: [Value]) -> TimeNode.Grouping {
        let brackets = operands.flatMap(\.brackets)
        return brackets.isEmpty ? .period : brackets.contains(where: recurring.contains) ? .recurring : .all
    }

    private mutating func value(of input: IndexFormula, from source: Source) throws -> Value {
        switch source {
        case .geomedian(let node):
            guard case .reflectance(let bands) = input else {
                return try value(of: input.termsOfBands, from: source)
            }
            return Value(node: nodes.add(.component(spectrum.firstIndex(of: bands[0]) ?? 0), [node]))
        case .series where time.steps != nil:
            let steps = try combine([.input(input)], from: .observations, .steps)
            guard let fill = time.fill else { return Value(node: steps, isSeries: true) }
            return Value(node: nodes.add(.fill(fill), [steps]), isSeries: true, unfilled: [steps])
        case .series, .observations:
            let own = TimeInput(formula: input, canMaskSnow: canMaskSnow)
            return Value(node: nodes.add(.input(own)), isSeries: true, input: input)
        }
    }

    private mutating func value(of terms: [ExpressionTerm], from source: Source) throws -> Value {
        var stack: [Value] = []
        for (place, term) in terms.enumerated() {
            var operands = Array(stack.suffix(term.operands))
            stack.removeLast(term.operands)
            switch term {
            case .input(let formula): stack.append(try value(of: formula, from: source))
            case .during(let dates):
                operands[0].node = nodes.add(.during(dates), [operands[0].node])
                operands[0].brackets.append(dates)
                stack.append(operands[0])
            case .output(let own, let column): stack.append(Value(node: try output(of: own, as: column)))
            case .along(let window):
                stack.append(
                    try along(operands[0], window, within: Self.brackets(ahead: terms[(place + 1)...])))
            case .statistic(let rule, let text):
                let own = aligned(operands)
                operands[0].node = own[0]
                let node = reduce(
                    operands[0], by: rule, grouping(of: operands),
                    Array(own.dropFirst()))
                if !statistics.contains(where: { $0.node == node }) {
                    statistics.append(TimeFormula.Part(text: text, node: node))
                }
                stack.append(Value(node: node))
            case .operation(let step) where step.isDate:
                if case .geomedian = source {
                    throw RequestError("a geomedian has no date; use doy and year inside a statistic")
                }
                stack.append(apply(step, to: try presence.map { try value(of: $0, from: source) }))
            case .operation(let step): stack.append(apply(step, to: operands))
            }
        }
        return stack[0]
    }

    /// The brackets between a value and its statistic.
    ///
    /// - Parameter terms: those that follow the value.
    private static func brackets(ahead terms: ArraySlice<ExpressionTerm>) -> [DateRange] {
        var (brackets, above) = ([DateRange](), 0)
        for term in terms {
            if case .statistic = term, term.operands > above { break }
            if case .during(let dates) = term, above == 0 { brackets.append(dates) }
            above = max(0, above + 1 - term.operands)
        }
        return brackets
    }

    private mutating func along(_ operand: Value, _ window: SeriesWindow, within outer: [DateRange]) throws
        -> Value
    {
        var (own, operands) = (operand, [operand.node])
        if time.steps == nil {
            let input = time.isLegacy ? presence[0] : operand.input ?? presence[0]
            let cover = IndexProgram(bands: input.bands, operations: [.cover], stackDepth: 1)
            operands.append(try value(of: .program(cover), from: .observations).node)
        }
        // A window slides along the whole series of its operand, and the statistic then selects from it.
        var dates: [DateRange?] = operand.brackets
        if time.confinesWindows(each: each) || each == nil && outer.isEmpty {
            dates += outer
            if dates.isEmpty { (dates, operands) = ([nil], inColumn(operands, .period)) }
        }
        own.node = nodes.add(.along(window, dates), operands)
        if window.lag != 0 { own.unfilled = [] }
        return own
    }

    /// Beside a series with brackets, one without has the dates of the mosaic's period.
    private mutating func aligned(_ operands: [Value]) -> [Int] {
        let isBracketed = operands.contains(where: \.isBracketed)
        return operands.map {
            guard isBracketed, $0.isSeries, !$0.isBracketed else { return $0.node }
            let inPeriod = nodes.add(.during(nil), [$0.node])
            return inColumn([inPeriod], .period)[0]
        }
    }

    private mutating func apply(_ step: IndexOperation, to operands: [Value]) -> Value {
        let own = aligned(operands)
        return Value(
            node: nodes.add(.apply(step), own), isSeries: operands.contains(where: \.isSeries),
            brackets: operands.flatMap(\.brackets), unfilled: Set(operands.flatMap(\.unfilled)).sorted(),
            input: step.isDate ? nil : operands.compactMap(\.input).first)
    }
}
