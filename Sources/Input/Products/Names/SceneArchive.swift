/// Recognises the archives in which scenes are delivered, such as Sentinel-2 zips and Landsat tars.
package enum SceneArchive {
    private static let extensions = [".zip", ".tar", ".tar.gz", ".tgz"]

    /// Returns whether a name has the extension of a supported archive.
    package static func hasArchiveExtension(_ name: String) -> Bool { ending(of: name) != nil }

    /// Returns whether a name is that of a tar file, compressed or not.
    package static func isTar(_ name: String) -> Bool { ending(of: name).map { $0 != ".zip" } ?? false }

    /// Returns a name without its archive extension, if it has one.
    package static func stem(_ name: String) -> String { String(name.dropLast(ending(of: name)?.count ?? 0)) }

    /// Returns the Landsat tar files that have no unpacked folder beside them.
    package static func landsat(among names: [String], unpacked folders: [String]) -> [String] {
        names.filter { isTar($0) && ProductFolder.isProductName($0) && !folders.contains(stem($0)) }
    }

    private static func ending(of name: String) -> String? {
        let lower = name.lowercased()
        return extensions.first { lower.hasSuffix($0) }
    }
}
