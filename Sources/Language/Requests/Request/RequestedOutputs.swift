import Basics

/// Parses the indices and expressions of a request, and resolves them to outputs with formulas and colours.
package struct RequestedOutputs {
    /// A parsed index or expression, before a compositing method is applied.
    struct ParsedOutput {
        let name: String
        let title: String
        let text: String
        /// One expression per channel: three for RGB, otherwise one.
        let planes: [ParsedExpression]
        /// Whether it comes from the request's `expressions`.
        var isExpression = false
        var isCustomIndex = false
        /// The fallback colour map, which the index-specific one below overrides.
        var basicColormap = Colormap.rdylgn
        var specificColormap: Colormap?
        var channels: [String]?

        var hasStatistic: Bool { planes.contains { $0.terms.hasStatistic } }
        var hasOnlyPlainBands: Bool {
            planes.allSatisfy { $0.terms.count == 1 && $0.terms.inputs.first?.isReflectance == true }
        }
        var inputs: [IndexFormula] { planes.flatMap(\.terms.inputs) }
        /// The source text, followed by the definitions that it refers to.
        var fullText: String { ([text] + planes.flatMap(\.definitions)).joined(separator: "; ") }
    }

    /// Every job uses these file names, so expressions cannot.
    static let reservedNames = ["mosaic", "provenance"]

    let request: MosaicRequest
    /// Indices first, in the order asked for; NDVI when the request names none.
    private(set) var all: [ParsedOutput] = []
    /// The kind and range of values inferred for each custom index.
    private(set) var meanings: [IndexFormula: ValueMeaning] = [:]
    /// The parser's scope, with all of the request's definitions.
    private(set) var scope: ExpressionScope
    /// Treats all outputs as formulas over time, as plans of 0.4.0 do if any output has a statistic.
    package var areAllOverTime = false
    /// The bands that the outputs use. If they use none, it is `red`, which most scenes have.
    private var spectrum: [String] = []
    /// The bands that the outputs use directly, outside an index.
    private var reflectances: [String] = []

    /// - Throws: `RequestError` for an unknown name, a name unfit for a file, a formula that cannot be read.
    package init(_ request: MosaicRequest) throws {
        self.request = request
        scope = ExpressionScope(
            layers: request.layers?.keys.sorted() ?? [], models: request.models?.keys.sorted() ?? [],
            formulaNames: request.formulaNames, months: request.months,
            allDates: request.each == nil
                ? nil : (request.datetime ?? request.search?.datetime)?.text ?? "1900/2100")
        let total = request.indices.count + request.expressions.count + (request.rgb == nil ? 0 : 1)
        try Self.check(count: total)
        for written in total == 0 && letColumnCount == 0 ? ["ndvi"] : request.indices {
            all.append(
                try NamedExpression(written).map { try define($0) }
                    ?? Self.builtIn(written, request.formulaNames))
        }
        var pendingLets = request.lets ?? []
        try checkLets()
        for (index, expression) in request.expressions.enumerated() {
            try define(&pendingLets, before: request.expressions[index...])
            try Self.check(name: expression.name)
            try define(expression, isWritten: true)
        }
        try define(&pendingLets, before: [])
        if let texts = request.rgb, texts.count == 3 {
            let areNames = texts.allSatisfy(FormulaNames.isName) && Set(texts).count == 3
            all.append(
                ParsedOutput(
                    name: "rgb", title: "RGB of \(texts.joined(separator: ", "))",
                    text: texts.joined(separator: ", "),
                    planes: try texts.map { try ExpressionParser.parse($0, in: scope) },
                    channels: areNames ? texts : ["r", "g", "b"]))
        }
        // If the table has no column, this throws the reason why the last formula cannot be one.
        if all.isEmpty, let last = request.lets?.last { try define(last, isWritten: true) }
        let inputs = all.flatMap(\.inputs)
        spectrum = inputs.isEmpty ? ["red"] : Set(inputs.flatMap(\.bands)).sorted()
        reflectances = Set(inputs.filter(\.isReflectance).flatMap(\.bands)).sorted()
    }

    private var letColumnCount: Int { request.pixels == true ? request.lets?.count ?? 0 : 0 }

    private func checkLets() throws {
        guard let lets = request.lets else { return }
        guard lets.count <= OutputLayer.maxLets else {
            throw RequestError(
                "`lets` can define at most \(OutputLayer.maxLets) variables, not \(lets.count)")
        }
        var taken = Set(OutputLayer.builtInNames + request.outputNames + scope.layers)
        for name in lets.map(\.name) {
            guard FormulaNames.isName(name) else {
                throw RequestError(
                    "`lets` name \(RequestError.quoted(name)) cannot be used in an expression; use up to "
                        + "40 characters from a-z, 0-9 and _, with a letter first"
                )
            }
            guard taken.insert(name).inserted, BandName.meanings(of: name).isEmpty else {
                throw RequestError("`lets` name \(name) is taken; choose another, such as my_\(name)")
            }
        }
    }

    /// Defines the waiting `lets` formulas that do not depend on any of the `later` expressions.
    private mutating func define(
        _ pendingLets: inout [NamedExpression], before later: ArraySlice<NamedExpression>
    ) throws {
        guard !pendingLets.isEmpty else { return }
        var undefinedNames = Set(later.map(\.name).filter { BandName.meanings(of: $0).isEmpty }).subtracting(
            scope.models
        ).subtracting(ExpressionParser.functionNames)
        pendingLets = try pendingLets.filter { definition in
            guard undefinedNames.isDisjoint(with: FormulaNames.all(in: definition.formula)) else {
                return undefinedNames.insert(definition.name).inserted
            }
            // A constant or a time series can be used by other formulas, but gets no table column.
            try define(
                definition,
                isWritten: letColumnCount > 0
                    && (try? ExpressionParser.parse(definition.formula, in: scope)) != nil
            )
            return false
        }
    }

    private mutating func define(_ expression: NamedExpression, isWritten: Bool) throws {
        let name = expression.name
        let parsed = try ExpressionParser.parse(expression.formula, in: scope, isOutput: isWritten)
        scope.expressions[name] = (expression.formula, parsed)
        guard isWritten else { return }
        all.append(
            ParsedOutput(
                name: name, title: name, text: expression.formula, planes: [parsed], isExpression: true))
    }

    /// Defines a custom index, which later formulas treat as one input, like a built-in index.
    private mutating func define(_ index: NamedExpression) throws -> ParsedOutput {
        let name = index.name
        guard FormulaNames.isName(name) else {
            throw RequestError(
                "index name \(RequestError.quoted(name)) cannot be used in an expression; use up to 40 "
                    + "characters from a-z, 0-9 and _, with a letter first"
            )
        }
        let taken =
            OutputLayer.builtInNames + [OutputLayer.trueColour] + Self.reservedNames + scope.layers
        guard !taken.contains(name), BandName.meanings(of: name).isEmpty else {
            throw RequestError("index name \(name) is taken; choose another, such as my_\(name)")
        }
        var parsed = try ExpressionParser.parse(index.formula, in: scope)
        guard parsed.terms.areaStatistics.isEmpty else {
            throw RequestError(
                "index \(name) cannot have an area statistic; define it with `expressions` instead")
        }
        guard !parsed.terms.hasStatistic, !parsed.terms.inputs.isEmpty else {
            throw RequestError(
                "index \(name) must be computed from the bands of a single scene; use `expressions` for "
                    + "statistics over time and for formulas without bands")
        }
        let formula = parsed.terms.sceneFormula(presence: nil)
        if case .program = formula, BuiltInIndex.of(formula) == nil {
            let inferred = ValueMeaning(of: parsed.terms, models: request.formulaNames.models) {
                $0.isReflectance ? ValueMeaning() : meaning(of: $0)
            }
            meanings[formula] =
                inferred.kind == .difference && inferred.range == nil ? ValueMeaning() : inferred
        }
        parsed.terms = [.input(formula)]
        scope.indices[name] = (index.formula, parsed)
        return ParsedOutput(
            name: name, title: name, text: index.formula, planes: [parsed], isCustomIndex: true)
    }

    /// The identifiers that scenes may store as bands.
    var bandIdentifiers: Set<String> {
        Set((all.flatMap(\.planes) + scope.expressions.values.map(\.parsed)).flatMap(\.bandIdentifiers))
    }

    /// Returns whether an output is a formula over time rather than a composite.
    func isOverTime(_ named: ParsedOutput) -> Bool {
        request.step != nil || request.fill != nil || request.select.composite == nil || named.hasStatistic
            || areAllOverTime || named.channels != nil && !named.hasOnlyPlainBands
    }

    /// Returns the index that the compositing method names, as in `max:ndvi`, or nil if it names none.
    ///
    /// - Throws: `RequestError` when there is no such index.
    func guide() throws -> (formula: IndexFormula, named: ParsedOutput)? {
        guard let name = request.select.guide else { return nil }
        do {
            let named =
                try all.first { ($0.isExpression || $0.isCustomIndex) && $0.name == name }
                ?? (scope.expressions[name] ?? scope.trainedFormula(name)).flatMap { definition in
                    try ParsedOutput(
                        name: name, title: name, text: definition.text,
                        planes: [ExpressionParser.parse(name, in: scope)], isExpression: true)
                }
                ?? Self.builtIn(name, request.formulaNames)
            guard named.planes.count == 1, !named.hasStatistic else {
                throw RequestError("\(name) cannot be used to rank scenes; use an index or a band")
            }
            return (sceneFormula(named), named)
        } catch let error as RequestError {
            throw RequestError("`select=\(request.select.rawValue)`: \(error)")
        }
    }

    /// - Parameter ranges: fallback colour ranges by name, for outputs without a requested or inferred one.
    /// - Returns: each output, and whether it needs such a fallback.
    package func layers(ranges: [String: ValueRange]) throws -> [(layer: OutputLayer, needsRange: Bool)] {
        let rules = request.select.rules
        if let statistic = all.flatMap(\.planes).flatMap(\.terms.areaStatistics).first {
            try check(statistic)
            try checkAreaStatisticsAreUnambiguous()
        }
        if rules.count > 1,
            let other = all.first(where: { $0.hasStatistic && !$0.planes[0].hasUnresolvedArguments })
        {
            throw RequestError(
                "`select=\(request.select.rawValue)` lists several compositing methods, but expression "
                    + "\(other.name) has its own statistic; write each method as an expression, such as "
                    + "p90(ndvi)"
            )
        }
        try Self.check(count: all.count * rules.count - letColumnCount)
        let found = try all.flatMap { named in try rules.map { try layer(named, by: $0, ranges) } }
        var seen: Set<String> = []
        for (layer, _) in found where !seen.insert(layer.name).inserted {
            throw RequestError("index \(layer.name) is given twice; remove one")
        }
        return found
    }

    /// An area statistic is identified by its text, which the features of a model may give another meaning.
    private func checkAreaStatisticsAreUnambiguous() throws {
        var operands: [String: [ExpressionTerm]] = [:]
        for term in all.flatMap(\.planes).flatMap(\.terms.withInnerTerms) {
            if case .output(let terms, let column) = term, column.period != nil,
                let statistic = terms.areaStatistics.first
            {
                throw RequestError(
                    "a model's feature for one period cannot use \(RequestError.quoted(statistic.text)); "
                        + "write that series in a job of its own, then take the samples from its result and "
                        + "apply the model to it")
            }
            guard case .area(let statistic, let terms, _) = term else { continue }
            guard operands.updateValue(terms, forKey: statistic.operandText) ?? terms == terms else {
                throw RequestError(
                    "a name in \(RequestError.quoted(statistic.text)) has two definitions in this request "
                        + "and its models; rename one, or use separate jobs")
            }
        }
    }

    private func check(_ statistic: AreaStatistic) throws {
        let text = RequestError.quoted(statistic.text)
        guard request.select.rules.count == 1 else {
            throw RequestError(
                "\(text) needs one compositing method, but `select=\(request.select.rawValue)` lists "
                    + "several; "
                    + "run one job for each")
        }
        guard request.fields == nil || request.area != nil || request.clip ?? request.like != nil else {
            throw RequestError(
                "\(text) is taken over the whole area, not over the fields; give that area with `bbox`, "
                    + "`clip` or `like`")
        }
    }

    /// Returns the name of an output, which ends with its compositing method if the job has several.
    func name(of named: ParsedOutput, by rule: SelectionRule) -> String {
        request.select.rules.count == 1 ? named.name : "\(named.name)_\(rule.rawValue)"
    }

    private func layer(
        _ named: ParsedOutput, by rule: SelectionRule, _ ranges: [String: ValueRange]
    ) throws -> (layer: OutputLayer, needsRange: Bool) {
        guard named.planes.count == 1 || rule.makesTrueColour || named.channels != nil else {
            throw RequestError(
                "`select=\(rule.rawValue)` composites each band separately, so it cannot make true colour; "
                    + "use first, median or medoid, or leave out \(OutputLayer.trueColour)"
            )
        }
        let hasOneMethod = request.select.rules.count == 1
        let name = name(of: named, by: rule)
        let meaning = meaning(of: named, by: rule)
        // The requested range applies to expressions, or to all outputs if there are none or scenes are
        // counted.
        let takesRequestedRange =
            named.isExpression || request.expressions.isEmpty || request.select == .count
        let given =
            named.planes.count == 1 && takesRequestedRange || named.channels != nil ? request.range : nil
        let isSceneCount = request.select == .count && !isOverTime(named)
        let inferredColormap =
            isSceneCount ? nil : meaning.kind?.colormap ?? (named.isExpression ? meaning.colormap : nil)
        var layer = OutputLayer(
            name: name, title: hasOneMethod ? named.title : "\(named.title), \(rule.title)",
            formula: isOverTime(named) ? .overTime(try formula(named, by: rule)) : sceneFormula(named),
            formulaText: named.fullText,
            range: given ?? meaning.range ?? ranges[name] ?? ValueRange(low: -1, high: 1),
            basicColormap: named.planes.count > 1 ? .grey : request.colormap ?? named.basicColormap,
            ownColormap: request.colormap == nil ? inferredColormap ?? named.specificColormap : nil,
            canMaskSnow: !named.planes.contains(where: \.showsSnow), kind: meaning.kind,
            isOwnIndex: named.isCustomIndex ? true : nil)
        layer.classes = meaning.classes
        layer.channels = named.channels
        if named.channels != nil, given != nil || meaning.colormap != .grey { layer.isStretched = true }
        return (layer, given == nil && meaning.range == nil)
    }

    /// The bands that define where an expression without bands, such as `doy`, has data. A medoid compares
    /// these bands, so that it selects the same scene as for the other outputs.
    private var presence: [String] {
        guard request.select == .medoid, !request.formulaNames.isLegacy, let bands = medoidBands.first else {
            return [spectrum[0]]
        }
        return bands
    }

    /// The band groups for which a medoid selects a scene. The group of the plain band outputs comes first.
    var medoidBands: [[String]] {
        let composites = all.filter { !isOverTime($0) }
        let shared = composites.filter { $0.hasOnlyPlainBands && !$0.isExpression }.flatMap(\.inputs)
        let others = composites.filter { !$0.hasOnlyPlainBands || $0.isExpression }.map(\.inputs)
        return ([shared] + others).filter { !$0.isEmpty }.map { Set($0.flatMap(\.bands)).sorted() }
    }

    private func sceneFormula(_ named: ParsedOutput) -> IndexFormula {
        guard !named.isExpression else { return named.planes[0].terms.sceneFormula(presence: presence) }
        return named.planes.count > 1 ? .reflectance(named.inputs.flatMap(\.bands)) : named.inputs[0]
    }

    private func formula(_ named: ParsedOutput, by rule: SelectionRule) throws -> TimeFormula {
        // The plan has already sorted the scenes for a single compositing method.
        let isPlanned = rule == request.select && rule.pick == .first
        var compiler = TimeCompiler(
            request.timeRules, rule: isPlanned ? .first : rule, guide: try guide()?.formula,
            spectrum: spectrum,
            reflectances: reflectances, canMaskSnow: !named.planes.contains(where: \.showsSnow))
        return try compiler.formula(of: named.planes.map(\.terms))
    }

    // MARK: Names

    private static func builtIn(_ written: String, _ formulaNames: FormulaNames) throws -> ParsedOutput {
        let isQuoted = written.first == "\"" && written.last == "\""
        let isLabel =
            isQuoted
            || !FormulaNames.isName(written.lowercased())
                && written.allSatisfy { $0.isLetter || $0.isNumber || "_-.".contains($0) }
        let name = isLabel ? FormulaNames.identifier(written) : written.lowercased()
        func planes(_ names: [String]) throws -> [ParsedExpression] {
            try names.map { try ExpressionParser.parse($0, in: ExpressionScope(formulaNames: formulaNames)) }
        }
        if name == OutputLayer.trueColour {
            let bands = ["red", "green", "blue"]
            return ParsedOutput(
                name: name, title: "True colour", text: bands.joined(separator: ", "),
                planes: try planes(bands))
        }
        if BandName.common.contains(name) {
            return ParsedOutput(
                name: name, title: "Reflectance, \(name)", text: name, planes: try planes([name]),
                basicColormap: .grey)
        }
        guard let known = BuiltInIndex.named(name) else {
            let isBand = formulaNames.sceneBands?.contains(name) ?? true
            if isBand, isLabel ? FormulaNames.isBand(name) : FormulaNames.isName(name) {
                let text = FormulaNames.quotedIfNeeded(name)
                let file = String(name.map { $0.isASCII ? $0 : "_" }.suffix(OutputLayer.maximumNameLength))
                return ParsedOutput(
                    name: reservedNames.contains(file) ? file + "_band" : file, title: name, text: text,
                    planes: try planes([text]), basicColormap: .viridis)
            }
            let storedBands = (formulaNames.sceneBands ?? []).subtracting(BandName.common).sorted().map(
                FormulaNames.quotedIfNeeded)
            let names = OutputLayer.builtInNames + [OutputLayer.trueColour] + storedBands
            let hint =
                name == "rgb"
                ? "for a colour image, set `indices=truecolor` or `rgb=nir,red,green`, or use"
                : SyntaxHints.remedy(forName: name).map { "as a formula, \($0), or use" }
                    ?? NameSuggestions.use(insteadOf: name, among: names + BandName.common)
            throw RequestError(
                "unknown index \(RequestError.quoted(written)); \(hint) " + names.joined(separator: ", ")
                    + ", a band by its common name (\(BandName.common.joined(separator: ", "))), or define "
                    + "your own: `indices=NAME=EXPR`"
                    + (formulaNames.sceneBands == nil ? "" : FormulaNames.inspectHint))
        }
        return ParsedOutput(
            name: name, title: known.title,
            text: formulaNames.storedBands.contains(name) ? name : known.formula,
            planes: try planes([name]),
            basicColormap: known.basicColormap, specificColormap: known.specificColormap)
    }

    private static func check(count: Int) throws {
        guard count <= OutputLayer.maximumCount else {
            throw RequestError("a job can have at most \(OutputLayer.maximumCount) indices, not \(count)")
        }
    }

    private static func check(name: String) throws {
        guard OutputLayer.isFileName(name) else {
            throw RequestError(
                "expression name \(RequestError.quoted(name)) cannot be a file name; use 1 to "
                    + "\(OutputLayer.maximumNameLength) characters from a-z, 0-9, _ and -")
        }
        guard !OutputLayer.builtInNames.contains(name), !reservedNames.contains(name) else {
            throw RequestError("expression name \(name) is reserved; choose another, such as my-\(name)")
        }
    }
}

extension OutputLayer {
    /// The indices of a request, built-in ones first, in the order asked for; NDVI when it names none. With
    /// several rules there is one for each index and rule.
    ///
    /// The request's range applies to its expressions, or to all outputs if it has none or counts scenes.
    ///
    /// - Parameter ranges: the colour ranges of the `unranged` outputs, which default to −1 to 1.
    /// - Throws: `RequestError` for an unknown or repeated name, a name unfit for a file, or a formula that
    ///   cannot be read.
    public static func resolve(
        _ request: MosaicRequest, ranges: [String: ValueRange] = [:]
    ) throws -> [OutputLayer] {
        try RequestedOutputs(request).layers(ranges: ranges).map(\.layer)
    }

    /// Returns the outputs whose colour range must be estimated from the scenes.
    ///
    /// - Throws: as `resolve`.
    public static func unranged(_ request: MosaicRequest) throws -> [OutputLayer] {
        try RequestedOutputs(request).layers(ranges: [:]).filter(\.needsRange).map(\.layer)
    }
}
