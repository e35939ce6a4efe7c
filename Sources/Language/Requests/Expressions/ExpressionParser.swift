import Basics

/// Turns the text of a formula into terms, by recursive descent:
///
///     expression  = disjunction { "where" disjunction }
///     disjunction = conjunction { "or" conjunction }
///     conjunction = negated { "and" negated }
///     negated     = "not" negated | comparison
///     comparison  = sum [ ("<" | "<=" | ">" | ">=" | "==" | "!=") sum ]
///     sum         = product { ("+" | "-") product }
///     product     = signed { ("*" | "/") signed }
///     signed      = "-" signed | "+" signed | power
///     power       = primary { "[" period "]" } [ ("^" | "**") signed | "²" | "³" ]
///     primary     = number | name | quoted name
///                   | function "(" expression { "," expression } ")" | "(" expression ")"
///
/// So −x² is −(x²), and a^b^c is a^(b^c), as in mathematics and most languages.
/// Terms are emitted in the order in which a stack machine needs them, so there is no tree in between.
struct ExpressionParser {
    /// The maximum number of terms after inlining.
    static let maxTerms = 8192
    /// The reserved words, which cannot name a layer.
    static let reservedWords = ["doy", "year", "where", "and", "or", "not"]

    /// The type of a value on the stack. Each property is a position in the text, for error messages.
    private struct OperandType {
        /// Is set if the value is a time series.
        var seriesPosition: Int?
        /// Is set if it has a date selector such as `[2024]` that no statistic encloses yet.
        var bracketPosition: Int?
        /// Is set if it has a `lag` or `moving` that no statistic encloses yet.
        var windowPosition: Int?
    }

    private static let functions: [String: IndexOperation] = [
        "min": .minimum, "max": .maximum, "abs": .absolute, "sqrt": .squareRoot, "pow": .power, "log": .log,
        "log10": .log10, "exp": .exp, "bit": .bit, "where": .choose,
    ]
    /// No model can have these names.
    static let functionNames = Set(functions.keys).union(
        Statistic.all.filter(\.isFunction).map(\.name) + ["p90", "lag", "moving", "welch", "probability"])
    private static let comparisons: [(marks: [UInt8], step: IndexOperation)] = [
        (Array("<=".utf8), .lessOrEqual), (Array(">=".utf8), .greaterOrEqual), (Array("==".utf8), .equal),
        (Array("!=".utf8), .notEqual), (Array("<".utf8), .less), (Array(">".utf8), .greater),
        ([FormulaSymbol.atMost], .lessOrEqual), ([FormulaSymbol.atLeast], .greaterOrEqual),
        ([FormulaSymbol.unequal], .notEqual),
    ]

    var scanner: ExpressionScanner
    let scope: ExpressionScope
    private var nesting = 0
    /// The operations of custom indices, beyond the one term that each counts as.
    private var inlinedOperations = 0
    /// The number of statistic calls that enclose the current position.
    var statisticDepth = 0
    /// Whether a name outside a statistic over time means its composite, as it does in a formula with an area
    /// statistic.
    let namesAreComposites: Bool
    var parsed = ParsedExpression()
    private var defined: Set<String> = []
    private var operandTypes: [OperandType] = []

    private init(_ text: String, in scope: ExpressionScope, namesAreComposites: Bool = false) throws {
        self.namesAreComposites = namesAreComposites
        scanner = try ExpressionScanner(text)
        self.scope = scope
    }

    /// - Parameter isOutput: false for a part of other formulas, which may be a number or a series.
    /// - Throws: `RequestError` with the position (in characters, from 1) of what cannot be understood.
    static func parse(_ text: String, in scope: ExpressionScope, isOutput: Bool = true) throws
        -> ParsedExpression
    {
        var parser = try ExpressionParser(text, in: scope)
        try parser.expression()
        if !parser.parsed.terms.areaStatistics.isEmpty {
            parser = try ExpressionParser(text, in: scope, namesAreComposites: true)
            try parser.expression()
        }
        guard parser.scanner.peek() == nil else {
            throw parser.scanner.unexpected("an operator (+ - * / ^) or the end")
        }
        if isOutput { try parser.checkOutput() }
        return parser.parsed
    }

