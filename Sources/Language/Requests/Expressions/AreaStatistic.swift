/// A call such as `area_mean(ndvi)`, which gives one number for each period (Engine.md, Area statistics).
public struct AreaStatistic: Codable, Hashable, Sendable {
    /// The name of the function without `area_`.
    public enum Kind: String, Codable, CaseIterable, Sendable {
        case mean, std, min, max, sum, count, percentile, otsu

        var functionName: String { "area_\(rawValue)" }
    }

    public let kind: Kind
    /// The second argument of `area_percentile`.
    public let percent: Double?
    /// The source text of the call, which identifies it within a request.
    public let text: String
    /// The source text of the first argument.
    public let operandText: String
    /// The stage that measures it, from 1. It follows the stages of the statistics in its argument.
    public let stage: Int

    /// Whether moments and extremes are not enough to compute it.
    public var needsHistogram: Bool { kind == .percentile || kind == .otsu }
}
