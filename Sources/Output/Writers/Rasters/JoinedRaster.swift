import Basics
import CGDAL
import Files
import Foundation
public import Requests

/// Writes a GDAL virtual raster (VRT), which presents several raster files as one.
public enum JoinedRaster {
    /// Joins rasters that have the same CRS and pixel size. Files in or below the VRT's folder get relative
    /// paths, so they can be moved with it.
    ///
    /// - Parameters:
    ///   - bounds: left, bottom, right and top, or nil for the union of the files.
    ///   - item: describes the raster, which GDAL would leave without names, units and dates.
    /// - Throws: `RasterError` with GDAL's reason.
    public static func write(_ files: [String], to path: String, bounds: [Double]?, item: ResultItem?) throws
    {
        let extent = bounds.map { ["-te"] + $0.map { "\($0)" } } ?? []
        let outcome = GDALRuntime.capturing { () -> Bool in
            let options = StringList.with(extent) { GDALBuildVRTOptionsNew($0, nil) }
            defer { GDALBuildVRTOptionsFree(options) }
            let joined = StringList.withConstant(files) {
                GDALBuildVRT(path, Int32(files.count), nil, $0, options, nil)
            }
            guard let joined else { return false }
            defer { GDALClose(joined) }
            let name = URL(filePath: path).lastPathComponent
            for (key, value) in item?.tags(of: name) ?? [] { GDALSetMetadataItem(joined, key, value, nil) }
            for (number, band) in zip(0..<GDALGetRasterCount(joined), item?.bands(of: name) ?? []) {
                let target = GDALGetRasterBand(joined, number + 1)
                GDALSetDescription(target, band.name)
                if let unit = band.meaning.unit { GDALSetRasterUnitType(target, unit) }
            }
            return true
        }
        guard outcome.value, outcome.errors.isEmpty, FileManager.default.fileExists(atPath: path) else {
            let reason = outcome.errors.first.map { ": \($0.text.asReason)" } ?? ""
            throw RasterError("cannot write \(path)\(reason)")
        }
    }
}
