import Basics
import Products

/// Reports a path that holds no scene, such as notes, previews or an earlier mosaic matched by `scenes/*`. It
/// is skipped with a warning if the job has other scenes, and is an error otherwise.
package struct NotAScene: Codable, Error, CustomStringConvertible {
    /// The path as the user gave it.
    let address: String
    /// The error message for a request without other scenes.
    package let description: String
    /// The rasters of an earlier mosaic at this path, which are used if no other scene has their bands.
    var results: [SceneDraft] = []
    /// The bands of a raster that the request does not read.
    var bands: StoredBands?
    /// Why the summary lists the path as unused.
    var reason = noScene
    /// Whether the user may have expected the job to read it.
    var deservesWarning = true

    private static let noScene = "not a scene"
    static let otherBand = "no band that the job reads"

    init(_ address: String, _ description: String) {
        self.address = address
        self.description = description
    }

    /// Returns the error message with advice that covers the bands of all skipped rasters.
    func description(among strays: [NotAScene]) -> String {
        guard let bands else { return description }
        return description.replacing(
            StoredBands.advice(for: [bands]), with: StoredBands.advice(for: strays.compactMap(\.bands)))
    }

    /// Returns the warning about skipped paths, or nil if there are none.
    static func warning(about strays: [NotAScene]) -> String? {
        let groups = Dictionary(grouping: strays.filter(\.deservesWarning), by: \.reason)
        let sentences = groups.sorted { $0.key < $1.key }.map { reason, strays in
            let shown = strays.prefix(5).map(\.address.onOneLine).joined(separator: ", ")
            let more = strays.count > 5 ? " and \(strays.count - 5) more" : ""
            return "ignoring files and folders \(reason == noScene ? "that are not scenes" : "(\(reason))"): "
                + shown + more
        }
        return sentences.isEmpty ? nil : sentences.joined(separator: "; ")
    }

    /// An unreadable file with one of these extensions is an error, because a scene would be missing.
    private static let sceneExtensions: Set<String> = [
        "tif", "tiff", "jp2", "j2k", "img", "vrt", "dat", "bil", "bip", "bsq", "raw", "nc", "nc4", "hdf",
        "hdf4", "hdf5", "h4", "h5", "he5", "grb", "grib", "grib2", "ntf", "ers", "pix", "zip",
        "tar", "tgz", "gz", "bz2", "xz", "7z", "rar",
    ]
    /// Files with these extensions accompany scenes. They are not scenes, although GDAL reads some of them.
    private static let sidecarExtensions: Set<String> = [
        "txt", "md", "xml", "html", "htm", "pdf", "csv", "log", "png", "jpg", "jpeg", "gif", "kml", "kmz",
        "gml", "ovr", "aux", "hdr", "prj", "tfw", "pgw", "jgw", "wld", "qml", "md5", "safe", "gpkg", "shp",
    ]

    /// Returns whether a name is that of a file which only accompanies scenes.
    static func isSidecar(_ name: String) -> Bool {
        let fileExtension = name.split(separator: ".").last?.lowercased() ?? ""
        return name.hasPrefix(".") || fileExtension != "safe" && sidecarExtensions.contains(fileExtension)
            || ["json", "geojson", "msk", "idx", "dbf", "shx", "cpg", "yaml", "csvt"].contains(fileExtension)
    }

    /// Returns whether a name has the extension of a raster or an archive.
    static func hasSceneExtension(_ name: String) -> Bool {
        BandFolder.isContainer(name)
            || name.contains(".")
                && sceneExtensions.contains(name.split(separator: ".").last?.lowercased() ?? "")
    }

    /// Returns whether a file is unrelated rather than a damaged scene, by its name or else its contents.
    static func isStray(_ path: String, in files: SceneFiles) -> Bool {
        guard SourceAddress.isListable(path), SubdatasetName(path) == nil else { return false }
        let name = SourceAddress.name(of: path)
        let fileExtension = name.split(separator: ".").last?.lowercased() ?? ""
        if name.contains("."), sceneExtensions.contains(fileExtension) { return false }
        return sidecarExtensions.contains(fileExtension) || !files.isRaster(path)
    }
}
