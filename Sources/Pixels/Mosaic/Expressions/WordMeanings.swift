extension BandWords {
    /// Whether a word can be the name of a band in a formula.
    public static func isName(_ word: String) -> Bool {
        word.wholeMatch(of: compiled(/[a-z_][a-z0-9_]{0,39}/)) != nil
            && !ExpressionParser.words.contains(word)
    }

    /// The bands that a word stands for where no scene says otherwise: those of a built-in index, or the one
    /// that Sentinel-2 or Landsat 8 has under this code. Empty for other words.
    public static func usualBands(of word: String) -> [String] {
        if let index = BuiltInIndex.named(word) { return (try? Expression.parse(index.formula).bands) ?? [] }
        let meanings = BandName.meanings(of: word)
        return meanings.count == 1 ? meanings : []
    }
}
