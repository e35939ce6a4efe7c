/// A parsed formula in postfix order, with the named expressions that it refers to inlined.
struct ParsedExpression {
    var terms: [ExpressionTerm] = []
    /// Whether it uses NDSI, so that snow must not be masked.
    var showsSnow = false
    /// The definitions that it refers to, directly or indirectly: `x = nir - red`.
    var definitions: [String] = []
    /// The band codes, index names and unknown identifiers in it, which scenes may store as bands.
    var bandIdentifiers: Set<String> = []
    /// The earlier expressions that are shadowed by a band of the same name.
    var shadowed: Set<String> = []
    /// Whether it calls a model whose argument list has yet to be read from its file.
    var hasUnresolvedArguments = false
    /// Warnings about its calls of models.
    var warnings: Set<String> = []
    /// The models whose arguments are recomputed as the columns of their training table were.
    var columnModels: Set<String> = []
    /// The model features that it computes, although the request does not define them.
    var derivedFeatures: Set<String> = []
}

/// What an expression may name besides bands, built-in indices and dates.
struct ExpressionScope {
    var layers: [String] = []
    var models: [String] = []
    /// The known bands and models. If it is nil, only common band names are accepted.
    var formulaNames: FormulaNames?
    var expressions: [String: (text: String, parsed: ParsedExpression)] = [:]
    /// The request's custom indices. Each is computed per scene, and is a single operand in other formulas.
    var indices: [String: (text: String, parsed: ParsedExpression)] = [:]
    var months: MonthSet?
    /// The period of all dates for advice, if `each` limits a statistic to a part of them.
    var allDates: String?
    /// The model whose formulas take precedence if several define a name.
    var model: String?
    /// The model formulas that are being expanded, to detect recursion.
    var expanding: [String] = []
}
