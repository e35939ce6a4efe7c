import Foundation

/// HDF5 prints each call that fails on standard error, unless it is told not to on that very thread. NetCDF's
/// library tries hundreds that fail in any file, and tells it only on the thread that comes first.
package enum HDF5Messages {
    private typealias Setter = @convention(c) (Int64, UnsafeRawPointer?, UnsafeRawPointer?) -> Int32
    private static let endings: Set = ["nc", "nc4", "h5", "hdf5", "he5"]
    /// The library comes with GDAL, or not at all.
    private static let setPrinter = dlsym(nil, "H5Eset_auto2").map { unsafeBitCast($0, to: Setter.self) }

    /// Silences this thread if the library may read `path`. GDAL reports real errors by itself.
    package static func silence(for path: String) {
        let ending = path.split(separator: ".").last?.lowercased() ?? ""
        if endings.contains(ending) || SubdatasetName(path) != nil { silence() }
    }

    static func silence() { _ = setPrinter?(0, nil, nil) }
}
