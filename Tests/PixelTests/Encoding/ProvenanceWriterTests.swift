import CGDAL
import Foundation
import TestSupport
import Testing

@testable import Basics
@testable import Projection
@testable import Writers

/// Tests the writer of `provenance.tif`, which records the source scene of each pixel.
struct ProvenanceWriterTests {
    /// Other jobs of a node push blocks out of GDAL's cache at any moment.
    @Test func theBytesDoNotDependOnGDALsCache() throws {
        let grid = Grid(
            crs: .wgs84, originX: 15, originY: 47, pixelWidth: 0.001, pixelHeight: 0.001, columns: 600,
            rows: 8)
        let files = try [false, true].map { isBusy in
            let path = NSTemporaryDirectory() + "arbutus-provenance-\(UUID().uuidString).tif"
            defer { unlink(path) }
            let writer = try ProvenanceWriter(
                path: path, called: path, grid: grid, layerNames: ["ndvi"], scenes: ["a"])
            for window in [
                PixelWindow(x: 0, y: 0, width: 512, height: 8),
                PixelWindow(x: 512, y: 0, width: 88, height: 8),
            ] {
                for band in 1...3 {
                    try writer.write(
                        [UInt16](repeating: UInt16(band), count: window.count), band: band, window: window)
                    while isBusy, GDALFlushCacheBlock() != 0 {}
                }
            }
            try writer.close()
            return try Data(contentsOf: URL(filePath: path))
        }
        expectEqual(files[0], files[1])
    }
}
