import Foundation
import TestSupport
import Testing

@testable import Basics
@testable import Projection

/// Tests rasterising a clip polygon into a pixel mask.
struct ClipMaskTests {
    /// Returns a star with a hole and 20,000 vertices per ring, which winds in and out of every window.
    private func star() -> String {
        let rings = [0.4, 0.1].map { radius in
            let vertices = (0...20_000).map { step -> String in
                let turn = Double(step % 20_000) / 20_000 * 2 * Double.pi
                let reach = radius * (1 + 0.3 * sin(40 * turn))
                return "[\(15 + reach * cos(turn)),\(47 + reach * sin(turn))]"
            }
            return "[" + vertices.joined(separator: ",") + "]"
        }
        return "{\"type\":\"Polygon\",\"coordinates\":[\(rings.joined(separator: ","))]}"
    }

    /// Skipping the edges outside a window must not change any pixel in it.
    @Test(arguments: ["EPSG:4326", "EPSG:32633"]) func windowsMatchTheFullMask(crs: String) throws {
        let isInDegrees = crs == "EPSG:4326"
        let grid = Grid(
            crs: CRS(crs), originX: isInDegrees ? 14.4 : 455_000, originY: isInDegrees ? 47.6 : 5_270_000,
            pixelWidth: isInDegrees ? 0.002 : 150, pixelHeight: isInDegrees ? 0.002 : 150, columns: 600,
            rows: 600)
        let mask = try ClipMask(geoJSON: star(), grid: grid)
        let whole = try mask.plane(grid.window)
        expectTrue(whole.contains(0) && whole.contains(1))
        for y in stride(from: 0, to: 600, by: 50) {
            for x in stride(from: 0, to: 600, by: 50) {
                let part = try mask.plane(PixelWindow(x: x, y: y, width: 50, height: 50))
                let rows = (y..<y + 50).flatMap { (row: Int) in whole.dropFirst(row * 600 + x).prefix(50) }
                expectEqual(part, rows, "\(x), \(y)")
            }
        }
    }
}
