import Basics

/// One element of a formula in postfix order. It pops its operands from a stack and pushes one value.
enum ExpressionTerm: Hashable, Sendable {
    /// A number, a layer, a date, an operator or a function.
    case operation(IndexOperation)
    /// A band or an index.
    case input(IndexFormula)
    /// A statistic over time, with the source text of the call.
    case statistic(SelectionRule, text: String)
    /// A date selector in square brackets, as in `ndvi[2024]`, called a bracket for short.
    case during(DateRange)
    /// A sliding window over a time series: `lag` or `moving`.
    case along(SeriesWindow)
    /// A subexpression that is evaluated like an output: without a statistic, the `select` method composites
    /// it.
    case output([ExpressionTerm], TrainingColumn = TrainingColumn())

    /// A statistic of the whole area, with the terms of its argument.
    case area(AreaStatistic, [ExpressionTerm], canMaskSnow: Bool)

    /// The terms that this one encloses.
    var innerTerms: [ExpressionTerm] {
        switch self {
        case .output(let terms, _), .area(_, let terms, _): terms
        case .operation, .input, .statistic, .during, .along: []
        }
    }

    /// The number of terms, with all enclosed ones.
    var size: Int { innerTerms.reduce(1) { $0 + $1.size } }

    static func band(_ name: String) -> ExpressionTerm { .input(.reflectance([name])) }

    var operands: Int {
        switch self {
        case .operation(let operation): operation.operands
        case .input, .output, .area: 0
        case .statistic(let rule, _): rule.statistic.arguments
        case .during, .along: 1
        }
    }
}

extension [ExpressionTerm] {
    var hasStatistic: Bool { contains { if case .statistic = $0 { true } else { !$0.innerTerms.isEmpty } } }

    /// Whether the `select` method composites a part of the terms.
    var hasOutput: Bool {
        contains { term in
            guard case .area(_, let terms, _) = term else { return !term.innerTerms.isEmpty }
            return terms.hasOutput || !terms.hasStatistic && !terms.isOfLayers
        }
    }

    /// Whether the terms read nothing but layers and numbers.
    var isOfLayers: Bool { allSatisfy { if case .operation(let step) = $0 { !step.isDate } else { false } } }

    /// The terms and all that they enclose.
    var withInnerTerms: [ExpressionTerm] { flatMap { [$0] + $0.innerTerms.withInnerTerms } }

    /// Whether the terms read anything but numbers.
    var hasInput: Bool { contains { if case .operation(.constant) = $0 { false } else { $0.operands == 0 } } }

    /// The area statistics that no other one encloses.
    var areaStatistics: [AreaStatistic] {
        flatMap {
            if case .area(let statistic, _, _) = $0 { [statistic] } else { $0.innerTerms.areaStatistics }
        }
    }

    var brackets: [DateRange] { compactMap { if case .during(let dates) = $0 { dates } else { nil } } }

    /// Whether some band or index is used without a date selector such as `[2024]`.
    var hasUnbracketedSeries: Bool {
        var stack: [Bool] = []
        for term in self {
            let isUnbracketed = stack.suffix(term.operands).contains(true)
            stack.removeLast(term.operands)
            switch term {
            case .output: return true
            case .statistic where isUnbracketed: return true
            case .statistic, .during, .area: stack.append(false)
            case .input: stack.append(true)
            case .operation, .along: stack.append(isUnbracketed)
            }
        }
        return stack.contains(true)
    }

    /// The bands and indices that are named, each once.
    var inputs: [IndexFormula] {
        var seen: Set<IndexFormula> = []
        return flatMap { term -> [IndexFormula] in
            if case .input(let formula) = term { [formula] } else { term.innerTerms.inputs }
        }.filter { seen.insert($0).inserted }
    }

