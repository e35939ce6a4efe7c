/// The outputs that a request asks for, with what its words say of their formulas and colours.
struct RequestedOutputs {
    /// An index or an expression before a rule is applied to it.
    struct Named {
        let name: String
        let title: String
        let text: String
        /// Of true colour three.
        let planes: [ParsedExpression]
        /// It is one of the request's expressions.
        var isExpression = false
        /// It is an index that the request defines.
        var isOwnIndex = false
        /// As `SpectralIndex` has them.
        var basicColormap = Colormap.rdylgn
        var ownColormap: Colormap?
        var channels: [String]?

        var hasStatistic: Bool { planes.contains { $0.terms.hasStatistic } }
        var isOfBands: Bool {
            planes.allSatisfy { $0.terms.count == 1 && $0.terms.inputs.first?.isReflectance == true }
        }
        var inputs: [IndexFormula] { planes.flatMap(\.terms.inputs) }
        /// Its text with those of the expressions that it names.
        var fullText: String { ([text] + planes.flatMap(\.definitions)).joined(separator: "; ") }
    }

    /// Names that outputs of every job use: an expression must not be named so.
    private static let reservedNames = ["mosaic", "provenance"]

    let request: MosaicRequest
    /// Indices first, in the order asked for; NDVI when the request names none.
    private(set) var all: [Named] = []
    /// What the words of each own index say of its values.
    private var meanings: [IndexFormula: ValueMeaning] = [:]
    /// With all expressions.
    private(set) var scope: ExpressionScope
    /// Stored plans of 0.4.0 have only formulas over time where one output has a statistic.
    var areAllOverTime = false
    /// The bands that the outputs name; one that most scenes have, where they name none.
    private var spectrum: [String] = []
    /// Those that they name as they are.
    private var reflectances: [String] = []

    /// - Throws: `RequestError` for an unknown name, a name unfit for a file, a formula that cannot be read.
    init(_ request: MosaicRequest) throws {
        self.request = request
        scope = ExpressionScope(
            layers: request.layers?.keys.sorted() ?? [], models: request.models?.keys.sorted() ?? [],
            words: request.words, months: request.months)
        let total = request.indices.count + request.expressions.count + (request.rgb == nil ? 0 : 1)
        try Self.check(count: total)
        for written in total == 0 && letColumns == 0 ? ["ndvi"] : request.indices {
            all.append(
                try NamedExpression(written).map { try define($0) } ?? Self.builtIn(written, request.words))
        }
        var waiting = request.lets ?? []
        try checkLets()
        for (place, expression) in request.expressions.enumerated() {
            try define(&waiting, before: request.expressions[place...])
            try Self.check(name: expression.name)
            try define(expression, isWritten: true)
        }
        try define(&waiting, before: [])
        if let texts = request.rgb, texts.count == 3 {
            let areNames = texts.allSatisfy(BandWords.isName) && Set(texts).count == 3
            all.append(
                Named(
                    name: "rgb", title: "RGB of \(texts.joined(separator: ", "))",
                    text: texts.joined(separator: ", "),
                    planes: try texts.map { try ExpressionParser.parse($0, in: scope) },
                    channels: areNames ? texts : ["r", "g", "b"]))
        }
        // Without any column, this throws why the last value is none.
        if all.isEmpty, let last = request.lets?.last { try define(last, isWritten: true) }
        let inputs = all.flatMap(\.inputs)
        spectrum = inputs.isEmpty ? ["red"] : Set(inputs.flatMap(\.bands)).sorted()
        reflectances = Set(inputs.filter(\.isReflectance).flatMap(\.bands)).sorted()
    }

    private var letColumns: Int { request.pixels == true ? request.lets?.count ?? 0 : 0 }

