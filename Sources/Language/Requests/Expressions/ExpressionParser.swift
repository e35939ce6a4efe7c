/// An expression with the earlier ones that it names written out.
struct ParsedExpression {
    var terms: [ExpressionTerm] = []
    /// It uses NDSI.
    var showsSnow = false
    /// The expressions that it names, also through others: `x = nir - red`.
    var definitions: [String] = []
    /// The codes, built-in indices and unknown words that it names: scenes may have bands of these names.
    var words: Set<String> = []
    /// The earlier expressions whose names it reads as bands.
    var shadowed: Set<String> = []
    /// It calls a model whose file names the arguments, and was not read yet.
    var isOpen = false
    /// Warnings about its calls of models.
    var doubts: Set<String> = []
    /// The models that get the columns of their training table, computed anew.
    var columnModels: Set<String> = []
    /// The features that it computes, although the request does not define them.
    var derivedFeatures: Set<String> = []
}

/// What an expression may name besides bands, built-in indices and dates.
struct ExpressionScope {
    var layers: [String] = []
    var models: [String] = []
    /// nil: there are no bands but those with common names.
    var words: BandWords?
    var expressions: [String: (text: String, parsed: ParsedExpression)] = [:]
    /// The request's own indices; the terms of each are a single input.
    var indices: [String: (text: String, parsed: ParsedExpression)] = [:]
    var months: MonthSet?
    /// The model whose formulas go first, where several define a name.
    var model: String?
    /// The formulas from the files of models that are being read, which must not name themselves.
    var expanding: [String] = []
}

/// Turns the text of a formula into terms, by recursive descent:
///
///     kept       = either { "where" either }
///     either     = both { "or" both }
///     both       = negated { "and" negated }
///     negated    = "not" negated | comparison
///     comparison = sum [ ("<" | "<=" | ">" | ">=" | "==" | "!=") sum ]
///     sum        = product { ("+" | "-") product }
///     product    = signed { ("*" | "/") signed }
///     signed     = "-" signed | "+" signed | power
///     power      = primary { "[" period "]" } [ ("^" | "**") signed | "²" | "³" ]
///     primary    = number | name | quoted name | function "(" kept { "," kept } ")" | "(" kept ")"
///
/// So −x² is −(x²), and a^b^c is a^(b^c), as in mathematics and most languages.
/// Terms are emitted in the order in which a stack machine needs them, so there is no tree in between.
struct ExpressionParser {
    /// Terms of an expression with those that it names, at most.
    static let maxTerms = 8192
    /// Words that no layer can be named.
    static let words = ["doy", "year", "where", "and", "or", "not"]

    /// What a value on the stack is; each with the place where it is written.
    private struct Shape {
        /// It has a value for each date.
        var series: Int?
        /// It has a bracket that no statistic encloses yet.
        var bracket: Int?
        /// The same for `lag` and `moving`.
        var window: Int?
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
        ([FormulaMark.atMost], .lessOrEqual), ([FormulaMark.atLeast], .greaterOrEqual),
        ([FormulaMark.unequal], .notEqual),
    ]

    var scanner: ExpressionScanner
    let scope: ExpressionScope
    private var nesting = 0
    /// Steps of own indices beyond the one term that each is.
    private var indexSteps = 0
    /// How many statistics enclose what is being read.
    private(set) var statistics = 0
    var parsed = ParsedExpression()
    private var defined: Set<String> = []
    private var shapes: [Shape] = []

    private init(_ text: String, in scope: ExpressionScope) throws {
        (scanner, self.scope) = (try ExpressionScanner(text), scope)
    }

    /// - Parameter isOutput: false for a part of other formulas, which may be a number or a series.
    /// - Throws: `RequestError` with the position (in characters, from 1) of what cannot be understood.
    static func parse(_ text: String, in scope: ExpressionScope, isOutput: Bool = true) throws
        -> ParsedExpression
    {
        var parser = try ExpressionParser(text, in: scope)
        try parser.whole()
        if isOutput { try parser.checkOutput() }
        return parser.parsed
    }

