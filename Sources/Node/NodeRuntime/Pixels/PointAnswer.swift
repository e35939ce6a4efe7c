import Foundation

/// An error which says that a queried point is outside the mosaic.
public struct PointOutside: Error, CustomStringConvertible {
    let longitude: Double
    let latitude: Double

    public var description: String { "the mosaic does not cover \(longitude), \(latitude)" }
}

/// The values of a job's mosaics at one point, with the scenes that they came from.
public struct PointAnswer: Codable, Sendable {
    /// The value of one output, in one period if the job has several.
    public struct Value: Codable, Sendable {
        public let index: String
        public let title: String
        /// The period of the mosaic (`MosaicPeriod.name`), or nil if one mosaic covers all scenes.
        public let period: String?
        public let value: Double?
        /// The colour as `#rrggbb`, which replaces the value in a true-colour output.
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
    /// A warning that explains why the scene and the reason are unknown, if they are.
    public var doubt: String?
    /// The node that made the task, when it is known.
    public var node: String?

    static func text(_ seconds: Double) -> String {
        Date(timeIntervalSince1970: seconds.rounded()).formatted(.iso8601)
    }
}
