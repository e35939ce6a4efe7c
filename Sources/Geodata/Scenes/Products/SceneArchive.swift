/// Archives in which providers deliver scenes: a zip of Sentinel-2's, a tar of Landsat's.
enum SceneArchive {
    private static let endings = [".zip", ".tar", ".tar.gz", ".tgz"]

    /// Whether a name is that of an archive in which scenes may lie.
    static func isNamed(_ name: String) -> Bool { ending(of: name) != nil }

    /// Whether a name is that of a tar, packed or not.
    static func isTar(_ name: String) -> Bool { ending(of: name).map { $0 != ".zip" } ?? false }

    /// What an archive is called without its ending; other names as they are.
    static func stem(_ name: String) -> String { String(name.dropLast(ending(of: name)?.count ?? 0)) }

    /// Of the names in a folder, Landsat's tars that are not unpacked beside them.
    static func landsat(among names: [String], unpacked folders: [String]) -> [String] {
        names.filter { isTar($0) && ProductFolder.isMeant($0) && !folders.contains(stem($0)) }
    }

    private static func ending(of name: String) -> String? {
        let lower = name.lowercased()
        return endings.first { lower.hasSuffix($0) }
    }
}