    private mutating func whole() throws {
        try kept()
        guard scanner.peek() == nil else { throw scanner.unexpected("an operator (+ - * / ^) or the end") }
    }

    private func checkOutput() throws {
        if let place = shapes[0].bracket {
            throw scanner.failure(
                "a period chooses dates for a statistic; write one around it, such as median(ndvi[2024])",
                at: place)
        }
        if let place = shapes[0].window {
            throw scanner.failure(
                "lag and moving give a series; write a statistic around it, such as max(moving(ndvi, 3))",
                at: place)
        }
        if let place = shapes[0].series, parsed.terms.hasStatistic {
            throw scanner.failure(
                "this has a value for each date, and a statistic beside it has one for all; put it into a "
                    + "statistic, too, such as latest(ndvi) - mean(ndvi)", at: place)
        }
        let isNamed = parsed.terms.contains { term in
            if case .operation(.constant) = term { false } else { term.operands == 0 }
        }
        guard isNamed else {
            throw RequestError(
                "expression \(RequestError.quoted(scanner.text)) uses no band; name at least one")
        }
    }

    // MARK: Operators

    mutating func kept() throws {
        try either()
        while scanner.take(word: "where") {
            try either()
            try emit(.keep)
        }
    }

    private mutating func either() throws {
        try both()
        while scanner.take(word: "or") {
            try both()
            try emit(.or)
        }
    }

