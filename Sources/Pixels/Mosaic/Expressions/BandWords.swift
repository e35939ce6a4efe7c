/// What the scenes of a job say of the words in its formulas (Products.md, Names of bands). No part of a
/// written request: planning finds it out, and the plan keeps `own`.
public struct BandWords: Hashable, Sendable {
    /// Codes and names of indices that are bands under this very name, such as a finished `ndvi`.
    public var own: Set<String> = []
    /// The names that the scenes have for their bands; nil: nobody has looked, and any name may be one.
    public var known: Set<String>?

    public init() {}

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

extension MosaicRequest {
    /// The words in its formulas, other than common names, that scenes may have bands for.
    ///
    /// - Throws: `RequestError` for a formula that cannot be read.
    public func namedWords() throws -> Set<String> {
        let outputs = try RequestedOutputs(self)
        _ = try SceneCondition(of: self)
        let condition = try condition.map { try ExpressionParser.parse($0, in: outputs.scope).words } ?? []
        return outputs.words.union(condition).union(try outputs.guide()?.named.planes[0].words ?? [])
    }

    /// The same request where these words are bands under their own names.
    public func reading(own: some Sequence<String>) -> MosaicRequest {
        var request = self
        request.words.own = Set(own)
        return request
    }

    /// - Parameter known: the names that its scenes have for their bands.
    /// - Throws: `RequestError` that points at a word which means nothing, and proposes the nearest name.
    public func checkWords(among known: Set<String>) throws {
        var request = self
        request.words.known = known
        _ = try request.neededBands()
    }
}
