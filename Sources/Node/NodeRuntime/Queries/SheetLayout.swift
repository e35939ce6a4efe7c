import Basics
package import Engine
import Foundation
import Plans
import Projection
import Requests
package import Wire

/// Maps coordinates to the sheets (tiles in separate files) of a large mosaic, using its overview's grid.
package struct SheetLayout: Sendable {
    /// A sheet's position in the mosaic, counted from the upper left.
    package struct Cell: Hashable {
        package let column: Int
        package let row: Int

        package init(column: Int, row: Int) {
            self.column = column
            self.row = row
        }
    }

    /// The list of sheets, or nil for a single sheet and for a mosaic that release 0.3.0 split.
    package private(set) var cut: SheetCut?
    /// The pixel grid of the overview.
    private let grid: Grid
    /// The width of an overview pixel in full-resolution pixels.
    let scale: Int
    /// The extent of the mosaic and the side of a sheet, in full-resolution pixels.
    private let window: PixelWindow
    let side: Int

    init(grid: Grid, scale: Int, window: PixelWindow, side: Int) {
        self.grid = grid
        self.scale = scale
        self.window = window
        self.side = side
    }

    /// Returns nil for a mosaic without sheets.
    package init?(_ content: JobContent) {
        guard let part = content.request.sheet else { return nil }
        self.init(grid: content.plan.grid, scale: part.scale, window: part.window, side: part.side)
        cut = content.cut
    }

    /// The full-resolution grid. The overview may extend beyond its edges.
    var whole: Grid {
        var whole = grid
        (whole.pixelWidth, whole.pixelHeight) = (
            grid.pixelWidth / Double(scale), grid.pixelHeight / Double(scale)
        )
        (whole.columns, whole.rows) = (window.width, window.height)
        return whole
    }

    /// Returns the sheet that contains a point; nil if none does, or the overview has full resolution and
    /// knows the scenes.
    ///
    /// - Throws: `RasterError` when PROJ cannot transform the coordinates.
    package func sheet(longitude: Double, latitude: Double) throws -> Cell? {
        scale == 1 && cut?.search == nil ? nil : try sheets(at: [(longitude, latitude)]).first
    }

    /// The sheets under a map tile, or nil if the overview is fine enough for it.
    ///
    /// - Throws: `RasterError` when PROJ cannot transform the coordinates.
    package func sheets(under tile: MapTileName) throws -> Set<Cell>? {
        guard scale > 1 else { return nil }
        let count = Double(1 << tile.zoom)
        // Sample the tile at 9 × 9 points, and convert them from Web Mercator to degrees.
        let fractions = stride(from: 0.0, through: 1, by: 0.125)
        let points = fractions.flatMap { down in
            fractions.map { across in
                let mercatorY = Double.pi * (1 - 2 * (Double(tile.row) + down) / count)
                return ((Double(tile.column) + across) / count * 360 - 180, atan(sinh(mercatorY)) * 180 / .pi)
            }
        }
        let found = try pixels(at: points)
        let x = found.compactMap { $0?.x }
        // Web maps have tiles of 256 pixels.
        guard let left = x.min(), let right = x.max(), right - left < 256 else { return nil }
        return try sheets(at: points)
    }

    /// Converts degrees to overview pixels, with nil for points outside the domain of the CRS.
    private func pixels(at points: [(Double, Double)]) throws -> [(x: Double, y: Double)?] {
        let transform = try CoordinateTransform(from: .wgs84, to: grid.crs)
        return points.map { point in
            transform.point(x: point.0, y: point.1, on: grid).map {
                (($0.x - grid.originX) / grid.pixelWidth, (grid.originY - $0.y) / grid.pixelHeight)
            }
        }
    }

    private func sheets(at points: [(Double, Double)]) throws -> Set<Cell> {
        let (wide, high) = (Double(grid.columns), Double(grid.rows))
        let found = try pixels(at: points).compactMap { pixel -> Cell? in
            guard let pixel, (0..<wide).contains(pixel.x), (0..<high).contains(pixel.y) else { return nil }
            let (column, row) = (Int(pixel.x * Double(scale)) / side, Int(pixel.y * Double(scale)) / side)
            return Cell(column: column, row: row)
        }
        return Set(found)
    }
}
