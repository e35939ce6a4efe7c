import Foundation
import Raster

/// The world's land as a small picture (SVG): what a page shows before its map can draw.
public struct WorldPicture: Sendable {
    /// Pixels across, as a web map has them at zoom 2.
    static let width = 1024
    /// The land is opaque, all else transparent.
    public let text: String

    /// Leaves out islands and lakes of a few pixels.
    public init(_ coast: Coastline) {
        var path = ""
        for ring in coast.rings {
            let corners = Self.corners(of: ring)
            let across = (corners.map(\.x).max() ?? 0) - (corners.map(\.x).min() ?? 0)
            guard corners.count > 3, across > 3 else { continue }
            // The world repeats itself: what crosses 180 degrees lies at both ends.
            for turn in [-Self.width, 0, Self.width]
            where corners.contains(where: { (0...Self.width).contains($0.x + turn) }) {
                path += "M\(corners[0].x + turn) \(corners[0].y)l"
                path += zip(corners, corners.dropFirst()).map { "\($1.x - $0.x) \($1.y - $0.y)" }
                    .joined(separator: " ")
                path += "z"
            }
        }
        text = """
            <svg xmlns="http://www.w3.org/2000/svg" width="1024" height="1024" viewBox="0 0 1024 1024">\
            <path fill-rule="evenodd" d="\(path)"/></svg>
            """
    }

    /// In whole pixels, each another one than the last.
    private static func corners(of ring: Coastline.Ring) -> [(x: Int, y: Int)] {
        var corners: [(x: Int, y: Int)] = []
        for at in stride(from: 0, to: ring.points.count, by: 2) {
            let latitude = max(-85.06, min(85.06, ring.points[at + 1])) * .pi / 180
            let x = Int(((ring.points[at] / 360 + 0.5) * Double(width)).rounded())
            let south = 0.5 - log(tan(.pi / 4 + latitude / 2)) / (2 * .pi)
            let y = Int((south * Double(width)).rounded())
            if let last = corners.last, last == (x, y) { continue }
            corners.append((x, y))
        }
        return corners
    }
}
