/// The index that decides between scenes for all outputs, under `max:ndvi` and its like.
public struct GuideIndex: Codable, Hashable, Sendable {
    public let formula: IndexFormula
    /// As written.
    public let text: String
    /// Whether snow may be hidden; false for NDSI, which looks for it.
    public let canMaskSnow: Bool

    /// The request's; nil where its rule names none.
    ///
    /// - Throws: `RequestError` when there is no such index.
    public init?(of request: MosaicRequest) throws {
        guard let name = request.select.guide else { return nil }
        var alone = MosaicRequest()
        if let own = request.expressions.first(where: { $0.name == name }) {
            alone.expressions = [own]
        } else {
            guard name != SpectralIndex.trueColour else {
                throw RequestError(
                    "`select=\(request.select.rawValue)`: \(name) has no order; use an index or a band")
            }
            alone.indices = [name]
        }
        do {
            let index = try SpectralIndex.resolve(alone)[0]
            (formula, text, canMaskSnow) = (index.formula, index.formulaText, index.canMaskSnow)
        } catch let error as RequestError {
            throw RequestError("`select=\(request.select.rawValue)`: \(error)")
        }
    }
}

extension MosaicRequest {
    /// Common names of the bands that its indices read, and the one that chooses between scenes.
    ///
    /// - Throws: `RequestError` for an index that there is not.
    public func neededBands() throws -> Set<String> {
        let guide = try GuideIndex(of: self)?.formula.bands ?? []
        return Set(try SpectralIndex.resolve(self).flatMap(\.bands) + guide)
    }
}
