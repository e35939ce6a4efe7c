import Cluster
import Foundation

/// The time series of a pixel, with values for each mosaic of a job, or each scene of a single mosaic.
public struct PixelSeries: Codable, Sendable {
    /// The observation of the pixel in one scene.
    public struct SceneValue: Codable, Sendable {
        /// The value of one output in the scene.
        public struct Value: Codable, Sendable {
            public let index: String
            public let value: Double?
            /// The colour as `#rrggbb`, which replaces the value in a true-colour output.
            public let colour: String?
            /// `valid`, or why there is no value.
            public let reason: String
            /// Whether the mosaic shows this value.
            public let isChosen: Bool
            /// The observed index or band, if the output is a formula over time.
            public var input: String?
        }

        public let scene: String
        /// The acquisition time of the scene.
        public let date: String?
        /// The pixel's class, such as `9 cloud`, if the scene has a classification.
        public let className: String?
        public let values: [Value]
        /// The error message, if the scene could not be read.
        public let failure: String?
    }

    public let longitude: Double
    public let latitude: Double
    public let column: Int
    public let row: Int
    /// The compositing method.
    public let select: String
    /// The value of each output in each mosaic, in chronological order.
    public let mosaics: [PointAnswer.Value]
    /// The observations in chronological order. The list is empty if the job has a mosaic per period.
    public let scenes: [SceneValue]
    /// A warning that explains what is missing, if anything.
    public let doubt: String?
}