    /// Checks that the last operand could be an output.
    func checkIsOneValuePerPixel() throws {
        if let position = operandTypes.last?.bracketPosition {
            throw scanner.failure(
                "a period in brackets is only valid inside a statistic, such as median(ndvi[2024])",
                at: position)
        }
        if let position = operandTypes.last?.windowPosition {
            throw scanner.failure(
                "lag() and moving() return a time series; wrap the call in a statistic, such as "
                    + "max(moving(ndvi, 3))",
                at: position)
        }
        if let position = operandTypes.last?.seriesPosition, parsed.terms.hasStatistic {
            let word = scanner.text.dropFirst(position).prefix { $0.isLetter || $0.isNumber || $0 == "_" }
            let name = word.isEmpty ? "ndvi" : word
            let dates = scope.allDates.map { "[\($0)]" } ?? ""
            throw scanner.failure(
                "this term has one value per date, but is combined with a statistic over all dates; wrap it "
                    + "in a statistic too, such as latest(\(name)) - mean(\(name)\(dates))",
                at: position)
        }
    }

    private func checkOutput() throws {
        try checkIsOneValuePerPixel()
        guard parsed.terms.hasInput else {
            throw RequestError(
                "expression \(RequestError.quoted(scanner.text)) uses no band; name at least one")
        }
    }

    // MARK: Operators

    mutating func expression() throws {
        try disjunction()
        while scanner.take(word: "where") {
            try disjunction()
            try emit(.keep)
        }
    }

    private mutating func disjunction() throws {
        try conjunction()
        while scanner.take(word: "or") {
            try conjunction()
            try emit(.or)
        }
    }

    private mutating func conjunction() throws {
        try negated()
        while scanner.take(word: "and") {
            try negated()
            try emit(.and)
        }
    }

    private mutating func negated() throws {
        guard scanner.take(word: "not") else { return try comparison() }
        try nested { try $0.negated() }
        try emit(.not)
    }

    private mutating func comparison() throws {
        let left = try comparedOperand()
        guard let step = Self.comparisons.first(where: { scanner.take($0.marks) })?.step else { return }
        let right = try comparedOperand()
        if step == .equal || step == .notEqual {
            resolveClassCode(left, of: right)
            resolveClassCode(right, of: left)
        }
        try emit(step)
        let position = scanner.position
        guard !Self.comparisons.contains(where: { scanner.take($0.marks) }) else {
            throw scanner.failure("comparisons cannot be chained; write a < b and b < c", at: position)
        }
    }

    private mutating func comparedOperand() throws -> ComparedOperand {
        let (first, start) = (parsed.terms.count, scanner.position)
        try sum()
        return (first..<parsed.terms.count, start..<scanner.position)
    }

    private mutating func sum() throws {
        try product()
        while let step: IndexOperation = scanner.take("+") ? .add : scanner.take("-") ? .subtract : nil {
            try product()
            try emit(step)
        }
    }

    private mutating func product() throws {
        try signed()
        while let step: IndexOperation = scanner.take("*") ? .multiply : scanner.take("/") ? .divide : nil {
            try signed()
            try emit(step)
        }
    }

    private mutating func signed() throws {
        let isNegative = scanner.take("-")
        guard isNegative || scanner.take("+") else { return try power() }
        try nested { try $0.signed() }
        guard isNegative else { return }
        if case .operation(.constant(let number)) = parsed.terms.last {
            parsed.terms[parsed.terms.count - 1] = .operation(.constant(-number))
        } else {
            try emit(.negate)
        }
    }

    private mutating func power() throws {
        try primary()
        while scanner.take("[") {
            let position = scanner.position - 1
            guard operandTypes.last?.seriesPosition != nil else {
                throw scanner.failure(
                    "a period in brackets must follow a time series; write the period inside the "
                        + "statistic, such as "
                        + "median(ndvi[2024])",
                    at: position)
            }
            try emit(.during(scanner.period()), at: position)
        }
        if scanner.take([FormulaSymbol.squared]) {
            try emit(.constant(2))
        } else if scanner.take([FormulaSymbol.cubed]) {
            try emit(.constant(3))
        } else if scanner.take("^") || scanner.take("**") {
            try nested { try $0.signed() }
        } else {
            return
        }
        try emit(.power)
    }