    private func checkLets() throws {
        guard let lets = request.lets else { return }
        guard lets.count <= SpectralIndex.maxLets else {
            throw RequestError("`lets` can name at most \(SpectralIndex.maxLets) values, not \(lets.count)")
        }
        var taken = Set(SpectralIndex.builtInNames + request.outputNames + scope.layers)
        for name in lets.map(\.name) {
            guard BandWords.isName(name) else {
                throw RequestError(
                    "`lets` name \(RequestError.quoted(name)) cannot stand in an expression; use up to 40 of "
                        + "a-z, 0-9 and _, with a letter first")
            }
            guard taken.insert(name).inserted, BandName.meanings(of: name).isEmpty else {
                throw RequestError("`lets` name \(name) is taken; choose another, such as my_\(name)")
            }
        }
    }

    /// Defines the values of `lets` that name none of the expressions to come.
    private mutating func define(
        _ waiting: inout [NamedExpression], before later: ArraySlice<NamedExpression>
    ) throws {
        guard !waiting.isEmpty else { return }
        var unknown = Set(later.map(\.name).filter { BandName.meanings(of: $0).isEmpty }).subtracting(
            scope.models
        ).subtracting(ExpressionParser.functionNames)
        waiting = try waiting.filter { own in
            guard unknown.isDisjoint(with: BandWords.all(in: own.formula)) else {
                return unknown.insert(own.name).inserted
            }
            // A number or a series helps other formulas, and has no column.
            try define(
                own, isWritten: letColumns > 0 && (try? ExpressionParser.parse(own.formula, in: scope)) != nil
            )
            return false
        }
    }

    private mutating func define(_ expression: NamedExpression, isWritten: Bool) throws {
        let (name, parsed) = (
            expression.name, try ExpressionParser.parse(expression.formula, in: scope, isOutput: isWritten)
        )
        scope.expressions[name] = (expression.formula, parsed)
        guard isWritten else { return }
        all.append(
            Named(name: name, title: name, text: expression.formula, planes: [parsed], isExpression: true))
    }

    /// Makes an own index known: from here on it is one input, as a built-in index is.
    private mutating func define(_ index: NamedExpression) throws -> Named {
        let name = index.name
        guard BandWords.isName(name) else {
            throw RequestError(
                "index name \(RequestError.quoted(name)) cannot stand in an expression; use up to 40 of a-z, "
                    + "0-9 and _, with a letter first")
        }
        let taken =
            SpectralIndex.builtInNames + [SpectralIndex.trueColour] + Self.reservedNames + scope.layers
        guard !taken.contains(name), BandName.meanings(of: name).isEmpty else {
            throw RequestError("index name \(name) is taken; choose another, such as my_\(name)")
        }
        var parsed = try ExpressionParser.parse(index.formula, in: scope)
        guard !parsed.terms.hasStatistic, !parsed.terms.inputs.isEmpty else {
            throw RequestError(
                "index \(name) must be computed from the bands of a single scene; for statistics over time, "
                    + "and for layers alone, use `expressions`")
        }
        let formula = parsed.terms.sceneFormula(presence: nil)
        if case .program = formula, BuiltInIndex.of(formula) == nil {
            let own = ValueMeaning(of: parsed.terms, models: request.words.models) {
                $0.isReflectance ? ValueMeaning() : meaning(of: $0)
            }
            meanings[formula] = own.kind == .difference && own.range == nil ? ValueMeaning() : own
        }
        parsed.terms = [.input(formula)]
        scope.indices[name] = (index.formula, parsed)
        return Named(name: name, title: name, text: index.formula, planes: [parsed], isOwnIndex: true)
    }

    /// Those that scenes may have bands for.
    var words: Set<String> {
        Set((all.flatMap(\.planes) + scope.expressions.values.map(\.parsed)).flatMap(\.words))
    }

    /// Whether an output is a formula over time, and no composite.
    private func isOverTime(_ named: Named) -> Bool {
        request.step != nil || request.fill != nil || request.select.composite == nil || named.hasStatistic
            || areAllOverTime || named.channels != nil && !named.isOfBands
    }

