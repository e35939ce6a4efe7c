import Basics

/// Compiles an output's postfix terms to a `TimeFormula`. It applies temporal resampling (steps), gap
/// filling, statistics and arithmetic, in that order (Expressions.md, Order).
struct TimeCompiler {
    /// A value on the stack.
    private struct Value {
        var node: Int
        /// Whether it has one value per date or step.
        var isSeries = false
        /// The date selectors applied to it, as in `ndvi[2024]`.
        var brackets: [DateRange] = []
        /// The input nodes before gap filling.
        var unfilled: [Int] = []
        /// The first band or index, whose scenes define the entries that `lag` and `moving` count.
        var input: IndexFormula?

        var isBracketed: Bool { !brackets.isEmpty }
    }

    /// Where the bands and indices that terms name come from.
    private enum Source {
        case observations
        /// The resampled and gap-filled series, or the observations if the job has no steps.
        case series
        /// The components of a geomedian.
        case geomedian(Int)
    }

    let time: TimeRules
    /// The compositing method for steps, and for terms without a statistic.
    private var rule: SelectionRule
    /// The index that selects the scene under `max:INDEX` and `min:INDEX`.
    let guide: IndexFormula?
    /// The job's bands, of which a geomedian is taken.
    let spectrum: [String]
    /// The bands that the job uses directly, which a medoid takes from one scene.
    let reflectances: [String]
    private var canMaskSnow: Bool
    private var areas: [TimeFormula.AreaPart] = []
    private var nodes = GraphNodes()
    private var statistics: [TimeFormula.Part] = []
    /// The inputs whose valid pixels define where an observation exists.
    private var presence: [IndexFormula] = []
    /// The period of the training column that is being compiled. It replaces the mosaic's period.
    private var column: ColumnPeriod?
    /// The date selectors of the current output that select within its period.
    private var recurring: [DateRange] = []
    private var allRecurring: [DateRange] = []

    private var each: PeriodRule? { column?.rule ?? time.each }

    init(
        _ time: TimeRules, rule: SelectionRule, guide: IndexFormula?, spectrum: [String],
        reflectances: [String], canMaskSnow: Bool
    ) {
        self.time = time
        self.rule = rule
        self.guide = guide
        self.spectrum = spectrum
        self.reflectances = reflectances
        self.canMaskSnow = canMaskSnow
    }

    /// - Parameter planes: the terms of each channel of the output.
    /// - Throws: `RequestError` for the date of a geomedian.
    mutating func formula(of planes: [[ExpressionTerm]]) throws -> TimeFormula {
        var formula = TimeFormula()
        formula.results = try planes.map { try output(of: $0) }
        formula.nodes = nodes.all
        formula.statistics = statistics
        formula.areas = areas.isEmpty ? nil : areas
        formula.recurringBrackets = allRecurring.isEmpty ? nil : allRecurring
        let hasRule = time.steps != nil || planes.contains { !$0.hasStatistic || $0.hasOutput }
        let bands = rule == .geomedian ? spectrum : rule == .medoid ? reflectances : []
        formula.method =
            hasRule ? rule.rawValue + (bands.isEmpty ? "" : " of " + bands.joined(separator: ", ")) : ""
        return formula
    }

    /// Returns the date selectors that choose the years of a recurring period, such as all Marches. A
    /// selector is a fixed reference instead if it is shorter than a year, and either lies within one period
    /// or is combined with a series that has no selector.
    private func recurringBrackets(in terms: [ExpressionTerm]) -> [DateRange] {
        guard let each, each.poolsYears, !time.isLegacy else { return [] }
        return terms.brackets.filter {
            time.coversYear($0) || !terms.hasUnbracketedSeries && !$0.isWithinOne(each)
        }
    }

