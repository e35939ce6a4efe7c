import Basics

// Resolves the name of a trained model's input feature to the formula that computes it (Models.md).

extension ExpressionScope {
    typealias Definition = (text: String, parsed: ParsedExpression)

    private static let maxExpansionDepth = 12

    /// Returns the formula for a column of the training table `pixels.csv`, or nil for an unknown name.
    func feature(_ name: String) throws -> Definition? {
        if let known = expressions[name] { return known }
        if formulaNames?.storedBands.contains(name.lowercased()) == true || layers.contains(name)
            || indices[name] != nil
        {
            return plainFeature(name)
        }
        guard var derived = try trainedFormula(name) ?? featureWithPeriod(name) ?? featureWithMethod(name)
        else {
            return plainFeature(name)
        }
        // Planning looks for a band of this name, which takes precedence.
        if FormulaNames.isName(name.lowercased()) {
            derived.parsed.bandIdentifiers.insert(name.lowercased())
            derived.parsed.derivedFeatures.insert(name.lowercased())
        }
        return derived
    }

    /// Returns a formula that the file of a model defines.
    func trainedFormula(_ name: String) throws -> Definition? {
        guard let models = formulaNames?.models, !models.isEmpty, !expanding.contains(name),
            expanding.count < Self.maxExpansionDepth
        else { return nil }
        let recipes = (model.map { [$0] } ?? models.keys.sorted()).compactMap { models[$0]?.recipe }
        for recipe in recipes {
            guard let text = recipe.indices?[name] ?? recipe.formulas?[name] else { continue }
            var inner = self
            inner.expanding.append(name)
            let isIndex = recipe.indices?[name] != nil
            var parsed = try ExpressionParser.parse(
                text, in: inner, isOutput: isIndex || model != nil && expanding.isEmpty)
            guard isIndex, !parsed.terms.hasStatistic, !parsed.terms.inputs.isEmpty else {
                return (text, parsed)
            }
            parsed.terms = [.input(parsed.terms.sceneFormula(presence: nil))]
            return ("index " + text, parsed)
        }
        return nil
    }

    private func plainFeature(_ name: String) -> Definition? {
        guard FormulaNames.isName(name.lowercased()) else { return nil }
        return (try? ExpressionParser.parse(name, in: self)).map { (name, $0) }
    }

    /// Reads a name such as `ndvi_2024-05`.
    private func featureWithPeriod(_ name: String) throws -> Definition? {
        guard formulaNames?.isLegacy == false,
            let (output, period) = ColumnPeriod.split(
                name, known: formulaNames?.columnPeriods, months: months),
            case (let text, var parsed)? = try feature(output)
        else { return nil }
        if expressions[output] != nil { _ = try ExpressionParser.parse(text, in: self) }
        parsed.terms = [.output(parsed.terms, TrainingColumn(period: period))]
        return ("\(text) in \(period.name) of each \(period.rule.rawValue)", parsed)
    }

    /// Parses a name such as `ndvi_p90`, which an output gets if `select` lists several methods.
    private func featureWithMethod(_ name: String) throws -> Definition? {
        guard let end = name.lastIndex(of: "_"),
            let statistic = Statistic.named(String(name[end...].dropFirst())), statistic.arguments == 1
        else { return nil }
        let output = String(name[..<end])
        if statistic.isFunction,
            BuiltInIndex.named(output) != nil || BandName.common.contains(output) || indices[output] != nil
        {
            let text = "\(statistic.name)(\(output))"
            return (text, try ExpressionParser.parse(text, in: self))
        }
        guard formulaNames?.isLegacy == false,
            case (let text, var parsed)? = try expressions[output] ?? trainedFormula(output)
                ?? plainFeature(output),
            !parsed.terms.hasStatistic
        else { return nil }
        if expressions[output] != nil { _ = try ExpressionParser.parse(text, in: self) }
        parsed.terms = [.output(parsed.terms, TrainingColumn(rule: SelectionRule(statistic)))]
        return ("\(statistic.name) of \(text)", parsed)
    }
}
