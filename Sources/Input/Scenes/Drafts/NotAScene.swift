import Mosaic
import Raster

/// A path that holds no scene, such as a pattern like `scenes/*` catches beside them: notes, previews, an
/// earlier mosaic. Among scenes it is passed over and named; alone it is the error.
struct NoScene: Codable, Error, CustomStringConvertible {
    /// As the user gave it.
    let address: String
    /// The sentence for a request that has nothing else.
    let description: String
    /// Of an earlier mosaic: its rasters, for a job whose other scenes lack their bands.
    var results: [SceneDraft] = []

    init(_ address: String, _ description: String) {
        self.address = address
        self.description = description
    }

    /// What a reader is told of the paths that were passed over; nil when there are none.
    static func warning(about strays: [NoScene]) -> String? {
        guard !strays.isEmpty else { return nil }
        let shown = strays.prefix(5).map(\.address.onOneLine).joined(separator: ", ")
        let more = strays.count > 5 ? " and \(strays.count - 5) more" : ""
        return "ignoring files and folders that are not scenes: \(shown)\(more)"
    }

    /// Formats that data have and notes and previews have not: one of these that cannot be read is a scene
    /// that would be missing.
    private static let scenes: Set<String> = [
        "tif", "tiff", "jp2", "j2k", "img", "vrt", "dat", "bil", "bip", "bsq", "raw", "nc", "nc4", "hdf",
        "hdf4", "hdf5", "h4", "h5", "he5", "grb", "grib", "grib2", "ntf", "ers", "pix", "zip",
        "tar", "tgz", "gz", "bz2", "xz", "7z", "rar",
    ]
    /// Formats of what lies beside scenes, though GDAL reads some of them.
    private static let others: Set<String> = [
        "txt", "md", "xml", "html", "htm", "pdf", "csv", "log", "png", "jpg", "jpeg", "gif", "kml", "kmz",
        "gml", "ovr", "aux", "hdr", "prj", "tfw", "pgw", "jgw", "wld", "qml", "md5", "safe", "gpkg", "shp",
    ]

    /// Whether a file that gives no scene is none, and no damaged one: by its name, else by its contents.
    static func isStray(_ path: String, in files: SceneFiles) -> Bool {
        guard SourceAddress.isLocal(path), SubdatasetName(path) == nil else { return false }
        let name = SourceAddress.name(of: path)
        let ending = name.split(separator: ".").last?.lowercased() ?? ""
        if name.contains("."), scenes.contains(ending) { return false }
        return others.contains(ending) || !files.isRaster(path)
    }
}
