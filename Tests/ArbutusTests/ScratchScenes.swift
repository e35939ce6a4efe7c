import Basics
import CGDAL
import Files
import Foundation
import TestSupport
import Testing

/// A temporary folder in which a test writes valid or deliberately broken GeoTIFF scenes.
final class ScratchScenes {
    let path: String

    init() throws {
        path = FileManager.default.temporaryDirectory.path + "/arbutus-hostile-\(UUID().uuidString)"
        try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
    }

    deinit { Program.remove(path) }

    var out: String { path + "/out" }

    /// Returns the arguments of `arbutus run` for a scene whose two bands are red and near-infrared.
    func arguments(_ scene: String, _ more: String...) -> [String] {
        ["run", scene, "--bands", "red=1,nir=2", "--out", out, "--store", path + "/store"] + more
    }

    /// Files in the output folder, hidden ones too.
    var outputs: [String] {
        get throws {
            FileManager.default.fileExists(atPath: out)
                ? try FileManager.default.contentsOfDirectory(atPath: out).sorted() : []
        }
    }

    /// Writes a GeoTIFF of two bands with blocks of 256², 10 m, EPSG:32633, from (600000, 5100000).
    ///
    /// - Parameter transform: GDAL's geotransform.
    func write(
        _ name: String = "scene.tif", edge: Int = 64, bands: Int = 2, type: GDALDataType = GDT_UInt16,
        crs: Int32? = 32633, transform: [Double] = [600_000, 10, 0, 5_100_000, 0, -10]
    ) throws -> String {
        GDALRuntime.start()
        var options = CSLAddString(nil, "TILED=YES")
        options = CSLAddString(options, "COMPRESS=DEFLATE")
        defer { CSLDestroy(options) }
        let file = "\(path)/\(name)"
        let made = GDALCreate(
            GDALGetDriverByName("GTiff"), file, Int32(edge), Int32(edge), Int32(bands), type, options)
        let dataset = try unwrap(made)
        var transform = transform
        GDALSetGeoTransform(dataset, &transform)
        if let crs {
            let reference = OSRNewSpatialReference(nil)
            defer { OSRDestroySpatialReference(reference) }
            expectEqual(OSRImportFromEPSG(reference, crs), OGRERR_NONE)
            GDALSetSpatialRef(dataset, reference)
        }
        for number in 1...bands {
            // Noise compresses badly, so truncating the file cuts into the pixel data.
            var state = UInt64(number)
            var samples = [UInt16](repeating: 0, count: edge * edge)
            countUp(to: samples.count) { place in
                state = state &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
                samples[place] = UInt16(2000 + state >> 40 % 3000)
            }
            let status = GDALRasterIO(
                GDALGetRasterBand(dataset, Int32(number)), GF_Write, 0, 0, Int32(edge), Int32(edge), &samples,
                Int32(edge), Int32(edge), GDT_UInt16, 0, 0)
            expectEqual(status, CE_None)
        }
        GDALClose(dataset)
        return file
    }

    /// Truncates a file to a fraction of its size.
    func cut(_ file: String, to fraction: Double) throws {
        let bytes = try Data(contentsOf: URL(filePath: file))
        try bytes.prefix(Int(Double(bytes.count) * fraction)).write(to: URL(filePath: file))
    }
}