    /// The index that the request's rule names; nil where it names none.
    ///
    /// - Throws: `RequestError` when there is no such index.
    func guide() throws -> (formula: IndexFormula, named: Named)? {
        guard let name = request.select.guide else { return nil }
        do {
            let named =
                try all.first { ($0.isExpression || $0.isOwnIndex) && $0.name == name }
                ?? (scope.expressions[name] ?? scope.trainedFormula(name)).flatMap { own in
                    try Named(
                        name: name, title: name, text: own.text,
                        planes: [ExpressionParser.parse(name, in: scope)], isExpression: true)
                }
                ?? Self.builtIn(name, request.words)
            guard named.planes.count == 1, !named.hasStatistic else {
                throw RequestError("\(name) has no order; use an index or a band")
            }
            return (sceneFormula(named), named)
        } catch let error as RequestError {
            throw RequestError("`select=\(request.select.rawValue)`: \(error)")
        }
    }

    /// - Parameter ranges: by name, for outputs whose range neither the request nor their words give.
    /// - Returns: also whether that is so of each.
    func indices(ranges: [String: ValueRange]) throws -> [(index: SpectralIndex, isOpen: Bool)] {
        let rules = request.select.rules
        if rules.count > 1, let other = all.first(where: { $0.hasStatistic && !$0.planes[0].isOpen }) {
            throw RequestError(
                "`select=\(request.select.rawValue)` has several rules, and expression \(other.name) has a "
                    + "statistic of its own; write each as an expression, such as p90(ndvi)")
        }
        try Self.check(count: all.count * rules.count - letColumns)
        let found = try all.flatMap { named in try rules.map { try index(named, by: $0, ranges) } }
        var seen: Set<String> = []
        for (index, _) in found where !seen.insert(index.name).inserted {
            throw RequestError("index \(index.name) is given twice; remove one")
        }
        return found
    }

    private func index(
        _ named: Named, by rule: SelectionRule, _ ranges: [String: ValueRange]
    ) throws -> (index: SpectralIndex, isOpen: Bool) {
        guard named.planes.count == 1 || rule.makesTrueColour || named.channels != nil else {
            throw RequestError(
                "`select=\(rule.rawValue)` decides for each band alone and makes no true colour; "
                    + "use first, median or medoid, or leave out \(SpectralIndex.trueColour)")
        }
        let isOne = request.select.rules.count == 1
        let name = isOne ? named.name : "\(named.name)_\(rule.rawValue)"
        let meaning = meaning(of: named, by: rule)
        // A range is that of the expressions; where there are none, or scenes are counted, of all.
        let isMeant = named.isExpression || request.expressions.isEmpty || request.select == .count
        let given = named.planes.count == 1 && isMeant || named.channels != nil ? request.range : nil
        let isPlain = request.select == .count && !isOverTime(named)
        let own = isPlain ? nil : meaning.kind?.colormap ?? (named.isExpression ? meaning.colormap : nil)
        var index = SpectralIndex(
            name: name, title: isOne ? named.title : "\(named.title), \(rule.title)",
            formula: isOverTime(named) ? .overTime(try formula(named, by: rule)) : sceneFormula(named),
            formulaText: named.fullText,
            range: given ?? meaning.range ?? ranges[name] ?? ValueRange(low: -1, high: 1),
            basicColormap: named.planes.count > 1 ? .grey : request.colormap ?? named.basicColormap,
            ownColormap: request.colormap == nil ? own ?? named.ownColormap : nil,
            canMaskSnow: !named.planes.contains(where: \.showsSnow), kind: meaning.kind,
            isOwnIndex: named.isOwnIndex ? true : nil)
        (index.classes, index.channels) = (meaning.classes, named.channels)
        if named.channels != nil, given != nil || meaning.colormap != .grey { index.isStretched = true }
        return (index, given == nil && meaning.range == nil)
    }

    /// The bands that an expression without any, such as `doy`, is given. A medoid compares them, and so
    /// picks the scene that it picks for the other outputs.
    private var presence: [String] {
        guard request.select == .medoid, !request.words.isLegacy, let bands = medoidBands.first else {
            return [spectrum[0]]
        }
        return bands
    }

