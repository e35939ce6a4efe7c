import Cluster
import Engine
import Foundation
import Mosaic

/// The values of a pixel over time: of each mosaic of a job, or of each scene where the job has one mosaic.
public struct PixelSeries: Codable, Sendable {
    /// A scene at the pixel.
    public struct SceneValue: Codable, Sendable {
        /// An index of it.
        public struct Value: Codable, Sendable {
            public let index: String
            public let value: Double?
            /// Of true colour, in place of the value: `#rrggbb`.
            public let colour: String?
            /// `valid`, or why there is no value.
            public let reason: String
            /// Whether the mosaic shows this value.
            public let isChosen: Bool
            /// Of a formula over time: the index or band that this is an observation of.
            public var input: String?
        }

        public let scene: String
        /// When it was acquired.
        public let date: String?
        /// What its classification says, `9 cloud`; nil without one.
        public let className: String?
        public let values: [Value]
        /// Why it could not be read; nil when it could.
        public let failure: String?
    }

    public let longitude: Double
    public let latitude: Double
    public let column: Int
    public let row: Int
    /// The rule that makes one value of several scenes.
    public let select: String
    /// Of each mosaic and index, the earliest first.
    public let mosaics: [PointAnswer.Value]
    /// The earliest first; empty for a job with a mosaic for each period.
    public let scenes: [SceneValue]
    /// What is not known, and why; nil when nothing is missing.
    public let doubt: String?
}
