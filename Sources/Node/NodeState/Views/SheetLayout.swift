import Engine
import Foundation
import Mosaic
import Raster
import Wire

/// Where the sheets of a mosaic lie, seen from its overview.
struct SheetLayout: Sendable {
    /// A sheet's place among the others, counted from the upper left.
    struct Cell: Hashable {
        let column: Int
        let row: Int
    }

    /// Which sheets there are; nil for a sheet itself, and for a mosaic that release 0.3.0 cut.
    private(set) var cut: SheetCut?
    /// Of the overview.
    private let grid: Grid
    /// Pixels of the mosaic that make a side of one of the overview.
    let scale: Int
    /// The whole mosaic in its pixels, and a sheet's side.
    private let window: PixelWindow
    let side: Int

    init(grid: Grid, scale: Int, window: PixelWindow, side: Int) {
        (self.grid, self.scale, self.window, self.side) = (grid, scale, window, side)
    }

    /// nil for a mosaic without sheets.
    init?(_ content: JobContent) {
        guard let part = content.request.sheet else { return nil }
        self.init(grid: content.plan.grid, scale: part.scale, window: part.window, side: part.side)
        cut = content.cut
    }

    /// The grid of the mosaic, whose edges those of the overview may exceed.
    var whole: Grid {
        var whole = grid
        (whole.pixelWidth, whole.pixelHeight) = (
            grid.pixelWidth / Double(scale), grid.pixelHeight / Double(scale)
        )
        (whole.columns, whole.rows) = (window.width, window.height)
        return whole
    }

    /// The sheet at a place in degrees; nil outside, and where the overview has all pixels.
    ///
    /// - Throws: `RasterError` when PROJ knows no way there.
    func sheet(longitude: Double, latitude: Double) throws -> Cell? {
        scale == 1 ? nil : try sheets(at: [(longitude, latitude)]).first
    }

    /// The sheets under a map tile; nil when the overview is fine enough for it.
    ///
    /// - Throws: `RasterError` when PROJ knows no way there.
    func sheets(under tile: MapTileName) throws -> Set<Cell>? {
        guard scale > 1 else { return nil }
        let count = Double(1 << tile.zoom)
        let lattice = stride(from: 0.0, through: 1, by: 0.125)
        let places = lattice.flatMap { down in
            lattice.map { across in
                let up = Double.pi * (1 - 2 * (Double(tile.row) + down) / count)
                return ((Double(tile.column) + across) / count * 360 - 180, atan(sinh(up)) * 180 / .pi)
            }
        }
        let found = try pixels(at: places)
        let x = found.compactMap { $0?.x }
        // Web maps have tiles of 256 pixels.
        guard let left = x.min(), let right = x.max(), right - left < 256 else { return nil }
        return try sheets(at: places)
    }

    /// Pixels of the overview; nil where the grid's system has no place.
    private func pixels(at places: [(Double, Double)]) throws -> [(x: Double, y: Double)?] {
        let transform = try CoordinateTransform(from: .wgs84, to: grid.crs)
        return places.map { place in
            transform.place(x: place.0, y: place.1, on: grid).map {
                (($0.x - grid.originX) / grid.pixelWidth, (grid.originY - $0.y) / grid.pixelHeight)
            }
        }
    }

    private func sheets(at places: [(Double, Double)]) throws -> Set<Cell> {
        let (wide, high) = (Double(grid.columns), Double(grid.rows))
        let found = try pixels(at: places).compactMap { pixel -> Cell? in
            guard let pixel, (0..<wide).contains(pixel.x), (0..<high).contains(pixel.y) else { return nil }
            let (column, row) = (Int(pixel.x * Double(scale)) / side, Int(pixel.y * Double(scale)) / side)
            return Cell(column: column, row: row)
        }
        return Set(found)
    }
}
