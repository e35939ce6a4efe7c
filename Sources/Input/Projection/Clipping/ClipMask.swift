package import Basics
import CGDAL
import Files
import Synchronization

/// Rasterises the clip polygons of a job into masks on its pixel grid. It is thread-safe.
package final class ClipMask: Sendable {
    private let grid: Grid
    private let outline: ClipOutline
    /// The longitude shifts at which polygons are drawn. A polygon that is split at 180° continues at −180°,
    /// whereas the grid continues past 180°.
    private let longitudeShifts: [Double]

    /// The mask may be empty, because one file of a large mosaic can lie outside the clip.
    ///
    /// - Throws: `RasterError` when the text holds no polygon.
    package convenience init(geoJSON: String, grid: Grid) throws {
        try self.init(Self.outlines.withLock { try $0.outline(of: geoJSON, on: grid) }, grid)
    }

    /// - Throws: `RasterError` when no polygon lies near the grid.
    convenience init(_ clip: Clip, grid: Grid) throws {
        let outline = try ClipOutline(clip, in: grid.crs, near: grid.bounds)
        guard !outline.extents.isEmpty else { throw ClipOutline.outside }
        try self.init(outline, grid)
    }

    private init(_ outline: ClipOutline, _ grid: Grid) throws {
        self.outline = outline
        self.grid = grid
        longitudeShifts = try CoordinateSystem(grid.crs).isGeographic ? [-360, 0, 360] : [0]
    }

    /// Returns a row-major mask of `window`, with 1 for each pixel whose centre is inside a polygon.
    ///
    /// - Throws: `RasterError` when GDAL cannot burn the polygons.
    package func plane(_ window: PixelWindow) throws -> [UInt8] {
        var plane = [UInt8](repeating: 0, count: window.count)
        let bounds = grid.bounds(of: window.padded(by: 2))
        let shapes = longitudeShifts.map { shift in
            let polygons = PolygonList()
            let windowBounds = Bounds(
                left: bounds.left + shift, bottom: bounds.bottom, right: bounds.right + shift, top: bounds.top
            )
            for rings in outline.polygons(in: windowBounds) { polygons.append(rings) }
            return polygons
        }
        guard shapes.contains(where: { !$0.isEmpty }) else { return plane }
        let outcome = plane.withUnsafeMutableBytes { pixels in
            GDALRuntime.capturing { burn(shapes, window, into: pixels) }
        }
        guard outcome.value else {
            throw RasterError(
                "cannot rasterise the clip: \(outcome.message ?? "GDAL gave no reason"); check `clip`")
        }
        return plane
    }

    /// Returns false if the clip keeps no pixel of `window`, without rasterising all of it.
    package func mayKeepPixels(in window: PixelWindow) throws -> Bool {
        let bounds = grid.bounds(of: window.padded(by: 2))
        let hasEdge = longitudeShifts.contains { shift in
            let box = Bounds(
                left: bounds.left + shift, bottom: bounds.bottom, right: bounds.right + shift, top: bounds.top
            )
            return outline.polygons(in: box).joined().contains { ring in
                ring.x.indices.dropFirst().contains { end in
                    let x = ring.x[end - 1...end]
                    let y = ring.y[end - 1...end]
                    return x.contains { $0 >= box.left } && x.contains { $0 <= box.right }
                        && y.contains { $0 >= box.bottom } && y.contains { $0 <= box.top }
                }
            }
        }
        // Without an edge, the window is wholly inside or wholly outside.
        return try hasEdge || plane(PixelWindow(x: window.x, y: window.y, width: 1, height: 1))[0] == 1
    }

    /// - Parameter shapes: the polygons for each longitude shift.
    private func burn(
        _ shapes: [PolygonList], _ window: PixelWindow, into pixels: UnsafeMutableRawBufferPointer
    )
        -> Bool
    {
        let (columns, rows) = (Int32(window.width), Int32(window.height))
        guard let memory = GDALCreate(GDALGetDriverByName("MEM"), "", columns, rows, 0, GDALByte, nil)
        else { return false }
        defer { GDALClose(memory) }
        StringList.with(["DATAPOINTER=\(UInt(bitPattern: pixels.baseAddress!))"]) {
            _ = GDALAddBand(memory, GDALByte, $0)
        }
        let bounds = grid.bounds(of: window)
        return zip(longitudeShifts, shapes).allSatisfy { shift, polygons in
            guard !polygons.isEmpty else { return true }
            var transform = [bounds.left + shift, grid.pixelWidth, 0, bounds.top, 0, -grid.pixelHeight]
            GDALSetGeoTransform(memory, &transform)
            var band: Int32 = 1
            var burn = [Double](repeating: 1, count: polygons.count)
            return polygons.withAll { all in
                GDALRasterizeGeometries(
                    memory, 1, &band, Int32(all.count), &all, nil, nil, &burn, nil, nil, nil) == CE_None
            }
        }
    }

    // MARK: Shared outlines

    private static let outlines = Mutex(Outlines())

    /// The workers of a job share its outline: a hundred thousand parcels are read once.
    private struct Outlines {
        private struct Known {
            let text: String
            let grid: Grid
            weak var outline: ClipOutline?
        }

        private var known: [Known] = []

        mutating func outline(of text: String, on grid: Grid) throws -> ClipOutline {
            known.removeAll { $0.outline == nil }
            if let same = known.first(where: { $0.grid == grid && $0.text == text })?.outline { return same }
            let outline = try ClipOutline(Clip(text: text), in: grid.crs, near: grid.bounds)
            known.append(Known(text: text, grid: grid, outline: outline))
            return outline
        }
    }
}
