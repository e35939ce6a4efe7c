import Basics
import Foundation

/// Stops HDF5 from printing each failed call to standard error, which is a setting of each thread. The NetCDF
/// library makes hundreds of failing calls for any file, and silences only the first thread.
package enum HDF5Messages {
    private typealias Setter = @convention(c) (Int64, UnsafeRawPointer?, UnsafeRawPointer?) -> Int32
    private static let endings: Set = ["nc", "nc4", "h5", "hdf5", "he5"]
    /// The function is nil if GDAL was built without HDF5.
    private static let setPrinter = dlsym(nil, "H5Eset_auto2").map { unsafeBitCast($0, to: Setter.self) }

    /// Silences this thread if the library may read `path`. GDAL reports real errors by itself.
    package static func silence(for path: String) {
        let ending = path.split(separator: ".").last?.lowercased() ?? ""
        if endings.contains(ending) || SubdatasetName(path) != nil { silence() }
    }

    package static func silence() { _ = setPrinter?(0, nil, nil) }
}
