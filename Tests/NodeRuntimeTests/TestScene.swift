import CGDAL
import Foundation
import Requests
import TestSupport
import Testing

@testable import Files
@testable import Projection

/// Writes a test scene: a folder with synthetic bands B04 and B08, at 10 m in UTM zone 33.
enum TestScene {
    /// - Parameter hasSideCars: whether to store the georeferencing in `.aux.xml` sidecar files.
    static func write(_ path: String, columns: Int, rows: Int, hasSideCars: Bool = false) throws -> String {
        try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
        GDALRuntime.start()
        for (name, factor) in [("B04", 3), ("B08", 5)] {
            let driver = GDALGetDriverByName("GTiff")
            let created = StringList.with(hasSideCars ? ["PROFILE=BASELINE"] : []) {
                GDALCreate(driver, "\(path)/\(name).tif", Int32(columns), Int32(rows), 1, GDT_UInt16, $0)
            }
            let file = try unwrap(created)
            defer { GDALClose(file) }
            var transform = [600_000.0, 10, 0, 5_100_000, 0, -10]
            GDALSetGeoTransform(file, &transform)
            let crs = try CoordinateSystem(text: "EPSG:32633")
            withExtendedLifetime(crs) { _ = GDALSetSpatialRef(file, crs.handle) }
            // The samples repeat, and whole periods are copied much faster than they are computed.
            let period = (0..<4000).map { UInt16(1 + $0 * factor % 4000) }
            var samples: [UInt16] = []
            while samples.count < columns * rows { samples += period }
            let done = GDALRasterIO(
                GDALGetRasterBand(file, 1), GF_Write, 0, 0, Int32(columns), Int32(rows), &samples,
                Int32(columns), Int32(rows), GDT_UInt16, 0, 0)
            expectEqual(done, CE_None)
        }
        return path
    }

    /// Writes a scene and returns a request for its NDVI. A strip of a few rows gives many cheap tasks.
    static func request(_ path: String, columns: Int, rows: Int) throws -> MosaicRequest {
        var request = MosaicRequest()
        request.scenes = [try write(path, columns: columns, rows: rows)]
        request.indices = ["ndvi"]
        return request
    }

    /// Packs a folder into a zip archive.
    static func zip(_ folder: String, to archive: String) throws {
        GDALRuntime.start()
        let parent = (folder as NSString).deletingLastPathComponent
        let name = (folder as NSString).lastPathComponent
        for case let file as String in try #require(FileManager.default.enumerator(atPath: folder)) {
            guard let data = FileManager.default.contents(atPath: "\(parent)/\(name)/\(file)") else {
                continue
            }
            let out = try unwrap(VSIFOpenL("/vsizip/\(archive)/\(name)/\(file)", "wb"))
            VSIFWriteL([UInt8](data), 1, data.count, out)
            VSIFCloseL(out)
        }
    }
}
