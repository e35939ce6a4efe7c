public import Basics
import Requests

/// What a plan knows of the area statistics in its formulas. Both tables are keyed by `AreaStatistic.text`.
public struct AreaValues: Codable, Hashable, Sendable {
    /// The result of one statistic in one period.
    public struct Number: Codable, Hashable, Sendable {
        public let value: Double
        /// How far a percentile or a threshold may lie from the exact one.
        public let error: Double?

        public init(_ value: Double, error: Double? = nil) {
            self.value = value
            self.error = error
        }
    }

    /// The numbers by statistic and period. A job without periods has the period "", and a period without
    /// valid pixels has no entry.
    public typealias Numbers = [String: [String: Number]]

    /// The mosaic that a job with fields would make without them.
    public struct Mosaic: Codable, Hashable, Sendable {
        public let grid: Grid
        let scenes: [Scene]
        let extents: [Bounds]
        let maskBuffer: Double
        let auxiliaryLayers: [String: Band]?
    }

    public internal(set) var measured = Numbers()
    /// Rough values from a sample. They serve colour ranges, previews and the probe of a function, but no
    /// task.
    public var estimates: [String: Double] = [:]
    /// Is set for a job with fields until its last stage has ended.
    public var mosaic: Mosaic?

    public init() {}

    /// Returns the constant that stands for a statistic, which is NaN if there is none.
    func constant(_ text: String, in period: String?) -> Float {
        let value = measured[text].map { $0[period ?? ""]?.value } ?? estimates[text]
        return Float(value ?? .nan)
    }
}
