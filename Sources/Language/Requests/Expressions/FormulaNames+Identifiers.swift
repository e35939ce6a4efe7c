import Basics

/// Validates, normalises and quotes the band names in formulas.
extension FormulaNames {
    /// Whether a word can be the name of a band in a formula.
    public static func isName(_ word: String) -> Bool {
        (1...40).contains(word.utf8.count) && word.first?.isNumber == false
            && word.utf8.allSatisfy { $0 >= 97 && $0 <= 122 || $0 >= 48 && $0 <= 57 || $0 == 95 }
            && !ExpressionParser.reservedWords.contains(word)
    }

    /// Splits a formula into lowercase words.
    package static func all(in formula: String) -> [String] {
        formula.lowercased().split { !$0.isLetter && !$0.isNumber && $0 != "_" }.map(String.init)
    }

    /// The hint that ends error messages about bands or dates.
    public static let inspectHint = "; to list the bands and dates, run arbutus inspect"

    /// Converts a name to snake case: `500 m NDVI` becomes `500_m_ndvi`.
    public static func identifier(_ name: String) -> String {
        name.lowercased().split { $0.isASCII && !$0.isLetter && !$0.isNumber }.joined(separator: "_")
    }

    /// Returns whether a name is valid for a band, although formulas may have to quote it.
    public static func isBand(_ name: String) -> Bool {
        (1...200).contains(name.utf8.count) && name.allSatisfy(\.isPrintable)
    }

    /// Quotes a name if a formula requires that.
    public static func quotedIfNeeded(_ name: String) -> String { isName(name) ? name : "\"\(name)\"" }

    /// The names of the built-in functions, in alphabetical order.
    package static let functions = ExpressionParser.functionNames.union(
        AreaStatistic.Kind.allCases.map(\.functionName)
    ).sorted()

    /// Returns the bands that an identifier means by default: the inputs of a built-in index, or the
    /// Sentinel-2 or Landsat 8 band with this code. Other identifiers give none.
    public static func defaultBands(of word: String) -> [String] {
        if let index = BuiltInIndex.named(word) { return index.parsed.bands }
        let meanings = BandName.meanings(of: word)
        return meanings.count == 1 ? meanings : []
    }
}
