import Foundation

/// A place that a mosaic does not cover.
public struct PointOutside: Error, CustomStringConvertible {
    let longitude: Double
    let latitude: Double

    public var description: String { "the mosaic does not cover \(longitude), \(latitude)" }
}

/// The mosaics of a job at a place.
public struct PointAnswer: Codable, Sendable {
    /// One index there, or one index in one period.
    public struct Value: Codable, Sendable {
        public let index: String
        public let title: String
        /// The period of the mosaic (`MosaicPeriod.name`); nil: it is made of all scenes.
        public let period: String?
        public let value: Double?
        /// Of true colour, in place of the value: `#rrggbb`.
        public let colour: String?
        /// `valid`, or why there is no value.
        public let reason: String
        public let scene: String?
        /// When the scene was acquired.
        public let date: String?
    }

    public let longitude: Double
    public let latitude: Double
    public let column: Int
    public let row: Int
    public let crs: String
    public let x: Double
    public let y: Double
    /// The task that makes the pixel; nil where there are several.
    public let task: Int?
    public let isFinished: Bool
    public var values: [Value]
    /// Why scene and reason are not known; nil when they are.
    public var doubt: String?
    /// The node that made the task, when it is known.
    public var node: String?

    static func text(_ seconds: Double) -> String {
        Date(timeIntervalSince1970: seconds.rounded()).formatted(.iso8601)
    }
}