    /// The bands of each choice that a medoid makes, beginning with the one that plain bands share.
    var medoidBands: [[String]] {
        let composites = all.filter { !isOverTime($0) }
        let shared = composites.filter { $0.isOfBands && !$0.isExpression }.flatMap(\.inputs)
        let others = composites.filter { !$0.isOfBands || $0.isExpression }.map(\.inputs)
        return ([shared] + others).filter { !$0.isEmpty }.map { Set($0.flatMap(\.bands)).sorted() }
    }

    private func sceneFormula(_ named: Named) -> IndexFormula {
        guard !named.isExpression else { return named.planes[0].terms.sceneFormula(presence: presence) }
        return named.planes.count > 1 ? .reflectance(named.inputs.flatMap(\.bands)) : named.inputs[0]
    }

    private func formula(_ named: Named, by rule: SelectionRule) throws -> TimeFormula {
        // The order of a single rule is that of the plan.
        let isPlanned = rule == request.select && rule.pick == .first
        var compiler = TimeCompiler(
            request.timeRules, rule: isPlanned ? .first : rule, guide: try guide()?.formula,
            spectrum: spectrum,
            reflectances: reflectances, canMaskSnow: !named.planes.contains(where: \.showsSnow))
        return try compiler.formula(of: named.planes.map(\.terms))
    }

    private func meaning(of named: Named, by rule: SelectionRule) -> ValueMeaning {
        guard named.planes.count == 1 else {
            let areReflectances =
                named.channels == nil
                || named.planes.allSatisfy {
                    self.meaning(of: Named(name: "", title: "", text: "", planes: [$0]), by: rule).colormap
                        == .grey
                }
            return areReflectances
                ? ValueMeaning(range: ValueRange(low: 0, high: 1), colormap: .grey) : ValueMeaning()
        }
        let (terms, hasSteps) = (named.planes[0].terms, request.timeRules.steps != nil)
        var meaning = ValueMeaning(
            of: named.isExpression && !isOverTime(named) ? terms : terms.withDifferences,
            models: request.words.models
        ) {
            input in
            // Arithmetic on the bands of one scene can give anything.
            if named.isExpression, !named.hasStatistic, case .reflectance = input { return ValueMeaning() }
            return hasSteps ? self.meaning(of: input).reduced(by: rule) : self.meaning(of: input)
        }
        if !named.hasStatistic, meaning.kind == .difference, meaning.range == nil { meaning = ValueMeaning() }
        return named.hasStatistic || hasSteps && request.step == nil ? meaning : meaning.reduced(by: rule)
    }

    private func meaning(of input: IndexFormula) -> ValueMeaning {
        if let own = meanings[input] { return own }
        if case .reflectance(let bands) = input {
            guard BandName.common.contains(bands[0]) else { return ValueMeaning() }
            // What most land has; snow and clouds are brighter.
            let high = BandName.visible.contains(bands[0]) ? 0.3 : 0.5
            return ValueMeaning(range: ValueRange(low: 0, high: high), colormap: .grey)
        }
        let known = BuiltInIndex.of(input)
        return ValueMeaning(
            range: ValueRange(low: -1, high: 1), colormap: known?.ownColormap ?? known?.basicColormap)
    }

    // MARK: Names

