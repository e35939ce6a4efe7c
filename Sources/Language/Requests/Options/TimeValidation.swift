import Basics

/// Validates a request's time options, models and static raster layers.
extension MosaicRequest {
    /// The maximum number of layers per job.
    public static let maxLayers = 16
    /// The maximum number of models per job.
    public static let maxModels = 16
    /// The maximum total size of the models embedded in a request.
    public static let maxInlineModelBytes = 32 << 20

    /// Returns the time options to store in a plan, or nil if it has no month filter or formula over time.
    public func timeRules(for outputs: [OutputLayer]) -> TimeRules? {
        months != nil || outputs.contains(where: \.isOverTime) ? timeRules : nil
    }

    /// - Throws: `RequestError` for options about time that do not go together.
    func checkTime() throws {
        if let step, step.poolsYears {
            throw RequestError(
                "`step=\(step.rawValue)` groups dates of different years, so it cannot be used for temporal "
                    + "resampling; use `step=\(step.inOneYear.rawValue)`"
            )
        }
        if let rule = select.rules.first(where: { $0.statistic.arguments > 1 }) {
            throw RequestError(
                "`select=\(rule)` needs two series; write an expression, such as \(rule)(ndvi[2023], "
                    + "ndvi[2024])"
            )
        }
        if let step, select.rules.count > 1 {
            throw RequestError(
                "`step=\(step.rawValue)` makes one value per period, but `select=\(select.rawValue)` lists "
                    + "several compositing methods; choose one, and write statistics as expressions, such as "
                    + "p90(ndvi)"
            )
        }
        if let step, let each, min(365, step.days) > each.days {
            throw RequestError(
                "`step=\(step.rawValue)` is longer than `each=\(each.rawValue)`; "
                    + "use `step=\(each.inOneYear.rawValue)` or a shorter step"
            )
        }
        guard fill == nil || timeRules.steps?.poolsYears == false else {
            throw RequestError(
                "`fill` needs consecutive periods; add `step=10-days` or `each=10-days`")
        }
    }

    /// - Throws: `RequestError` for a model that is invalid or unused.
    func checkModels() throws {
        guard let models else { return }
        guard models.count <= Self.maxModels else {
            throw RequestError("a job can have at most \(Self.maxModels) models, not \(models.count)")
        }
        guard models.values.reduce(0, { $0 + $1.utf8.count }) / 4 * 3 <= Self.maxInlineModelBytes else {
            throw RequestError(
                "a request can carry at most \(Self.maxInlineModelBytes >> 20) MiB of models; give the path "
                    + "of a model file in a folder listed in the setting work.scene_roots")
        }
        let named = Set((formulas.map(\.formula) + [condition ?? ""]).flatMap(FormulaNames.all))
        for (name, source) in models.sorted(by: { $0.key < $1.key }) {
            guard FormulaNames.isName(name),
                // `mode` stays a valid model name, because the statistic was added later.
                name == "mode"
                    || !ExpressionParser.functionNames.contains(name) && Statistic.named(name) == nil
            else {
                throw RequestError(
                    "model name \(RequestError.quoted(name)) is taken, or cannot be used in an expression; "
                        + "use up to 40 characters from a-z, 0-9 and _, such as crop"
                )
            }
            if PlannedModel.isAddress(source) { try checkAddress(source, called: "model") }
            guard named.contains(name) else {
                throw RequestError("no formula calls model \(name); add `expressions='class = \(name)()'`")
            }
        }
    }

    /// - Throws: `RequestError` for a layer that no expression could name, and for two grids.
    func checkLayers() throws {
        guard layers?.count ?? 0 <= Self.maxLayers else {
            throw RequestError("a job can have at most \(Self.maxLayers) layers, not \(layers?.count ?? 0)")
        }
        let taken = OutputLayer.builtInNames + [OutputLayer.trueColour] + ExpressionParser.reservedWords
        for (name, path) in (layers ?? [:]).sorted(by: { $0.key < $1.key }) {
            guard name.wholeMatch(of: compiled(/[a-z_][a-z0-9_]{0,39}/)) != nil else {
                throw RequestError(
                    "layer name \(RequestError.quoted(name)) cannot be used in an expression; use up to 40 "
                        + "characters from a-z, 0-9 and _, with a letter first"
                )
            }
            guard !taken.contains(name), BandName.meanings(of: name).isEmpty,
                !expressions.contains(where: { $0.name == name })
            else { throw RequestError("layer name \(name) is taken; choose another, such as \(name)_layer") }
            try checkAddress(path, called: "layer")
        }
        guard let like else { return }
        try checkAddress(like, called: "raster")
        for (key, isGiven) in [("crs", crs != nil), ("resolution", resolution != nil), ("bbox", area != nil)]
        where isGiven {
            throw RequestError("`like` already sets the CRS, pixel grid and extent; leave out `\(key)`")
        }
    }
}
