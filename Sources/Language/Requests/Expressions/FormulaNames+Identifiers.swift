extension BandWords {
    /// Whether a word can be the name of a band in a formula.
    public static func isName(_ word: String) -> Bool {
        word.wholeMatch(of: compiled(/[a-z_][a-z0-9_]{0,39}/)) != nil
            && !ExpressionParser.words.contains(word)
    }

    /// The words of a formula, whatever they mean.
    static func all(in formula: String) -> [String] {
        formula.lowercased().split { !$0.isLetter && !$0.isNumber && $0 != "_" }.map(String.init)
    }

    /// Ends a refusal about bands or dates.
    public static let pointer = "; arbutus inspect shows the bands and dates"

    /// A name in small letters with `_` between its words: `500 m NDVI` is `500_m_ndvi`.
    public static func identifier(_ name: String) -> String {
        name.lowercased().split { $0.isASCII && !$0.isLetter && !$0.isNumber }.joined(separator: "_")
    }

    /// Whether an `identifier` can be the name of a band, if only in quotes.
    public static func isBand(_ name: String) -> Bool {
        (1...200).contains(name.utf8.count) && name.allSatisfy(\.isPrintable)
    }

    /// As a formula writes it.
    public static func written(_ name: String) -> String { isName(name) ? name : "\"\(name)\"" }

    /// The bands that a word stands for where no scene says otherwise: those of a built-in index, or the one
    /// that Sentinel-2 or Landsat 8 has under this code. Empty for other words.
    public static func usualBands(of word: String) -> [String] {
        if let index = BuiltInIndex.named(word) { return (try? Expression.parse(index.formula).bands) ?? [] }
        let meanings = BandName.meanings(of: word)
        return meanings.count == 1 ? meanings : []
    }
}