    private mutating func output(of written: [ExpressionTerm], as trained: TrainingColumn = TrainingColumn())
        throws -> Int
    {
        let terms = time.steps == nil ? written.withDifferences : written
        let savedState = (presence, rule, column, recurring)
        defer { (presence, rule, column, recurring) = savedState }
        rule = trained.rule ?? rule
        column = trained.period ?? column
        recurring = recurringBrackets(in: terms)
        if column == nil { allRecurring += recurring }
        presence = terms.inputs.isEmpty ? [.reflectance([spectrum[0]])] : terms.inputs
        if terms.inputs.isEmpty { _ = try value(of: presence[0], from: .observations) }
        if terms.hasStatistic { return try value(of: terms, from: .series).node }
        guard time.steps != nil, time.step == nil || time.step == column?.rule else {
            return try combine(terms, from: .series, .period)
        }
        // The period consists of a single time step, so take that step's value.
        return reduce(try series(terms, from: .series), by: .first, .period)
    }

    /// Reduces each group of rows to one value with the compositing method.
    private mutating func combine(
        _ terms: [ExpressionTerm], from source: Source, _ grouping: GraphNode.Rows
    ) throws -> Int {
        var others: [IndexFormula] = rule.guide == nil ? [] : [guide].compactMap(\.self)
        if rule == .medoid {
            let termBands = Set(terms.inputs.flatMap(\.bands)).sorted()
            let isBand = terms.count == 1 && terms.inputs.first?.isReflectance == true
            let bands = termBands.isEmpty ? spectrum : termBands
            others = (isBand && !reflectances.isEmpty ? reflectances : bands).map { .reflectance([$0]) }
        }
        if rule == .geomedian { others = spectrum.map { .reflectance([$0]) } }
        let operands = try others.map { try value(of: $0, from: source).node }
        guard rule != .geomedian else {
            let bands = restrictedToColumn(operands, grouping)
            return try value(of: terms, from: .geomedian(nodes.add(.reduce(rule, grouping), bands))).node
        }
        return reduce(try series(terms, from: source), by: rule, grouping, operands)
    }

    /// Compiles terms to a time series. Terms with only static layers get a value at each observation.
    private mutating func series(_ terms: [ExpressionTerm], from source: Source) throws -> Value {
        var result = try value(of: terms, from: source)
        guard !result.isSeries else { return result }
        result.node = nodes.add(.ifKnown, [result.node, try value(of: presence[0], from: source).node])
        return result
    }

    private mutating func reduce(
        _ value: Value, by rule: SelectionRule, _ grouping: GraphNode.Rows, _ others: [Int] = []
    ) -> Int {
        if let percent = rule.statistic.percent {
            let operands = restrictedToColumn([value.node], grouping)
            return nodes.add(.percentile(percent), [nodes.add(.sort(grouping), operands)])
        }
        // Gap-filled steps are not observations, so `count` excludes them.
        let unfilled = rule.statistic.unit == .count ? value.unfilled : []
        let observed = unfilled.reduce(value.node) { nodes.add(.ifKnown, [$0, $1]) }
        let operands = restrictedToColumn([observed] + others, grouping)
        return nodes.add(.reduce(rule, grouping), operands)
    }

    private mutating func restrictedToColumn(_ operands: [Int], _ grouping: GraphNode.Rows) -> [Int] {
        guard let column, grouping == .period || grouping == .recurring else { return operands }
        return operands.map { nodes.add(.within(column), [$0]) }
    }

