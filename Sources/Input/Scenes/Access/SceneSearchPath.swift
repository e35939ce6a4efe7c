/// Specifies a path or URL to search for scenes, and how deep to search it.
package struct SceneSearchPath: Codable, Sendable {
    enum Kind: Int, Codable {
        /// The request names the path, or a search has listed it.
        case named
        /// The path is a folder or an archive in a folder of scenes.
        case entry
        /// The path is a file in a folder of dated rasters.
        case raster
    }

    /// Scenes are found this many levels of folders below a named one.
    static let maxDepth = 2

    /// The path, which may be a signed URL.
    let path: String
    /// The path as it is shown in messages.
    let address: String
    var kind = Kind.named
    /// How many levels of folders below it are searched.
    var depth = Self.maxDepth
}
