import CGDAL
import Foundation
import Requests
import TestSupport
import Testing

@testable import Basics
@testable import Formats
@testable import MapTiles
@testable import Projection

/// Tests the rendering of web map tiles against hand-computed pixel positions.
struct MapTilePainterTests {
    /// A mosaic with vertical stripes. If it is created for a zoom level, its pixels match that level's
    /// tiles.
    private final class StripedMosaic: MosaicPixels {
        let grid: Grid
        let deepestLevel = 0

        /// Creates a mosaic with pixels of one degree, whose top edge is at 10° north.
        init(west: Double, columns: Int) {
            grid = Grid(
                crs: .wgs84, originX: west, originY: 10, pixelWidth: 1, pixelHeight: 1, columns: columns,
                rows: 20)
        }

        init(zoom: Int, columns: Int, rows: Int) {
            let pixel = 2 * MapTilePainter.halfWorld / Double(256 << zoom)
            grid = Grid(
                crs: CRS("EPSG:3857"), originX: 0, originY: 0, pixelWidth: pixel, pixelHeight: pixel,
                columns: columns, rows: rows)
        }

        /// −1 at even columns, 1 at odd ones.
        func read(_ window: PixelWindow, level: Int, into target: UnsafeMutablePointer<Float>) {
            for row in 0..<window.height {
                for column in 0..<window.width {
                    target[row * window.width + column] = (window.x + column) % 2 == 0 ? -1 : 1
                }
            }
        }
    }

    private func ndvi() throws -> OutputLayer {
        var request = MosaicRequest()
        request.indices = ["ndvi"]
        return try OutputLayer.resolve(request)[0]
    }

    /// The palette entries of a PNG, read by GDAL.
    private func entries(_ png: [UInt8]) throws -> [UInt8] {
        let folder = try TestFolder()
        let path = folder.file("tile.png").path
        try Data(png).write(to: URL(fileURLWithPath: path))
        let file = try Dataset(opening: path)
        #expect(file.size == (256, 256))
        var pixels = [UInt8](repeating: 0, count: 256 * 256)
        let outcome = GDALRasterIO(
            try file.band(1), GF_Read, 0, 0, 256, 256, &pixels, 256, 256, GDALByte, 0, 0)
        expectEqual(outcome, CE_None)
        return pixels
    }

    @Test func aSampleHasTheValuesOfItsBox() throws {
        // The mosaic has 1° pixels from 0° on. The bounding box covers its four columns and two empty ones.
        let pixels = StripedMosaic(west: 0, columns: 4)
        let area = Area(west: -1, south: 0, east: 5, north: 6)
        let values = try MapTilePainter().sample(of: pixels, in: area)
        let middle = 128 * 256
        let row = [20, 63, 105, 148, 191, 233].map { (column: Int) -> Float in values[middle + column] }
        expectTrue(row[0].isNaN && row[5].isNaN)
        expectEqual(Array(row[1...4]), [-1, 1, -1, 1])
    }

    @Test func aHistogramLeavesOutliersAtItsEnds() {
        var values = (0..<10_000).map { (place: Int) -> Float in Float(place) / 10_000 }
        values += [.nan, 1e30, -.infinity]
        let histogram = ValueHistogram(values)
        expectEqual(histogram.counts.reduce(0, +), 10_001)
        expectTrue(abs(histogram.low - 0.001) < 1e-3 && abs(histogram.high - 0.999) < 1e-3)
        expectTrue(abs(histogram.usual[0] - 0.02) < 1e-3 && abs(histogram.usual[1] - 0.98) < 1e-3)
        #expect(ValueHistogram([.nan]).counts.isEmpty)
        let equal = ValueHistogram([3, 3, 3])
        expectTrue(equal.low < 3 && equal.high > 3 && equal.counts.max() == 3)
    }

    @Test func pixelsFallWhereTheyBelong() throws {
        // The mosaic begins at 0°, 0° and goes south-east: tile 8/8 of zoom 4 begins there too.
        let pixels = StripedMosaic(zoom: 4, columns: 300, rows: 100)
        let painter = MapTilePainter()
        let png = try unwrap(try painter.tile(zoom: 4, column: 8, row: 8, of: pixels, layer: try ndvi()))
        let entries = try entries(png)
        for (row, column) in [(0, 0), (0, 1), (50, 128), (99, 255), (99, 254)] {
            expectEqual(entries[row * 256 + column], (column % 2 == 0 ? 1 : 255), "\(row), \(column)")
        }
        // Below the mosaic's 100 rows there is nothing.
        #expect(entries[100 * 256..<256 * 256].allSatisfy { $0 == 0 })
    }

    /// A grid in degrees counts on past 180°, and that of a global raster may begin at 0°.
    @Test(arguments: [(178.0, 4), (0, 360)]) func bothSidesOfTheDateLineAreShown(west: Double, columns: Int)
        throws
    {
        let pixels = StripedMosaic(west: west, columns: columns)
        // Zoom 6 has 64 tiles of 5.6°; the equator lies between rows 31 and 32.
        for column in [0, 63] {
            let png = try unwrap(
                try MapTilePainter().tile(zoom: 6, column: column, row: 32, of: pixels, layer: try ndvi()))
            #expect(try entries(png)[column == 0 ? 5 : 250] != 0)
        }
        let world = try unwrap(
            try MapTilePainter().tile(zoom: 0, column: 0, row: 0, of: pixels, layer: try ndvi()))
        let row = try entries(world)[128 * 256..<129 * 256]
        expectTrue(row.first != 0 && row.last != 0)
        expectEqual(row.allSatisfy { $0 != 0 }, (columns == 360))
    }

    @Test func aTileBesideTheMosaicIsEmpty() throws {
        let pixels = StripedMosaic(zoom: 4, columns: 300, rows: 100)
        let painter = MapTilePainter()
        for (column, row) in [(7, 8), (8, 7), (10, 8), (8, 9)] {
            try expectEqual(
                painter.tile(zoom: 4, column: column, row: row, of: pixels, layer: try ndvi()), nil,
                "\(column), \(row)")
        }
        #expect(try entries(try painter.emptyTile()).allSatisfy { $0 == 0 })
    }

    @Test func aFarZoomShowsTheMosaicSmall() throws {
        // At zoom 1 the 300 × 100 pixels of zoom 4 are 37.5 × 12.5.
        let pixels = StripedMosaic(zoom: 4, columns: 300, rows: 100)
        let png = try unwrap(
            try MapTilePainter().tile(zoom: 1, column: 1, row: 1, of: pixels, layer: try ndvi()))
        let entries = try entries(png)
        expectTrue(entries[5 * 256 + 5] != 0 && entries[11 * 256 + 36] != 0)
        expectTrue(entries[13 * 256 + 5] == 0 && entries[5 * 256 + 38] == 0)
    }
}
