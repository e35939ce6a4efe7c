import Basics

// Applies the options with which a model's training data was made, so that prediction gets the same features.
extension MosaicRequest {
    /// The models that a formula calls without explicit arguments, with their signatures.
    private var implicitModels: [(name: String, signature: ModelSignature)] {
        formulaNames.models.sorted { $0.key < $1.key }.filter { name, _ in
            formulas.contains { Self.callsImplicitly(name, in: $0.formula) }
        }.map { ($0.key, $0.value) }
    }

    private static func callsImplicitly(_ model: String, in formula: String) -> Bool {
        formula.lowercased().matches(of: compiled(/(\w+) *\([ \d]*\)/)).contains { $0.1 == model }
    }

    /// Takes the options that the request leaves open from the training table. That would also change
    /// other outputs, so it happens only if every output comes from a model.
    mutating func adoptTrainingOptions() {
        // Plans of older releases adopt no options.
        guard !formulaNames.isLegacy, let (name, model) = implicitModels.first else { return }
        let recipe = model.recipe
        formulaNames.columnPeriods = formulaNames.columnPeriods ?? recipe?.each ?? each
        // A feature such as `ndvi_2024-05` names a period, unless a formula, band or layer has that name.
        let defined = Set(formulas.map(\.name)).union((recipe?.formulas ?? [:]).keys).union(
            formulaNames.storedBands
        )
        .union(
            (layers ?? [:]).keys)
        let period = model.names?.lazy.filter { !defined.contains($0) }.compactMap { [formulaNames] in
            ColumnPeriod.split($0, known: formulaNames.columnPeriods, months: nil)?.period
        }.first
        if period == nil { formulaNames.columnPeriods = nil }
        guard let outputs = try? RequestedOutputs(self).all,
            outputs.allSatisfy({ $0.planes[0].terms.hasStatistic && $0.planes[0].columnModels.contains(name) }
            )
        else { return }
        if select == .first || select.rules.count > 1 {
            select = recipe?.select.flatMap { $0.rules.count == 1 ? $0 : nil } ?? .first
        }
        step = step ?? recipe?.step
        fill = fill ?? recipe?.fill
        months = months ?? recipe?.months
        condition = condition ?? recipe?.condition
        // Each period supplies arguments to the model, so the job makes one result instead of one per period.
        guard let period, each == nil || each == period.rule else { return }
        each = nil
        step = step ?? (fill == nil ? nil : period.rule)
    }

    /// Compares the job's options with those of the training tables.
    ///
    /// - Returns: a warning for each model with an option that the user has set differently.
    /// - Throws: `RequestError` if the job lacks the steps or the filling of the training.
    func trainingDifferences(_ outputs: RequestedOutputs) throws -> [String] {
        let planes = outputs.all.flatMap(\.planes)
        return try Set(planes.flatMap(\.columnModels)).sorted().compactMap { name in
            guard let recipe = formulaNames.models[name]?.recipe else { return nil }
            let steps = recipe.step ?? (recipe.fill == nil ? nil : recipe.each)
            let usesSelect =
                recipe.select?.rules.count == 1 && (steps != nil || planes.contains(where: \.terms.hasOutput))
            let options: [(key: String, trained: String?, given: String?)] = [
                ("select", usesSelect ? recipe.select?.rawValue : select.rawValue, select.rawValue),
                ("step", steps?.rawValue, timeRules.steps?.rawValue),
                ("fill", recipe.fill.map { "\($0)" }, fill.map { "\($0)" }),
                ("months", recipe.months?.description, months?.description),
                ("where", recipe.condition.map { "'\($0)'" }, condition.map { "'\($0)'" }),
            ]
            let differing = options.filter { $0.trained != $0.given }
            guard !differing.isEmpty else { return nil }
            let text =
                "model \(name) was trained on values that were computed differently; "
                + differing.map { key, trained, _ in
                    trained.map { "use `\(key)=\($0)`" } ?? "leave out `\(key)`"
                }.joined(separator: ", ")
            guard !differing.contains(where: { ["step", "fill"].contains($0.key) && $0.given == nil }) else {
                throw RequestError(text)
            }
            return text
        }
    }

    /// Returns the model features that the job computes itself, unless the scenes have bands of these names.
    public func derivedFeatures() throws -> Set<String> {
        formulaNames.models.isEmpty
            ? [] : try Set(RequestedOutputs(self).all.flatMap(\.planes).flatMap(\.derivedFeatures))
    }
}