    // MARK: Operands

    private mutating func primary() throws {
        if scanner.take("(") {
            try nested { try $0.expression() }
            return try scanner.expect(")")
        }
        let start = scanner.position
        let firstTerm = parsed.terms.count
        if let written = try scanner.quotedName() {
            try quoted(written, at: start)
            return try composite(from: firstTerm, at: start)
        }
        if let number = try scanner.number() {
            var ahead = scanner
            if let word = ahead.word(), word.contains("_"), ahead.position == scanner.position + word.count {
                throw scanner.failure(
                    "a name that begins with a digit must be in quotes: \"\(ahead.text(from: start))\"",
                    at: start)
            }
            return try emit(.constant(number))
        }
        guard let word = scanner.word() else { throw scanner.unexpected("a band, a number or (") }
        if scanner.peek() == UInt8(ascii: ".") { throw scanner.unexpected("an operator") }
        guard !scanner.take("(") else { return try call(word, at: start) }
        try name(word, at: start)
        try composite(from: firstTerm, at: start)
    }

    /// Replaces the time series that a name has given by its composite, if the formula asks for that.
    private mutating func composite(from firstTerm: Int, at start: Int) throws {
        guard namesAreComposites, statisticDepth == 0, let type = operandTypes.last,
            type.seriesPosition != nil,
            type.bracketPosition ?? type.windowPosition == nil,
            !Array(parsed.terms[firstTerm...]).hasStatistic,
            scanner.peek() != UInt8(ascii: "[")
        else { return }
        try emit(.output(takeOperand(from: firstTerm)), at: start)
    }

    private mutating func call(_ word: String, at start: Int) throws {
        let name = word.lowercased()
        if scope.models.contains(name) { return try model(name, at: start) }
        if let kind = AreaStatistic.Kind.allCases.first(where: { $0.functionName == name }) {
            return try area(kind, at: start)
        }
        if name == "probability" { return try probability(at: start) }
        if name == "lag" || name == "moving" { return try window(name, at: start) }
        let function = Self.functions[name]
        let statistic = Statistic.named(name).flatMap { $0.isFunction ? SelectionRule($0) : nil }
        guard function != nil || statistic != nil else {
            let known = Set(FormulaNames.functions + scope.models).sorted()
            throw scanner.failure(
                "unknown function \(RequestError.quoted(word)); "
                    + (SyntaxHints.remedy(forFunction: name) ?? Self.suggestion(
                        for: name, among: known, isStrict: true) ?? "use " + known.joined(separator: ", ")),
                at: start)
        }
        let rule = function != nil && scanner.hasSeveralArguments ? nil : statistic
        let count = rule?.statistic.arguments ?? function?.operands ?? 1
        statisticDepth += rule == nil ? 0 : 1
        for index in 0..<count {
            if index == 1, name == "where", scanner.peek() == UInt8(ascii: ")") {
                throw scanner.failure("write where(condition, a, b), or X where CONDITION", at: start)
            }
            if index > 0 { try scanner.expect(",") }
            try nested { try $0.expression() }
        }
        try scanner.expect(")")
        if let rule {
            statisticDepth -= 1
            try requireSeries(count, for: name, at: start)
            try emit(.statistic(rule, text: scanner.text(from: start)), at: start)
        } else if let function {
            try emit(function)
        }
    }

    private mutating func window(_ name: String, at start: Int) throws {
        try nested { try $0.expression() }
        try requireSeries(1, for: name, at: start)
        let allowed = (name == "lag" ? -SeriesWindow.maxEntries : 1)...SeriesWindow.maxEntries
        guard scanner.take(","), let dateCount = scanner.integer(), allowed.contains(dateCount) else {
            throw scanner.failure(
                "\(name) needs a number of dates, written as an integer from \(allowed.lowerBound) to "
                    + "\(allowed.upperBound), such as \(name)(ndvi, 3)",
                at: start)
        }
        try scanner.expect(")")
        try emit(
            .along(
                name == "lag"
                    ? SeriesWindow(lag: dateCount, length: 1) : SeriesWindow(lag: 0, length: dateCount)),
            at: start)
    }