    /// Whether arithmetic combines several bands or indices before a statistic has reduced them.
    var joinsSeries: Bool {
        var stack: [Set<IndexFormula>] = []
        for term in self {
            var joined = Set(stack.suffix(term.operands).joined())
            stack.removeLast(term.operands)
            guard joined.count < 2 else { return true }
            if case .input(let formula) = term { joined = [formula] }
            if case .statistic = term { joined = [] }
            stack.append(joined)
        }
        return false
    }

    /// The terms with (a − b) / (a + b) and (a − b) / (b + a) of two bands replaced by normalised
    /// differences.
    var withDifferences: [ExpressionTerm] {
        var terms: [ExpressionTerm] = []
        for term in self {
            terms.append(term)
            // In postfix order, the pattern has seven terms: a b − a b + /.
            guard term == .operation(.divide), terms.count >= 7,
                case .input(.reflectance(let a)) = terms[terms.count - 7],
                case .input(.reflectance(let b)) = terms[terms.count - 6]
            else { continue }
            let (x, y) = (ExpressionTerm.band(a[0]), ExpressionTerm.band(b[0]))
            let forms: [[ExpressionTerm]] = [[x, y], [y, x]].map {
                [x, y, .operation(.subtract)] + $0 + [.operation(.add), term]
            }
            guard forms.contains(terms.suffix(7)) else { continue }
            terms.removeLast(7)
            terms.append(.input(.normalisedDifference(a[0], b[0])))
        }
        return terms
    }

    /// Compiles terms without statistics and date selectors to a per-scene formula.
    ///
    /// - Parameter presence: the bands that define where a scene has data, if the formula uses no band.
    func sceneFormula(presence: [String]?) -> IndexFormula {
        let simplified = withDifferences
        if simplified.count == 1, case .input(.normalisedDifference(let a, let b)) = simplified[0] {
            return .normalisedDifference(a, b)
        }
        let usedBands = Set(inputs.flatMap(\.bands)).sorted()
        let bands = usedBands.isEmpty ? presence ?? [] : usedBands
        func bandIndex(_ name: String) -> Int { bands.firstIndex(of: name) ?? 0 }
        let operations = flatMap { term -> [IndexOperation] in
            switch term {
            case .operation(let operation): return [operation]
            case .input(.reflectance(let names)): return [.band(bandIndex(names[0]))]
            case .input(.normalisedDifference(let a, let b)): return [.difference(bandIndex(a), bandIndex(b))]
            case .input(.program(let program)):
                return program.operations.map { step in
                    if case .band(let number) = step { return .band(bandIndex(program.bands[number])) }
                    guard case .difference(let a, let b) = step else { return step }
                    return .difference(bandIndex(program.bands[a]), bandIndex(program.bands[b]))
                }
            case .input(.overTime), .statistic, .during, .along, .output, .area:
                preconditionFailure("\(term) in one scene")
            }
        }
        var height = 0
        var deepest = 0
        for operation in operations {
            height += 1 - operation.operands
            deepest = Swift.max(deepest, height)
        }
        return .program(IndexProgram(bands: bands, operations: operations, stackDepth: deepest))
    }
}

extension IndexFormula {
    /// A single-valued per-scene formula, expanded to arithmetic on its bands.
    var termsOfBands: [ExpressionTerm] {
        func difference(_ a: String, _ b: String) -> [ExpressionTerm] {
            let sum: [ExpressionTerm] = [.band(a), .band(b), .operation(.add)]
            let test: [IndexOperation] = [.constant(0), .greater, .keep]
            return [.band(a), .band(b), .operation(.subtract)] + sum + [.operation(.divide)] + sum
                + test.map(ExpressionTerm.operation)
        }
        switch self {
        case .reflectance, .overTime: return [.input(self)]
        case .normalisedDifference(let a, let b): return difference(a, b)
        case .program(let program):
            return program.operations.flatMap { step -> [ExpressionTerm] in
                switch step {
                case .band(let number): [.band(program.bands[number])]
                case .difference(let a, let b): difference(program.bands[a], program.bands[b])
                default: [.operation(step)]
                }
            }
        }
    }
}
