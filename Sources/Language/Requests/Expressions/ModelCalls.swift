import Basics

// Parses calls of trained models in a formula, such as `crop(red, nir)` (Models.md).

extension ExpressionParser {
    /// One side of a comparison, as its terms and its characters.
    typealias ComparedOperand = (terms: Range<Int>, characters: Range<Int>)

    /// Replaces a model's own class code with the number that it has in rasters. They differ if float32
    /// cannot hold all codes.
    mutating func resolveClassCode(_ code: ComparedOperand, of other: ComparedOperand) {
        let source = parsed.terms[other.terms].last {
            guard case .statistic(let rule, _) = $0 else { return true }
            return rule.statistic.unit != .input
        }
        guard code.terms.count == 1,
            case .operation(.constant(let number)) = parsed.terms[code.terms.lowerBound],
            case .operation(.model(let name, _, 0)) = source,
            let classes = scope.formulaNames?.models[name]?.classes
        else { return }
        let text = String(
            scanner.text.prefix(code.characters.upperBound).dropFirst(code.characters.lowerBound)
        )
        .filter { !" ()".contains($0) }
        let (named, numbered) = (
            classes.first { $0.name == text }, classes.first { Float($0.value) == number }
        )
        if let named, numbered == nil {
            parsed.terms[code.terms.lowerBound] = .operation(.constant(Float(named.value)))
        } else if numbered == nil || named != nil && named != numbered {
            parsed.warnings.insert(
                "\(text) is \(numbered == nil ? "no" : "the number of another") class of model \(name); "
                    + "compare with the number of a class: "
                    + ModelSignature.abbreviatedList(classes.map(\.title)))
        }
    }

    /// Reads the arguments of a model, after `(`.
    mutating func model(_ name: String, at start: Int) throws {
        let signature = scope.formulaNames?.models[name]
        var written: [String] = []
        while !scanner.take(")") {
            if !written.isEmpty, !scanner.take(",") { throw scanner.unexpected(", or )") }
            let position = scanner.position
            try nested { try $0.expression() }
            written.append(scanner.text(from: position).lowercased().filter { $0 != " " })
        }
        // The last argument of a regression model with several results is the number of the wanted one.
        var result = 0
        let selectsResult = signature.map {
            $0.classes == nil && ($0.results > 1 || written.count > $0.arguments && written.last == "1")
        }
        if selectsResult ?? (written.count == 1 && Int(written[0]) != nil) {
            let count = signature?.results ?? .max
            guard let number = written.popLast().flatMap({ Int($0) }), (1...count).contains(number) else {
                throw scanner.failure(
                    "model \(name) has several results; choose one by ending the arguments with a number"
                        + (signature == nil ? "" : " from 1 to \(count)") + ", such as \(name)(…, 1)",
                    at: start)
            }
            takeOperand(from: parsed.terms.count - 1)
            result = number - 1
        }
        if written.isEmpty { written = try listedArguments(of: name, at: start) }
        if let signature, signature.arguments != written.count {
            throw scanner.failure(
                "model \(name) takes \(signature.arguments) argument\(signature.arguments == 1 ? "" : "s")"
                    + (signature.names.map { " (\(ModelSignature.abbreviatedList($0)))" } ?? "")
                    + ", not \(written.count)", at: start)
        }
        if let names = signature?.names, names != written, Set(names) == Set(written) {
            parsed.warnings.insert(
                "model \(name) was trained on \(ModelSignature.abbreviatedList(names)), but is called with "
                    + "these inputs in a different order; write \(name)() without arguments to use the "
                    + "training order"
            )
        }
        try emit(.operation(.model(name, arguments: written.count, result: result)), at: start)
    }

    /// Expands the implicit arguments of a call such as `crop()`. Outside a statistic, each is computed like
    /// the column of that name in `pixels.csv`.
    private mutating func listedArguments(of model: String, at start: Int) throws -> [String] {
        guard let signature = scope.formulaNames?.models[model] else {
            // The model's file has not been read yet, so its arguments may be any bands and dates.
            parsed.hasUnresolvedArguments = true
            try emit(statisticDepth > 0 ? .band("red") : .output([.band("red")]), at: start)
            return [""]
        }
        guard let names = signature.names else {
            throw scanner.failure(
                "the file of model \(model) does not name its \(signature.arguments) arguments; list them "
                    + "in the call, or save the model with save_model() from the Python module", at: start)
        }
        var scope = scope
        scope.model = model
        for name in names {
            guard case (let text, var feature)? = try scope.feature(name) else {
                throw scanner.failure(
                    "model \(model) takes \(RequestError.quoted(name)) as an input, but that name is "
                        + "undefined; give its training formula with `lets=NAME=FORMULA`, or store the "
                        + "formulas in the model from Python: save_model(…, samples=TABLE)",
                    at: start)
            }
            // A formula from `lets` may be invalid as an output, so check it.
            if statisticDepth == 0, scope.expressions[name] != nil { _ = try Self.parse(text, in: scope) }
            if statisticDepth == 0,
                scope.formulaNames?.storedBands.contains(name) != true || BuiltInIndex.named(name) != nil
            {
                parsed.columnModels.insert(model)
            }
            if statisticDepth == 0, !feature.terms.hasStatistic { feature.terms = [.output(feature.terms)] }
            try emit(feature, defined: "\(name) = \(text)", at: start)
        }
        return names
    }

    /// Reads `crop(…), CLASS)`, after `probability(`.
    mutating func probability(at start: Int) throws {
        try nested { try $0.expression() }
        guard case .operation(.model(let name, let count, 0)) = parsed.terms.last, scanner.take(",") else {
            throw scanner.failure(
                "probability takes a model and one of its classes, such as probability(crop(), 3)", at: start)
        }
        let position = scanner.position
        let text = try scanner.quotedName()
        let number = text == nil ? scanner.integer() : nil
        guard text != nil || number != nil else {
            throw scanner.unexpected("a class: its number, or its name in quotes")
        }
        try scanner.expect(")")
        guard let signature = scope.formulaNames?.models[name] else { return }
        guard let classes = signature.classes, signature.results > 1 else {
            throw scanner.failure("model \(name) gives no probabilities; use \(name)(…) itself", at: start)
        }
        guard
            let found = classes.firstIndex(where: { $0.value == number || $0.name ?? "\($0.value)" == text })
        else {
            throw scanner.failure(
                "model \(name) has no such class; its classes are "
                    + "\(ModelSignature.abbreviatedList(classes.map(\.title)))",
                at: position)
        }
        parsed.terms[parsed.terms.count - 1] = .operation(.model(name, arguments: count, result: found + 1))
    }
}
