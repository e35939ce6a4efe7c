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
        guard request.select.guide != nil, let (formula, named) = try RequestedOutputs(request).guide() else {
            return nil
        }
        (self.formula, text, canMaskSnow) = (formula, named.fullText, !named.planes[0].showsSnow)
    }
}

/// What an observation has to meet, or it is hidden from all outputs like a cloud: `where` of a request.
public struct SceneCondition: Codable, Hashable, Sendable {
    public let formula: IndexFormula
    /// As written, with the expressions that it names.
    public let text: String

    /// The request's; nil where it has none.
    ///
    /// - Throws: `RequestError` when it cannot be read.
    public init?(of request: MosaicRequest) throws {
        guard let written = request.condition else { return nil }
        let scope = try RequestedOutputs(request).scope
        do {
            let parsed = try ExpressionParser.parse(written, in: scope)
            guard !parsed.terms.hasStatistic else {
                throw RequestError(
                    "it hides single observations before any statistic; write the condition into the "
                        + "expression, such as mean(ndvi) where count(ndvi) > 5")
            }
            formula = parsed.terms.sceneFormula(presence: nil)
            text = ([written] + parsed.definitions).joined(separator: "; ")
        } catch let error as RequestError {
            throw RequestError("`where`: \(error)")
        }
    }
}

extension MosaicRequest {
    /// Common names of the bands that its indices read, its condition, and the index that chooses between
    /// scenes.
    ///
    /// - Throws: `RequestError` for an index that there is not.
    public func neededBands() throws -> Set<String> {
        let others = try [GuideIndex(of: self)?.formula, SceneCondition(of: self)?.formula]
        return Set(try SpectralIndex.resolve(self).flatMap(\.bands) + others.flatMap { $0?.bands ?? [] })
    }

    /// Which dates its outputs look at.
    ///
    /// - Throws: as `neededBands`.
    public func timeline() throws -> Timeline {
        Timeline(timeRules, formulas: try SpectralIndex.resolve(self).map(\.formula))
    }
}
