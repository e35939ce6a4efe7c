import Basics

/// The small language of formulas: bands, indices, numbers, arithmetic, conditions and statistics over time
/// (Expressions.md).
///
/// Nothing else can be said in it, so a formula from a stranger is safe to run; length and depth are bounded.
/// Band names are common (`nir`) or a sensor's own (`B08`, `SR_B5`), in any case.
public enum Expression {
    /// The maximum length of a formula in UTF-8 bytes.
    public static let maximumLength = ExpressionScanner.maxLength

    /// Parses a per-scene formula that refers to no layer and no other expression.
    ///
    /// - Throws: `RequestError` with the position of the error, in characters from 1.
    public static func parse(_ text: String) throws -> IndexFormula {
        let terms = try ExpressionParser.parse(text, in: ExpressionScope()).terms
        guard !terms.hasStatistic else {
            throw RequestError(
                "expression \(RequestError.quoted(text)) cannot be computed from a single scene")
        }
        return terms.sceneFormula(presence: nil)
    }
}
