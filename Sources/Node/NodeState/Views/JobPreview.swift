import Basics
import Cluster
import Foundation
package import Plans
import Projection
import Requests

/// An estimate of a job's size, scenes and duration, made before it is submitted.
public struct JobPreview: Codable, Sendable {
    /// A scene that the job would read.
    public struct Footprint: Codable, Sendable {
        public let id: String
        public let date: String?
        /// The cloud cover in percent.
        public let cloudCover: Double?
        /// The vertices, as alternating longitudes and latitudes.
        public let outline: [Double]
    }

    public let crs: String
    public let pixels: Int
    public let tasks: Int
    public let inputBytes: Int
    public let scenes: [Footprint]
    /// The bounding box as west, south, east and north.
    public let bbox: [Double]?
    /// The lower and upper estimates of the duration on the nodes that are alive.
    public let seconds: [Double]
    public let slots: Int
    public let warnings: [String]

    package init(
        crs: String, pixels: Int, tasks: Int, inputBytes: Int, scenes: [Footprint], bbox: [Double]?,
        seconds: [Double], slots: Int, warnings: [String]
    ) {
        self.crs = crs
        self.pixels = pixels
        self.tasks = tasks
        self.inputBytes = inputBytes
        self.scenes = scenes
        self.bbox = bbox
        self.seconds = seconds
        self.slots = slots
        self.warnings = warnings
    }
}

extension JobPreview.Footprint {
    /// The scenes of a plan, in its order.
    ///
    /// - Throws: `RasterError` when PROJ cannot transform the grid's CRS to degrees.
    package static func all(of plan: MosaicPlan) throws -> [JobPreview.Footprint] {
        let toDegrees = try CoordinateTransform(from: plan.grid.crs, to: .wgs84)
        return zip(plan.scenes, plan.extents).filter { !$0.0.isPlaceholder }.map { scene, extent in
            var x = [extent.left, extent.right, extent.right, extent.left]
            var y = [extent.top, extent.top, extent.bottom, extent.bottom]
            toDegrees.transform(x: &x, y: &y)
            let corners = zip(x, y).flatMap { [$0, $1] }
            let date = scene.acquired.map {
                Date(timeIntervalSince1970: $0.rounded()).formatted(.iso8601)
            }
            return JobPreview.Footprint(
                id: scene.id, date: date, cloudCover: scene.cloudCover,
                outline: corners.contains(where: \.isNaN) ? [] : corners)
        }
    }
}
