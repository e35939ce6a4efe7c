import CGDAL
import Mosaic
import Synchronization

/// The clip of a plan on its grid; burns it into planes. Any thread may use it.
final class ClipMask: Sendable {
    private let grid: Grid
    private let outline: ClipOutline
    /// Whole turns by which polygons may be counted elsewhere: one that is cut at 180° goes on at −180°, the
    /// grid's longitudes do not.
    private let turns: [Double]

    /// It may keep nothing: a sheet of a mosaic can lie outside its clip.
    ///
    /// - Throws: `RasterError` when the text holds no polygon.
    convenience init(geoJSON: String, grid: Grid) throws {
        try self.init(Self.outlines.withLock { try $0.outline(of: geoJSON, on: grid) }, grid)
    }

    /// - Throws: `RasterError` when no polygon lies near the grid.
    convenience init(_ clip: Clip, grid: Grid) throws {
        let outline = try ClipOutline(clip, in: grid.crs, near: grid.bounds)
        guard !outline.extents.isEmpty else { throw ClipOutline.outside }
        try self.init(outline, grid)
    }

    private init(_ outline: ClipOutline, _ grid: Grid) throws {
        (self.outline, self.grid) = (outline, grid)
        turns = try CoordinateSystem(grid.crs).isGeographic ? [-360, 0, 360] : [0]
    }

    /// 1 for each pixel of `window` whose centre lies inside a polygon, else 0; row by row.
    ///
    /// - Throws: `RasterError` when GDAL cannot burn the polygons.
    func plane(_ window: PixelWindow) throws -> [UInt8] {
        var plane = [UInt8](repeating: 0, count: window.count)
        let bounds = grid.bounds(of: window.offset(x: -2, y: -2).grown(by: 4))
        let shapes = turns.map { turn in
            let polygons = PolygonList()
            let place = Bounds(
                left: bounds.left + turn, bottom: bounds.bottom, right: bounds.right + turn, top: bounds.top)
            for rings in outline.polygons(in: place) { polygons.append(rings) }
            return polygons
        }
        guard shapes.contains(where: { !$0.isEmpty }) else { return plane }
        let outcome = plane.withUnsafeMutableBytes { pixels in
            GDALRuntime.capturing { burn(shapes, window, into: pixels) }
        }
        guard outcome.value else {
            throw RasterError(
                "cannot draw the clip: \(outcome.message ?? "GDAL gave no reason"); check `clip`")
        }
        return plane
    }

    /// - Parameter shapes: for each of `turns`.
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
        return zip(turns, shapes).allSatisfy { turn, polygons in
            guard !polygons.isEmpty else { return true }
            var transform = [bounds.left + turn, grid.pixelWidth, 0, bounds.top, 0, -grid.pixelHeight]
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

extension PixelWindow {
    /// The window with so many more columns and rows.
    fileprivate func grown(by pixels: Int) -> PixelWindow {
        PixelWindow(x: x, y: y, width: width + pixels, height: height + pixels)
    }
}
