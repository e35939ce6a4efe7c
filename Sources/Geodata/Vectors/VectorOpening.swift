import Mosaic
import Raster

// The one way from a clip or fields, as a request names them, to GDAL.

extension VectorFile {
    /// Bytes of GeoJSON that are read whole, and of the text that a plan carries.
    static let maxBytes = 64 << 20
    /// Bytes of KML, which GDAL holds in memory several times over.
    static let maxKMLBytes = 128 << 20

    /// Opens GeoJSON, a GeoPackage, a Shapefile, KML or KMZ; an address that is GeoJSON itself is the text.
    ///
    /// - Parameter option: named the file.
    /// - Returns: also the text of GeoJSON, unless it is long.
    /// - Throws: `RasterError` when the file may not or cannot be read, or is too large.
    static func open(_ access: SourceAccess, for option: String) throws -> (file: VectorFile, text: String?) {
        func whole(_ text: String) throws -> (VectorFile, String?) {
            (try VectorFile(geoJSON: text, for: option), text)
        }
        if access.address.hasPrefix("{") { return try whole(access.address) }
        try access.fence.check(access.path, beside: SceneFence.besideVectors)
        try VirtualFile.refuseSpecial(access)
        guard let outer = VirtualFile.status(access) else {
            // Says why.
            _ = try VirtualFile.start(access, bytes: 1)
            throw RasterError("no such file; check `\(option)`")
        }
        guard !outer.isFolder else {
            throw RasterError("it is a folder; give `\(option)` a file, such as a GeoJSON file")
        }
        let name = access.path.lowercased()
        let isZip = name.hasSuffix(".zip") && !name.hasPrefix("/vsizip/")
        let path = isZip ? "/vsizip/\(access.path)" : access.path
        // Of an archive with one file, GDAL takes that file.
        if let status = isZip ? VirtualFile.status(path) : outer, !status.isFolder {
            let start = try VirtualFile.start(path, called: access.address, bytes: 6000)
            if name.hasSuffix("json") || isJSON(start) {
                if status.size <= maxBytes { return try whole(text(at: path, called: access.address)) }
                guard LongGeometries.isReadByFeature(start) else {
                    throw LongGeometries.tooLarge("\(maxBytes >> 20) MiB in one piece")
                }
            } else if try kmlBytes(path, start, status) > maxKMLBytes {
                throw RasterError(
                    "it has more than \(maxKMLBytes >> 20) MiB of KML; convert it: ogr2ogr new.gpkg FILE")
            }
        }
        return (try VectorFile(opening: path, for: option), nil)
    }

    private static func text(at path: String, called address: String) throws -> String {
        guard let text = String(ofFile: try VirtualFile.read(path, called: address, limit: maxBytes)) else {
            throw RasterError("it is not text; save it as GeoJSON in UTF-8, or as a GeoPackage")
        }
        return text
    }

    private static func isJSON(_ start: [UInt8]) -> Bool {
        if start.starts(with: [0xFF, 0xFE]) || start.starts(with: [0xFE, 0xFF]) { return true }
        let text = start.starts(with: [0xEF, 0xBB, 0xBF]) ? start.dropFirst(3) : start[...]
        return text.first { !" \t\r\n".utf8.contains($0) } == UInt8(ascii: "{")
    }

    /// 0 for a file that is neither KML nor KMZ.
    private static func kmlBytes(_ path: String, _ start: [UInt8], _ status: VirtualFile.Status) throws -> Int
    {
        guard path.lowercased().hasSuffix(".kmz"), start.starts(with: "PK".utf8) else {
            return String(decoding: start, as: UTF8.self).contains("<kml") ? status.size : 0
        }
        let folder = "/vsizip/{\(path)}"
        // What is damaged, GDAL has the words for.
        guard let names = try? VirtualFile.list(folder) else { return 0 }
        return names.filter { $0.lowercased().hasSuffix(".kml") }
            .reduce(0) { $0 + (VirtualFile.status("\(folder)/\($1)")?.size ?? 0) }
    }
}