    private static func builtIn(_ written: String, _ words: BandWords) throws -> Named {
        let isQuoted = written.first == "\"" && written.last == "\""
        let isLabel =
            isQuoted
            || !BandWords.isName(written.lowercased())
                && written.allSatisfy { $0.isLetter || $0.isNumber || "_-.".contains($0) }
        let name = isLabel ? BandWords.identifier(written) : written.lowercased()
        func planes(_ names: [String]) throws -> [ParsedExpression] {
            try names.map { try ExpressionParser.parse($0, in: ExpressionScope(words: words)) }
        }
        if name == SpectralIndex.trueColour {
            let bands = ["red", "green", "blue"]
            return Named(
                name: name, title: "True colour", text: bands.joined(separator: ", "),
                planes: try planes(bands))
        }
        if BandName.common.contains(name) {
            return Named(
                name: name, title: "Reflectance, \(name)", text: name, planes: try planes([name]),
                basicColormap: .grey)
        }
        guard let known = BuiltInIndex.named(name) else {
            let isBand = words.known?.contains(name) ?? true
            if isBand, isLabel ? BandWords.isBand(name) : BandWords.isName(name) {
                let (text, file) = (
                    BandWords.written(name),
                    String(name.map { $0.isASCII ? $0 : "_" }.suffix(SpectralIndex.maximumNameLength))
                )
                return Named(
                    name: reservedNames.contains(file) ? file + "_band" : file, title: name, text: text,
                    planes: try planes([text]), basicColormap: .viridis)
            }
            let hint = ForeignWords.remedy(forName: name).map { "as a formula, \($0), or " } ?? ""
            let own = (words.known ?? []).subtracting(BandName.common).sorted().map(BandWords.written)
            throw RequestError(
                "unknown index \(RequestError.quoted(written)); \(hint)use "
                    + (SpectralIndex.builtInNames + [SpectralIndex.trueColour] + own).joined(separator: ", ")
                    + ", a band by its common name (\(BandName.common.joined(separator: ", "))), or define "
                    + "your own: `indices=NAME=EXPR`" + (words.known == nil ? "" : BandWords.pointer))
        }
        return Named(
            name: name, title: known.title, text: words.own.contains(name) ? name : known.formula,
            planes: try planes([name]),
            basicColormap: known.basicColormap, ownColormap: known.ownColormap)
    }

    private static func check(count: Int) throws {
        guard count <= SpectralIndex.maximumCount else {
            throw RequestError("a job can have at most \(SpectralIndex.maximumCount) indices, not \(count)")
        }
    }

    private static func check(name: String) throws {
        let isFileName = name.utf8.allSatisfy { byte in
            switch byte {
            case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "0")...UInt8(ascii: "9"): true
            case UInt8(ascii: "_"), UInt8(ascii: "-"): true
            default: false
            }
        }
        guard isFileName, (1...SpectralIndex.maximumNameLength).contains(name.utf8.count) else {
            throw RequestError(
                "expression name \(RequestError.quoted(name)) cannot be a file name; use 1 to "
                    + "\(SpectralIndex.maximumNameLength) of a-z, 0-9, _ and -")
        }
        guard !SpectralIndex.builtInNames.contains(name), !reservedNames.contains(name) else {
            throw RequestError("expression name \(name) is reserved; choose another, such as my-\(name)")
        }
    }
}

extension BuiltInIndex {
    private static let formulas = all.map { try? Expression.parse($0.formula) }

    /// The one with this formula.
    static func of(_ formula: IndexFormula) -> BuiltInIndex? {
        formulas.firstIndex(of: formula).map { all[$0] }
    }
}

extension SpectralIndex {
    /// The indices of a request, built-in ones first, in the order asked for; NDVI when it names none. With
    /// several rules there is one for each index and rule.
    ///
    /// A range given by the request is that of its expressions; where it has none, or counts scenes, of all.
    ///
    /// - Parameter ranges: of those that `unranged` names; −1 to 1 where this names none.
    /// - Throws: `RequestError` for an unknown or repeated name, a name unfit for a file, or a formula that
    ///   cannot be read.
    public static func resolve(
        _ request: MosaicRequest, ranges: [String: ValueRange] = [:]
    ) throws -> [SpectralIndex] {
        try RequestedOutputs(request).indices(ranges: ranges).map(\.index)
    }

    /// Those whose range of colours only the scenes can tell.
    ///
    /// - Throws: as `resolve`.
    public static func unranged(_ request: MosaicRequest) throws -> [SpectralIndex] {
        try RequestedOutputs(request).indices(ranges: [:]).filter(\.isOpen).map(\.index)
    }
}
