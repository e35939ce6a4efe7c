/// A path at which scenes are looked for.
struct ScenePlace: Codable, Sendable {
    enum Kind: Int, Codable {
        /// The request names it, or a search has listed it.
        case named
        /// It is a folder or an archive in a folder of scenes.
        case entry
        /// It is a file in a folder of dated rasters.
        case raster
    }

    /// Scenes are found this many levels of folders below a named one.
    static let maxDepth = 2

    /// The path may have a signature.
    let path: String
    /// What messages call it.
    let address: String
    var kind = Kind.named
    /// How many levels of folders below it are searched.
    var depth = Self.maxDepth
}
