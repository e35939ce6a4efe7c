import CGDAL
import Foundation

/// A file that shows the rasters of several others as one (GDAL's VRT).
public enum JoinedRaster {
    /// Joins rasters of one coordinate system and pixel size. Files in the folder of the new one, or below
    /// it, may move together with it.
    ///
    /// - Parameter bounds: left, bottom, right and top; nil: those of the files together.
    /// - Throws: `RasterError` with GDAL's reason.
    public static func write(_ files: [String], to path: String, bounds: [Double]? = nil) throws {
        let extent = bounds.map { ["-te"] + $0.map { "\($0)" } } ?? []
        let made = GDALRuntime.capturing { () -> Bool in
            let options = StringList.with(extent) { GDALBuildVRTOptionsNew($0, nil) }
            defer { GDALBuildVRTOptionsFree(options) }
            let joined = StringList.withConstant(files) {
                GDALBuildVRT(path, Int32(files.count), nil, $0, options, nil)
            }
            return joined.map { GDALClose($0) } != nil
        }
        guard made.value, made.complaints.isEmpty, FileManager.default.fileExists(atPath: path) else {
            let reason = made.complaints.first.map { ": \($0.words.asReason)" } ?? ""
            throw RasterError("cannot write \(path)\(reason)")
        }
    }
}
