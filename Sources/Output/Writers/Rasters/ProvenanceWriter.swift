public import Basics
import CGDAL
import Files
import Projection
import Requests

/// Writes `provenance.tif` as a tiled, deflate-compressed GeoTIFF through GDAL. Each output has three uint16
/// bands: the pixel's scene (numbered from 1 in plan order; the scene count for `mean`, `median`, `quartile`
/// and `count`; 0 for nodata), its date (days since 1970-01-01; 0 if unknown) and its `Reason`. It is not
/// thread-safe.
public final class ProvenanceWriter {
    private let path: String
    private var handle: GDALDatasetH?

    /// - Parameters:
    ///   - path: the file to create or replace.
    ///   - called: the file's name in error messages.
    ///   - scenes: names in plan order, kept as metadata.
    /// - Throws: `RasterError` when it cannot be made.
    public init(path: String, called: String, grid: Grid, layerNames: [String], scenes: [String]) throws {
        self.path = called
        let options = [
            "TILED=YES", "BLOCKXSIZE=512", "BLOCKYSIZE=512", "COMPRESS=DEFLATE", "INTERLEAVE=BAND",
            "BIGTIFF=IF_SAFER", "SPARSE_OK=TRUE",
        ]
        let made = GDALRuntime.capturing {
            StringList.with(options) {
                GDALCreate(
                    GDALGetDriverByName("GTiff"), path, Int32(grid.columns), Int32(grid.rows),
                    Int32(layerNames.count * 3), GDT_UInt16, $0)
            }
        }
        guard let handle = made.value else {
            throw RasterError("cannot write \(called): \(made.message ?? "GDAL gave no reason"); check `out`")
        }
        self.handle = handle
        var transform = [grid.originX, grid.pixelWidth, 0, grid.originY, 0, -grid.pixelHeight]
        GDALSetGeoTransform(handle, &transform)
        let system = try CoordinateSystem(grid.crs)
        withExtendedLifetime(system) { _ = GDALSetSpatialRef(handle, system.handle) }
        for (number, name) in scenes.enumerated() {
            GDALSetMetadataItem(handle, "SCENE_\(number + 1)", name, nil)
        }
        for reason in Reason.allCases {
            GDALSetMetadataItem(handle, "REASON_\(Self.number(of: reason.rawValue))", "\(reason)", nil)
        }
        for (number, name) in layerNames.enumerated() {
            for (offset, what) in ["scene", "date", "reason"].enumerated() {
                GDALSetDescription(
                    GDALGetRasterBand(handle, Int32(number * 3 + offset + 1)), "\(name) \(what)")
            }
        }
    }

    deinit { if let handle { GDALClose(handle) } }

    /// Returns the code of a `Reason` in the file. `outside` is 0, because blocks that no scene covers have
    /// no task, are omitted from the file, and read as 0.
    public static func number(of reason: UInt8) -> UInt16 {
        switch Reason(rawValue: reason) {
        case .outside: 0
        case .valid: 1
        default: UInt16(reason)
        }
    }

    /// Writes `window.count` values, row by row, to a band (from 1).
    ///
    /// - Throws: `RasterError` (disk full).
    public func write(_ values: [UInt16], band: Int, window: PixelWindow) throws {
        precondition(values.count == window.count, "\(values.count) values for \(window)")
        var values = values
        let outcome = GDALRuntime.capturing {
            let written = GDALRasterIO(
                GDALGetRasterBand(handle, Int32(band)), GF_Write, Int32(window.x), Int32(window.y),
                Int32(window.width), Int32(window.height), &values, Int32(window.width), Int32(window.height),
                GDT_UInt16, 0, 0)
            // GDAL's cache is process-wide, so without a flush the block order would depend on other jobs.
            return written == CE_None ? GDALFlushRasterCache(GDALGetRasterBand(handle, Int32(band))) : written
        }
        try check(outcome.value == CE_None ? outcome.message : outcome.message ?? "GDAL gave no reason")
    }

    /// Ends the file.
    ///
    /// - Throws: `RasterError` (disk full).
    public func close() throws {
        guard let handle else { return }
        self.handle = nil
        try check(GDALRuntime.capturing { GDALClose(handle) }.message)
    }

    private func check(_ message: String?) throws {
        guard let message else { return }
        throw RasterError(
            "cannot write \(path): \(message); free some space, or choose another folder with `out`")
    }
}