    private func requireSeries(_ count: Int, for name: String, at start: Int) throws {
        guard operandTypes.suffix(count).allSatisfy({ $0.seriesPosition != nil }) else {
            throw scanner.failure(
                "\(name) needs a time series, such as a band or an index", at: start)
        }
    }

    private mutating func name(_ word: String, at start: Int) throws {
        let name = word.lowercased()
        let meanings = BandName.meanings(of: word)
        guard meanings.count < 2 || isBand(name) else {
            throw scanner.failure(
                "band \(word) is \(meanings.joined(separator: " or ")), depending on the "
                    + "sensor; use the common name", at: start)
        }
        let index = BuiltInIndex.named(name)
        if index != nil || !meanings.isEmpty && meanings != [name] { parsed.bandIdentifiers.insert(name) }
        let isStoredBand = meanings.count > 1 || scope.formulaNames?.storedBands.contains(name) == true
        if isStoredBand || !meanings.isEmpty, scope.expressions[name] != nil { parsed.shadowed.insert(name) }
        if let (text, customIndex) = scope.indices[name] {
            try emit(customIndex, defined: "index \(name) = \(text)", at: start)
        } else if isStoredBand {
            parsed.showsSnow = parsed.showsSnow || index?.showsSnow == true
            try emit(.band(name), at: start)
        } else if let band = meanings.first {
            try emit(.band(band), at: start)
        } else if let index {
            parsed.showsSnow = parsed.showsSnow || index.showsSnow
            try emit(.input(index.parsed), at: start)
        } else if name == "doy" || name == "year" {
            try emit(.operation(name == "doy" ? .day : .year), at: start)
        } else if scope.layers.contains(name) {
            try emit(.layer(name))
        } else if let (text, earlier) = scope.expressions[name], !Self.reservedWords.contains(name) {
            try emit(earlier, defined: "\(name) = \(text)", at: start)
        } else if let (text, trained) = try scope.trainedFormula(name) {
            try emit(trained, defined: "\(name) = \(text)", at: start)
        } else if FormulaNames.dates.contains(name) {
            parsed.bandIdentifiers.insert(name)
            try emit(.operation(name == "month" ? .month : .seasonDay), at: start)
        } else if isBand(name) {
            parsed.bandIdentifiers.insert(name)
            try emit(.band(name), at: start)
        } else {
            throw scanner.failure(unknown(word), at: start)
        }
    }

    private mutating func quoted(_ written: String, at start: Int) throws {
        let band = FormulaNames.identifier(written)
        guard !FormulaNames.isName(band) else { return try name(band, at: start) }
        guard let names = scope.formulaNames, FormulaNames.isBand(band),
            names.sceneBands?.contains(band) ?? true
        else {
            throw scanner.failure(unknown(written), at: start)
        }
        parsed.bandIdentifiers.insert(band)
        try emit(.band(band), at: start)
    }

    /// Inlines a named expression or index.
    mutating func emit(_ earlier: ParsedExpression, defined definition: String, at start: Int) throws {
        try refuseInStatistic(earlier.terms, at: start)
        for term in earlier.terms { try emit(term, at: start) }
        parsed.showsSnow = parsed.showsSnow || earlier.showsSnow
        parsed.bandIdentifiers.formUnion(earlier.bandIdentifiers)
        parsed.warnings.formUnion(earlier.warnings)
        parsed.columnModels.formUnion(earlier.columnModels)
        parsed.derivedFeatures.formUnion(earlier.derivedFeatures)
        parsed.hasUnresolvedArguments = parsed.hasUnresolvedArguments || earlier.hasUnresolvedArguments
        for line in earlier.definitions + [definition] where defined.insert(line).inserted {
            parsed.definitions.append(line)
        }
    }

    /// Whether the scenes have a band of this name, or may have.
    private func isBand(_ name: String) -> Bool {
        guard let names = scope.formulaNames, FormulaNames.isName(name) else { return false }
        return names.sceneBands?.contains(name) ?? true
    }