    private mutating func both() throws {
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
        try sum()
        guard let step = Self.comparisons.first(where: { scanner.take($0.marks) })?.step else { return }
        try sum()
        try emit(step)
        let place = scanner.position
        guard !Self.comparisons.contains(where: { scanner.take($0.marks) }) else {
            throw scanner.failure("comparisons cannot be chained; write a < b and b < c", at: place)
        }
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
            let place = scanner.position - 1
            guard shapes.last?.series != nil else {
                throw scanner.failure(
                    "this has no dates to choose from; write the period inside the statistic, such as "
                        + "median(ndvi[2024])", at: place)
            }
            try emit(.during(scanner.period()), at: place)
        }
        if scanner.take([FormulaMark.squared]) {
            try emit(.constant(2))
        } else if scanner.take([FormulaMark.cubed]) {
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
            try nested { try $0.kept() }
            return try scanner.expect(")")
        }
        let start = scanner.position
        if let written = try scanner.quotedName() { return try quoted(written, at: start) }
        if let number = try scanner.number() {
            var ahead = scanner
            if let word = ahead.word(), word.contains("_"), ahead.position == scanner.position + word.count {
                throw scanner.failure(
                    "write a name that begins with a digit in quotes: \"\(ahead.text(from: start))\"",
                    at: start)
            }
            return try emit(.constant(number))
        }
        guard let word = scanner.word() else { throw scanner.unexpected("a band, a number or (") }
        if scanner.peek() == UInt8(ascii: ".") { throw scanner.unexpected("an operator") }
        try scanner.take("(") ? call(word, at: start) : name(word, at: start)
    }

    private mutating func call(_ word: String, at start: Int) throws {
        let name = word.lowercased()
        if scope.models.contains(name) { return try model(name, at: start) }
        if name == "probability" { return try probability(at: start) }
        if name == "lag" || name == "moving" { return try window(name, at: start) }
        let (function, statistic) = (
            Self.functions[name], Statistic.named(name).flatMap { $0.isFunction ? SelectionRule($0) : nil }
        )
        guard function != nil || statistic != nil else {
            let known = Self.functionNames.union(scope.models).sorted()
            throw scanner.failure(
                "unknown function \(RequestError.quoted(word)); "
                    + (ForeignWords.remedy(forFunction: name) ?? Self.proposal(
                        for: name, among: known, isStrict: true) ?? "use " + known.joined(separator: ", ")),
                at: start)
        }
        let rule = function != nil && scanner.hasSeveralArguments ? nil : statistic
        let count = rule?.statistic.arguments ?? function?.operands ?? 1
        statistics += rule == nil ? 0 : 1
        for place in 0..<count {
            if place == 1, name == "where", scanner.peek() == UInt8(ascii: ")") {
                throw scanner.failure("write where(condition, a, b), or X where CONDITION", at: start)
            }
            if place > 0 { try scanner.expect(",") }
            try nested { try $0.kept() }
        }
        try scanner.expect(")")
        if let rule {
            statistics -= 1
            try requireSeries(count, for: name, at: start)
            try emit(.statistic(rule, text: scanner.text(from: start)), at: start)
        } else if let function {
            try emit(function)
        }
    }

    private mutating func window(_ name: String, at start: Int) throws {
        try nested { try $0.kept() }
        try requireSeries(1, for: name, at: start)
        let allowed = (name == "lag" ? -SeriesWindow.maxPlaces : 1)...SeriesWindow.maxPlaces
        guard scanner.take(","), let places = scanner.integer(), allowed.contains(places) else {
            throw scanner.failure(
                "\(name) needs a written whole number of places from \(allowed.lowerBound) to "
                    + "\(allowed.upperBound), such as \(name)(ndvi, 3)", at: start)
        }
        try scanner.expect(")")
        try emit(
            .along(
                name == "lag" ? SeriesWindow(lag: places, length: 1) : SeriesWindow(lag: 0, length: places)),
            at: start)
    }

    private func requireSeries(_ count: Int, for name: String, at start: Int) throws {
        guard shapes.suffix(count).allSatisfy({ $0.series != nil }) else {
            throw scanner.failure(
                "\(name) needs something that changes with time, such as a band or an index", at: start)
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
        if index != nil || !meanings.isEmpty && meanings != [name] { parsed.words.insert(name) }
        let isOwnBand = meanings.count > 1 || scope.words?.own.contains(name) == true
        if isOwnBand || !meanings.isEmpty, scope.expressions[name] != nil { parsed.shadowed.insert(name) }
        if let (text, own) = scope.indices[name] {
            try emit(own, defined: "index \(name) = \(text)", at: start)
        } else if isOwnBand {
            parsed.showsSnow = parsed.showsSnow || index?.showsSnow == true
            try emit(.band(name), at: start)
        } else if let band = meanings.first {
            try emit(.band(band), at: start)
        } else if let index {
            let terms = try Self.parse(index.formula, in: ExpressionScope()).terms
            parsed.showsSnow = parsed.showsSnow || index.showsSnow
            try emit(.input(terms.sceneFormula(presence: nil)), at: start)
        } else if name == "doy" || name == "year" {
            try emit(.operation(name == "doy" ? .day : .year), at: start)
        } else if scope.layers.contains(name) {
            try emit(.layer(name))
        } else if let (text, earlier) = scope.expressions[name], !Self.words.contains(name) {
            try emit(earlier, defined: "\(name) = \(text)", at: start)
        } else if let (text, trained) = try scope.trainedFormula(name) {
            try emit(trained, defined: "\(name) = \(text)", at: start)
        } else if BandWords.dates.contains(name) {
            parsed.words.insert(name)
            try emit(.operation(name == "month" ? .month : .seasonDay), at: start)
        } else if isBand(name) {
            parsed.words.insert(name)
            try emit(.band(name), at: start)
        } else {
            throw scanner.failure(unknown(word), at: start)
        }
    }

    private mutating func quoted(_ written: String, at start: Int) throws {
        let band = BandWords.identifier(written)
        guard !BandWords.isName(band) else { return try name(band, at: start) }
        guard let words = scope.words, BandWords.isBand(band), words.known?.contains(band) ?? true else {
            throw scanner.failure(unknown(written), at: start)
        }
        parsed.words.insert(band)
        try emit(.band(band), at: start)
    }

    /// Writes out an expression or an index that is named.
    mutating func emit(_ earlier: ParsedExpression, defined definition: String, at start: Int) throws {
        for term in earlier.terms { try emit(term, at: start) }
        parsed.showsSnow = parsed.showsSnow || earlier.showsSnow
        parsed.words.formUnion(earlier.words)
        parsed.doubts.formUnion(earlier.doubts)
        parsed.columnModels.formUnion(earlier.columnModels)
        parsed.derivedFeatures.formUnion(earlier.derivedFeatures)
        parsed.isOpen = parsed.isOpen || earlier.isOpen
        for line in earlier.definitions + [definition] where defined.insert(line).inserted {
            parsed.definitions.append(line)
        }
    }

    /// Whether the scenes have a band of this name, or may have.
    private func isBand(_ name: String) -> Bool {
        guard let words = scope.words, BandWords.isName(name) else { return false }
        return words.known?.contains(name) ?? true
    }

    private func unknown(_ word: String) -> String {
        if scope.models.contains(word) { return "\(word) is a model; call it: \(word)()" }
        let own =
            [
                BuiltInIndex.all.map(\.name), scope.indices.keys.sorted(), ["doy", "year"], scope.layers,
                scope.expressions.keys.sorted(),
                (scope.words?.known ?? []).subtracting(BandName.common).sorted().map(BandWords.written),
            ].flatMap(\.self)
        let proposal =
            ForeignWords.remedy(forName: word).map { $0 + ", or " } ?? Self.proposal(
                for: word, among: BandName.common + own
            ).map { $0 + " Or " } ?? ""
        return "unknown band \(RequestError.quoted(word)); \(proposal)use "
            + BandName.common.joined(separator: ", ") + ", or sensor names such as B04 or SR_B4, or "
            + own.joined(separator: ", ") + (scope.words?.known == nil ? "" : BandWords.pointer)
    }

    /// - Parameter isStrict: only a slip of one letter counts.
    private static func proposal(for word: String, among known: [String], isStrict: Bool = false) -> String? {
        let near = NearNames.of(word, among: known).filter { !isStrict || NearNames.distance($0, word) == 1 }
        let best = near.min {
            NearNames.distance($0, word.lowercased()) < NearNames.distance($1, word.lowercased())
        }
        return best.map { "did you mean \($0)?" }
    }

    // MARK: The stack

    private mutating func emit(_ step: IndexOperation) throws { try emit(.operation(step), at: 0) }

    /// Takes back a number that was no argument.
    mutating func dropNumber() {
        parsed.terms.removeLast()
        shapes.removeLast()
    }

    mutating func emit(_ term: ExpressionTerm, at place: Int) throws {
        let operands = Array(shapes.suffix(term.operands))
        var shape = Shape(
            series: operands.compactMap(\.series).first, bracket: operands.compactMap(\.bracket).first,
            window: operands.compactMap(\.window).first)
        switch term {
        case .input: shape.series = place
        case .along: shape.window = place
        case .during: shape.bracket = place
        case .statistic, .output: shape = Shape()
        case .operation(let step): shape.series = step.isDate ? place : shape.series
        }
        shapes.removeLast(term.operands)
        shapes.append(shape)
        parsed.terms.append(term)
        // The arguments of a model are all on the stack at once.
        let room = scope.models.isEmpty ? 0 : ModelSignature.maxArguments
        if case .output(let terms, _) = term { indexSteps += terms.count }
        guard shapes.count <= ExpressionScanner.maxDepth + room else { throw scanner.tooDeep }
        if case .input(.program(let program)) = term,
            scope.indices.values.contains(where: { $0.parsed.terms == [term] })
        {
            indexSteps += program.operations.count - 1
        }
        guard parsed.terms.count + indexSteps <= Self.maxTerms + 24 * room else {
            throw RequestError(
                "expression \(RequestError.quoted(scanner.text)) has more than "
                    + "\(Self.maxTerms + 24 * room) steps "
                    + "with those that it names; simplify it")
        }
    }

    mutating func nested(_ body: (inout ExpressionParser) throws -> Void) throws {
        guard nesting < ExpressionScanner.maxDepth else { throw scanner.tooDeep }
        nesting += 1
        try body(&self)
        nesting -= 1
    }
}