    private func grouping(of operands: [Value]) -> GraphNode.Rows {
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
            let timeInput = TimeInput(formula: input, canMaskSnow: canMaskSnow)
            return Value(node: nodes.add(.input(timeInput)), isSeries: true, input: input)
        }
    }

    private mutating func value(of terms: [ExpressionTerm], from source: Source) throws -> Value {
        var stack: [Value] = []
        for (index, term) in terms.enumerated() {
            var operands = Array(stack.suffix(term.operands))
            stack.removeLast(term.operands)
            switch term {
            case .input(let formula): stack.append(try value(of: formula, from: source))
            case .during(let dates):
                operands[0].node = nodes.add(.during(dates), [operands[0].node])
                operands[0].brackets.append(dates)
                stack.append(operands[0])
            case .output(let outputTerms, let column):
                stack.append(Value(node: try output(of: outputTerms, as: column)))
            case .area(let statistic, let operandTerms, let masksSnow):
                let outer = exchange(&canMaskSnow, with: masksSnow)
                var operand = try output(of: operandTerms)
                // The statistic of a layer has the periods of that output, but not its clouds.
                if operandTerms.isOfLayers { operand = try value(of: operandTerms, from: .series).node }
                canMaskSnow = outer
                _ = areas.index(adding: TimeFormula.AreaPart(statistic, operand: operand))
                stack.append(Value(node: nodes.add(.apply(.area(statistic.text)))))
            case .along(let window):
                stack.append(
                    try along(operands[0], window, within: Self.brackets(ahead: terms[(index + 1)...])))
            case .statistic(let rule, let text):
                let alignedNodes = aligned(operands)
                operands[0].node = alignedNodes[0]
                let node = reduce(
                    operands[0], by: rule, grouping(of: operands),
                    Array(alignedNodes.dropFirst()))
                if !statistics.contains(where: { $0.node == node }) {
                    statistics.append(TimeFormula.Part(text: text, node: node))
                }
                stack.append(Value(node: node))
            case .operation(let step) where step.isDate:
                if case .geomedian = source {
                    throw RequestError(
                        "a geomedian has no date, because it blends several scenes; use doy and year inside "
                            + "a statistic, such as median(doy)")
                }
                stack.append(apply(step, to: try presence.map { try value(of: $0, from: source) }))
            case .operation(let step): stack.append(apply(step, to: operands))
            }
        }
        return stack[0]
    }

    /// Returns the date selectors that apply to a value before its statistic does.
    ///
    /// - Parameter terms: the terms that follow the value.
    private static func brackets(ahead terms: ArraySlice<ExpressionTerm>) -> [DateRange] {
        var brackets = [DateRange]()
        var valuesAbove = 0
        for term in terms {
            if case .statistic = term, term.operands > valuesAbove { break }
            if case .during(let dates) = term, valuesAbove == 0 { brackets.append(dates) }
            valuesAbove = max(0, valuesAbove + 1 - term.operands)
        }
        return brackets
    }

    private mutating func along(_ operand: Value, _ window: SeriesWindow, within outer: [DateRange]) throws
        -> Value
    {
        var result = operand
        var operands = [operand.node]
        if time.steps == nil {
            let input = time.isLegacy ? presence[0] : operand.input ?? presence[0]
            let cover = IndexProgram(bands: input.bands, operations: [.cover], stackDepth: 1)
            operands.append(try value(of: .program(cover), from: .observations).node)
        }
        // A window slides along the whole series of its operand, and the statistic then selects from it.
        var dates: [DateRange?] = operand.brackets
        if time.confinesWindows(each: each) || each == nil && outer.isEmpty {
            dates += outer
            if dates.isEmpty { (dates, operands) = ([nil], restrictedToColumn(operands, .period)) }
        }
        result.node = nodes.add(.along(window, dates), operands)
        if window.lag != 0 { result.unfilled = [] }
        return result
    }

    /// If one operand has a date selector, restricts the series without one to the mosaic's period.
    private mutating func aligned(_ operands: [Value]) -> [Int] {
        let isBracketed = operands.contains(where: \.isBracketed)
        return operands.map {
            guard isBracketed, $0.isSeries, !$0.isBracketed else { return $0.node }
            let inPeriod = nodes.add(.during(nil), [$0.node])
            return restrictedToColumn([inPeriod], .period)[0]
        }
    }

    private mutating func apply(_ step: IndexOperation, to operands: [Value]) -> Value {
        let alignedNodes = aligned(operands)
        return Value(
            node: nodes.add(.apply(step), alignedNodes), isSeries: operands.contains(where: \.isSeries),
            brackets: operands.flatMap(\.brackets), unfilled: Set(operands.flatMap(\.unfilled)).sorted(),
            input: step.isDate ? nil : operands.compactMap(\.input).first)
    }
}
