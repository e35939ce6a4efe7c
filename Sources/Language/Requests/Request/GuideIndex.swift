import Basics

/// The spectral index that selects the scene for all outputs, in compositing methods such as `max:ndvi`.
public struct GuideIndex: Codable, Hashable, Sendable {
    public let formula: IndexFormula
    /// The formula's source text.
    public let text: String
    /// Whether snow may be masked; false for NDSI, which detects snow.
    public let canMaskSnow: Bool

    /// Returns nil if the request's compositing method names no index.
    ///
    /// - Throws: `RequestError` when there is no such index.
    public init?(of request: MosaicRequest) throws {
        guard request.select.guide != nil, let (formula, named) = try RequestedOutputs(request).guide() else {
            return nil
        }
        self.formula = formula
        text = named.fullText
        canMaskSnow = !named.planes[0].showsSnow
    }
}

/// The `where` condition of a request. Observations that fail it are masked in all outputs, like clouds.
public struct SceneCondition: Codable, Hashable, Sendable {
    public let formula: IndexFormula
    /// The source text, followed by the definitions that it refers to.
    public let text: String

    /// Returns nil if the request has no condition.
    ///
    /// - Throws: `RequestError` when it cannot be read.
    public init?(of request: MosaicRequest) throws {
        guard let written = request.condition else { return nil }
        let scope = try RequestedOutputs(request).scope
        do {
            let parsed = try ExpressionParser.parse(written, in: scope)
            guard parsed.terms.areaStatistics.isEmpty else {
                throw RequestError(
                    "it cannot contain an area statistic, because it masks individual observations; "
                        + "write the "
                        + "condition into the expression, such as ndvi where ndvi > area_mean(ndvi)")
            }
            guard !parsed.terms.hasStatistic else {
                throw RequestError(
                    "it cannot contain a statistic, because it masks individual observations before any "
                        + "statistic is computed; write the condition "
                        + "into the expression, such as mean(ndvi) where count(ndvi) > 5"
                )
            }
            formula = parsed.terms.sceneFormula(presence: nil)
            text = ([written] + parsed.definitions).joined(separator: "; ")
        } catch let error as RequestError {
            throw RequestError("`where`: \(error)")
        }
    }
}

extension MosaicRequest {
    /// Returns the common names of the bands that the outputs, the condition and the guide index read.
    ///
    /// - Throws: `RequestError` for an unknown index.
    public func neededBands() throws -> Set<String> {
        let others = try [GuideIndex(of: self)?.formula, SceneCondition(of: self)?.formula]
        return Set(try OutputLayer.resolve(self).flatMap(\.bands) + others.flatMap { $0?.bands ?? [] })
    }

    /// Returns the dates that the outputs use.
    ///
    /// - Throws: as `neededBands`.
    public func timeline() throws -> Timeline {
        Timeline(timeRules, formulas: try OutputLayer.resolve(self).map(\.formula))
    }
}
