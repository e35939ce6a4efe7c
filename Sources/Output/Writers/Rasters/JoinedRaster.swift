import Basics
import CGDAL
import Files
import Foundation

/// Writes a GDAL virtual raster (VRT), which presents several raster files as one.
public enum JoinedRaster {
    /// Joins rasters that have the same CRS and pixel size. Files in or below the VRT's folder get relative
    /// paths, so they can be moved with it.
    ///
    /// - Parameter bounds: left, bottom, right and top, or nil for the union of the files.
    /// - Throws: `RasterError` with GDAL's reason.
    public static func write(_ files: [String], to path: String, bounds: [Double]? = nil) throws {
        let extent = bounds.map { ["-te"] + $0.map { "\($0)" } } ?? []
        let outcome = GDALRuntime.capturing { () -> Bool in
            let options = StringList.with(extent) { GDALBuildVRTOptionsNew($0, nil) }
            defer { GDALBuildVRTOptionsFree(options) }
            let joined = StringList.withConstant(files) {
                GDALBuildVRT(path, Int32(files.count), nil, $0, options, nil)
            }
            return joined.map { GDALClose($0) } != nil
        }
        guard outcome.value, outcome.errors.isEmpty, FileManager.default.fileExists(atPath: path) else {
            let reason = outcome.errors.first.map { ": \($0.text.asReason)" } ?? ""
            throw RasterError("cannot write \(path)\(reason)")
        }
    }
}
