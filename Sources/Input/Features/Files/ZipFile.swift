import Basics

/// Extracts the vector data from a zip archive in memory, such as a KMZ, a zipped Shapefile or a workbook.
struct ZipFile {
    /// The signature at the start of a zip file.
    static let start: [UInt8] = [0x50, 0x4B, 3, 4]

    private struct Item {
        var name: String
        var member: ZipReader.Member

        /// The name without its folders; some programs separate them as Windows does.
        var fileName: Substring {
            name[(name.lastIndex { "/\\".contains($0) }.map(name.index(after:)) ?? name.startIndex)...]
        }
        /// The file extension in lower case.
        var ending: String {
            fileName.contains(".") ? fileName.split(separator: ".").last?.lowercased() ?? "" : ""
        }
        /// The path without the extension, in lower case: Shapefiles come as `A.shp` with `a.DBF`.
        var stem: String { String(name.lowercased().dropLast(ending.count + 1)) }
    }

    private static let damaged = FeatureError("the archive is damaged or incomplete")
    private let reader: ZipReader
    private let items: [Item]

    /// - Throws: `FeatureError` when its list of files is damaged.
    init(_ bytes: [UInt8]) throws {
        reader = ZipReader(size: bytes.count) { Array(bytes[$0]) }
        var members: [ZipReader.Member] = []
        do { try reader.forEachMember { members.append($0) } } catch { throw Self.damaged }
        items = members.map { Item(name: String(decoding: $0.name, as: UTF8.self), member: $0) }
    }

    /// Returns a workbook's sheet, or all Shapefiles and GeoPackages, or else the first file with features.
    /// For a KMZ, that is its KML.
    ///
    /// - Parameter limit: bytes that may be unpacked.
    func content(limit: Int, choice: FeatureReadOptions, isNestedArchive: Bool = false) throws
        -> FeatureFile.Content
    {
        let files = items.filter { !FeatureFile.isSystemFile($0.name) }
        if files.contains(where: { $0.name == "xl/workbook.xml" }) {
            var remainingBytes = limit
            return try Workbook { name in
                let bytes = try files.first { $0.name.lowercased() == name.lowercased() }.map {
                    try unpack($0, limit: remainingBytes)
                }
                remainingBytes -= bytes?.count ?? 0
                return bytes
            }.content(limit: limit, choice: choice)
        }
        let maps = files.contains { $0.name == "doc.kml" } ? [] : try self.maps(files, limit: limit)
        if !maps.isEmpty { return .maps(maps) }
        let endings = ["kml", "gpx", "geojson", "json", "csv"] + (isNestedArchive ? [] : ["kmz", "xlsx"])
        let candidates = endings.flatMap { ending in files.filter { $0.ending == ending } }
        // If the archive holds only a workbook, the requested layer names a sheet rather than a file.
        let isWorkbook = candidates.map(\.ending) == ["xlsx"]
        let readable =
            isWorkbook || candidates.isEmpty ? candidates : try choice.layers(of: candidates, name: \.name)
        var nestedChoice = choice
        if !isWorkbook { nestedChoice.layer = nil }
        guard let item = readable.first(where: { $0.name == "doc.kml" }) ?? readable.first else {
            if files.contains(where: { ["content.xml", "xl/workbook.bin"].contains($0.name) }) {
                throw FeatureError("it is a spreadsheet of another format; save it as .xlsx or CSV")
            }
            throw FeatureError("the archive has no Shapefile, GeoPackage, KML, GPX, GeoJSON or CSV file")
        }
        let bytes = try unpack(item, limit: limit)
        let content =
            bytes.starts(with: Self.start) && !isNestedArchive
            ? try ZipFile(bytes).content(limit: limit, choice: nestedChoice, isNestedArchive: true)
            : try FeatureFile.Content(text: bytes)
        guard readable.count > 1, case .text(let text, let warnings) = content else { return content }
        let name = item.name.tidyLine.prefix(100)
        return .text(
            text,
            warnings: warnings + ["Only “\(name)” was read (1 of \(readable.count) files in the archive)."])
    }

    private func maps(_ files: [Item], limit: Int) throws -> [(name: String, files: VectorFileSet)] {
        var remainingBytes = limit
        func unpacked(_ item: Item) throws -> [UInt8] {
            let bytes = try unpack(item, limit: remainingBytes)
            remainingBytes -= bytes.count
            return bytes
        }
        return try files.filter { ["shp", "gpkg"].contains($0.ending) }.map { main in
            guard main.ending == "shp" else { return (main.name, ["gpkg": try unpacked(main)]) }
            var parts: VectorFileSet = [:]
            for item in files
            where item.stem == main.stem && VectorFileSet.shapefileExtensions.contains(item.ending) {
                parts[item.ending] = try unpacked(item)
            }
            return (main.name, parts)
        }
    }

    private func unpack(_ item: Item, limit: Int) throws -> [UInt8] {
        guard let packed = try? reader.storedBytes(of: item.member) else { throw Self.damaged }
        switch item.member.method {
        case 0: return packed
        case 8: return try ZipInflater.unpack(packed, limit: limit)
        default: throw FeatureError("the archive uses an unsupported compression method; unpack it first")
        }
    }
}

extension FeatureFile {
    /// Returns whether an archive member is a macOS metadata file or an Excel lock file.
    public static func isSystemFile(_ path: String) -> Bool {
        let parts = path.split { "/\\".contains($0) }
        return parts.contains("__MACOSX") || ["._", "~$"].contains { parts.last?.hasPrefix($0) == true }
    }
}