    private func unknown(_ word: String) -> String {
        if scope.models.contains(word) { return "\(word) is a model; call it: \(word)()" }
        let otherNames =
            [
                BuiltInIndex.all.map(\.name), scope.indices.keys.sorted(), ["doy", "year"], scope.layers,
                scope.expressions.keys.sorted(),
                (scope.formulaNames?.sceneBands ?? []).subtracting(BandName.common).sorted().map(
                    FormulaNames.quotedIfNeeded),
            ].flatMap(\.self)
        let suggestion =
            SyntaxHints.remedy(forName: word).map { $0 + ", or " } ?? Self.suggestion(
                for: word, among: BandName.common + otherNames
            ).map { $0 + " Or " } ?? ""
        return "unknown band \(RequestError.quoted(word)); \(suggestion)use "
            + BandName.common.joined(separator: ", ") + ", or sensor names such as B04 or SR_B4, or "
            + otherNames.joined(separator: ", ")
            + (scope.formulaNames?.sceneBands == nil ? "" : FormulaNames.inspectHint)
    }

    /// - Parameter isStrict: accepts only an edit distance of 1.
    private static func suggestion(for word: String, among known: [String], isStrict: Bool = false) -> String?
    {
        let near = NameSuggestions.of(word, among: known).filter {
            !isStrict || NameSuggestions.distance($0, word) == 1
        }
        let best = near.min {
            NameSuggestions.distance($0, word.lowercased()) < NameSuggestions.distance($1, word.lowercased())
        }
        return best.map { "did you mean \($0)?" }
    }

    // MARK: The stack

    private mutating func emit(_ step: IndexOperation) throws { try emit(.operation(step), at: 0) }

    /// Removes the last operand, which begins at this index, and returns its terms.
    @discardableResult
    mutating func takeOperand(from firstTerm: Int) -> [ExpressionTerm] {
        defer { parsed.terms.removeSubrange(firstTerm...) }
        operandTypes.removeLast()
        return Array(parsed.terms[firstTerm...])
    }

    mutating func emit(_ term: ExpressionTerm, at position: Int) throws {
        let operands = Array(operandTypes.suffix(term.operands))
        var resultType = OperandType(
            seriesPosition: operands.compactMap(\.seriesPosition).first,
            bracketPosition: operands.compactMap(\.bracketPosition).first,
            windowPosition: operands.compactMap(\.windowPosition).first)
        switch term {
        case .input: resultType.seriesPosition = position
        case .along: resultType.windowPosition = position
        case .during: resultType.bracketPosition = position
        case .statistic, .output, .area: resultType = OperandType()
        case .operation(let step):
            resultType.seriesPosition = step.isDate ? position : resultType.seriesPosition
        }
        operandTypes.removeLast(term.operands)
        operandTypes.append(resultType)
        parsed.terms.append(term)
        // The arguments of a model are all on the stack at once.
        let argumentSlots = scope.models.isEmpty ? 0 : ModelSignature.maxArguments
        if case .output(let terms, _) = term { inlinedOperations += terms.count }
        if case .area = term { inlinedOperations += term.size }
        guard operandTypes.count <= ExpressionScanner.maxDepth + argumentSlots else { throw scanner.tooDeep }
        if case .input(.program(let program)) = term,
            scope.indices.values.contains(where: { $0.parsed.terms == [term] })
        {
            inlinedOperations += program.operations.count - 1
        }
        guard parsed.terms.count + inlinedOperations <= Self.maxTerms + 24 * argumentSlots else {
            throw RequestError(
                "expression \(RequestError.quoted(scanner.text)) has more than "
                    + "\(Self.maxTerms + 24 * argumentSlots) operations, including those of the expressions "
                    + "that it refers to; simplify it"
            )
        }
    }

    mutating func nested(_ body: (inout ExpressionParser) throws -> Void) throws {
        guard nesting < ExpressionScanner.maxDepth else { throw scanner.tooDeep }
        nesting += 1
        try body(&self)
        nesting -= 1
    }
}
