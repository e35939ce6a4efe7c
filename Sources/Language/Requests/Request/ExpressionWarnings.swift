public import Basics

/// Detects formulas that are valid but may not mean what the user intended.
extension MosaicRequest {
    /// Warns of shadowed names, mixed dates, mismatched models and conditions without a comparison.
    ///
    /// - Throws: `RequestError` for a formula that cannot be read.
    public func expressionWarnings(for scenes: [Scene] = []) throws -> [JobWarning] {
        let outputs = try RequestedOutputs(self)
        let expressionOutputs = outputs.all.filter(\.isExpression)
        var parsedFormulas = expressionOutputs.map { (name: "expression \($0.name)", parsed: $0.planes[0]) }
        if let condition {
            parsedFormulas.append(("`where`", try ExpressionParser.parse(condition, in: outputs.scope)))
        }
        let shadows = Set(parsedFormulas.flatMap(\.parsed.shadowed)).sorted().map { name in
            let subject = parsedFormulas.first { $0.parsed.shadowed.contains(name) }?.name ?? ""
            return "in \(subject), \(name) means the band, not the expression of that name; to use the "
                + "expression, rename it, for example to my_\(name)"
        }
        var messages =
            try Set(parsedFormulas.flatMap(\.parsed.warnings)).sorted() + trainingDifferences(outputs)
        messages += expressionOutputs.compactMap(shortWindow)
        if select == .medoid, Set(outputs.medoidBands).count > 1,
            let perSceneOutput = expressionOutputs.first(where: { $0.inputs.isEmpty && !$0.hasStatistic })
        {
            messages.append(
                "\(perSceneOutput.name) is taken from the medoid scene of the bands "
                    + "\(outputs.medoidBands[0].joined(separator: ", ")); outputs that use other bands "
                    + "may come from other scenes, which `provenance` records")
        }
        if let condition, let parsed = parsedFormulas.last?.parsed, parsed.terms.count == 1,
            parsed.definitions.isEmpty, layers?[condition] == nil
        {
            messages.append(
                "`where=\(condition)` has no comparison, so it masks only the value 0; put the whole "
                    + "condition in quotes: `where='\(condition) > 0.5'`")
        }
        return (shadows + messages + [mixedDates(in: expressionOutputs, scenes)].compactMap(\.self)).map {
            JobWarning(.time, $0)
        }
    }

    /// Warns of `moving` where its short first windows matter: in each season, and in runs of a condition.
    private func shortWindow(in output: RequestedOutputs.ParsedOutput) -> String? {
        let terms = output.planes[0].terms
        let conditions: [IndexOperation] = [
            .less, .lessOrEqual, .greater, .greaterOrEqual, .equal, .and, .or,
        ]
        let restarts = timeRules.confinesWindows(each: each)
        for case (let operand, .along(let window)) in zip(terms, terms.dropFirst()) where window.length > 1 {
            guard restarts || conditions.map(ExpressionTerm.operation).contains(operand),
                !terms.contains(.along(SeriesWindow(lag: window.length - 1, length: 1)))
            else { continue }
            return "in expression \(output.name), the first windows of moving() have fewer than "
                + "\(window.length) dates\(restarts ? ", also where `months` starts a period anew" : ""); "
                + "to use only full windows, end the argument of the statistic with: "
                + "where lag(doy, \(window.length - 1)) > 0"
        }
        return nil
    }

    private func mixedDates(in expressions: [RequestedOutputs.ParsedOutput], _ scenes: [Scene]) -> String? {
        // Bands that no scene has together, such as radar and NDVI, can only be combined across dates.
        let mixed = expressions.filter { output in
            var bands: [String] = []
            for case .input(let formula) in output.planes[0].terms { bands += formula.bands }
            return output.planes[0].terms.joinsSeries
                && (scenes.isEmpty || scenes.contains { bands.allSatisfy($0.bands.keys.contains) })
        }
        let isOneDate =
            select.guide != nil || [.first, .bySpectrum].contains(select.pick)
            || [.earliest, .latest, .geomedian].contains(select.statistic) || timeRules.steps == .date
        guard let first = mixed.first, timeRules.steps != nil, fill != nil || !isOneDate else { return nil }
        let cause = isOneDate ? "`fill` fills" : "`select=\(select)` reduces"
        let others =
            mixed.count > 1 ? " (likewise \(mixed.dropFirst().map(\.name).joined(separator: ", ")))" : ""
        let isCopyable =
            !first.hasStatistic && first.planes[0].definitions.isEmpty && FormulaNames.isName(first.name)
        let definition = isCopyable ? "\(first.name) = \(first.text)" : "NAME = FORMULA"
        return
            "expression \(first.name)\(others) combines values of different dates, because \(cause) "
            + "each band and index separately before the expression is computed; to compute the formula "
            + "for each scene, define it as an index: `indices='\(definition)'`"
    }
}
