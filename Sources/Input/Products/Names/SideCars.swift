import Glibc

/// Checks a folder for side-car files such as `.aux.xml` and `.ovr`. GDAL probes dozens of such names for
/// each raster that it opens, and one listing can show that none exists.
package enum SideCars {
    private static let tiff = ["tif", "tiff"]
    /// No side-car of a GeoTIFF has one of these extensions.
    private static let nonSideCarExtensions = Set(
        tiff + ["", "json", "geojson", "jp2", "jpg", "jpeg", "png"])
    private static let maxNames = 200_000

    package static func isTiff(_ path: String) -> Bool { tiff.contains(fileExtension(path)) }

    /// Returns whether a local folder certainly holds no side-car of a GeoTIFF.
    package static func areAbsent(in folder: String) -> Bool {
        guard let stream = opendir(folder) else { return false }
        defer { closedir(stream) }
        for _ in 0..<maxNames {
            errno = 0
            guard let entry = readdir(stream) else { return errno == 0 }
            let name = withUnsafePointer(to: &entry.pointee.d_name) {
                String(cString: UnsafeRawPointer($0).assumingMemoryBound(to: CChar.self))
            }
            guard nonSideCarExtensions.contains(fileExtension(name)) else { break }
        }
        return false
    }

    private static func fileExtension(_ name: String) -> String {
        name.utf8.lastIndex(of: UInt8(ascii: ".")).map { name[name.utf8.index(after: $0)...].lowercased() }
            ?? ""
    }
}
