import CGDAL
import CISAL
import Foundation
import Platform

/// The versions of the libraries that affect how rasters are decoded and projected.
public struct LibraryVersions: Codable, Hashable, Sendable {
    /// GDAL's version, such as `3.6.2`.
    public let gdal: String
    public let proj: String
    /// The version of libtiff, if GDAL reports it.
    public let tiff: String?
    public let isal: String
    /// Whether GDAL can read JPEG 2000, as SAFE products hold it.
    public let readsJPEG2000: Bool

    /// Returns the versions that this process has loaded.
    public static func loaded() -> LibraryVersions {
        GDALRuntime.start()
        var (major, minor, patch): (Int32, Int32, Int32) = (0, 0, 0)
        OSRGetPROJVersion(&major, &minor, &patch)
        let tiff = GDALGetDriverByName("GTiff").flatMap { GDALGetMetadataItem($0, "LIBTIFF", nil) }
        return LibraryVersions(
            gdal: String(cString: GDALVersionInfo("RELEASE_NAME")), proj: "\(major).\(minor).\(patch)",
            // The text is `LIBTIFF, Version 4.5.0`, followed by copyright lines.
            tiff: tiff.flatMap {
                String(cString: $0).split(separator: "\n").first?.split(separator: " ").last
            }
            .map(String.init),
            isal: isal(in: ProcFile.loadedLibrary(beginning: "libisal")),
            readsJPEG2000: ["JP2OpenJPEG", "JP2KAK", "JP2ECW", "JP2MrSID"].contains { (name: String) in
                GDALGetDriverByName(name) != nil
            })
    }

    /// Derives ISA-L's version from its file name, as it has no function for that: `libisal.so.2.0.30` is
    /// 2.30. If the C headers agree, they supply the patch number.
    static func isal(in file: String?) -> String {
        let built = "\(ISAL_MAJOR_VERSION).\(ISAL_MINOR_VERSION).\(ISAL_PATCH_VERSION)"
        guard let match = file?.firstMatch(of: /\.so\.([0-9]+)\.[0-9]+\.([0-9]+)$/) else { return built }
        let loaded = "\(match.1).\(match.2)"
        return built.hasPrefix(loaded + ".") ? built : loaded
    }
}
