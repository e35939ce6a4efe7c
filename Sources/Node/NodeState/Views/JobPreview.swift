import Cluster
import Engine
import Foundation
import Mosaic
import Raster
import Scenes

/// What a job would be: told before it starts.
public struct JobPreview: Codable, Sendable {
    /// A scene that the job would read.
    public struct Footprint: Codable, Sendable {
        public let id: String
        public let date: String?
        /// Percent.
        public let cloudCover: Double?
        /// Corners: longitude, latitude, …
        public let outline: [Double]
    }

    public let crs: String
    public let pixels: Int
    public let tasks: Int
    public let inputBytes: Int
    public let scenes: [Footprint]
    /// West, south, east, north.
    public let bbox: [Double]?
    /// From and to, on the slots of the living nodes.
    public let seconds: [Double]
    public let slots: Int
    public let warnings: [String]
}

extension JobPreview.Footprint {
    /// The scenes of a plan, in its order.
    ///
    /// - Throws: `RasterError` when PROJ knows no way from the grid's system to degrees.
    static func all(of plan: MosaicPlan) throws -> [JobPreview.Footprint] {
        let back = try CoordinateTransform(from: plan.grid.crs, to: .wgs84)
        return zip(plan.scenes, plan.extents).map { scene, extent in
            var x = [extent.left, extent.right, extent.right, extent.left]
            var y = [extent.top, extent.top, extent.bottom, extent.bottom]
            back.transform(x: &x, y: &y)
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
