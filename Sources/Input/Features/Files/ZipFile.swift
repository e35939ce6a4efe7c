/// A zip file, as KMZ is one: its list of files, and those of them with features.
struct ZipFile {
    /// How it begins.
    static let start: [UInt8] = [0x50, 0x4B, 3, 4]

    private struct Item {
        var name: String
        var method: Int
        var packedSize: Int
        /// Where the file begins in the archive.
        var start: Int

        /// The name without its folders; some programs separate them as Windows does.
        var fileName: Substring {
            name[(name.lastIndex { "/\\".contains($0) }.map(name.index(after:)) ?? name.startIndex)...]
        }
        /// What stands behind the last dot, in small letters.
        var ending: String {
            fileName.contains(".") ? fileName.split(separator: ".").last?.lowercased() ?? "" : ""
        }
        /// The path without the ending, in small letters: Shapefiles come as `A.shp` with `a.DBF`.
        var stem: String { String(name.lowercased().dropLast(ending.count + 1)) }
    }

    private let bytes: [UInt8]
    private var items: [Item] = []

    /// - Throws: `FeatureError` when its list of files is damaged.
    init(_ bytes: [UInt8]) throws {
        self.bytes = bytes
        // The list's end stands behind it, before a comment of up to 64 KiB.
        let tail = bytes.suffix(22 + 65_535)
        guard
            let end = tail.indices.reversed().first(where: { tail[$0...].starts(with: [0x50, 0x4B, 5, 6]) }),
            let count = number(end + 10, 2), var at = number(end + 16, 4)
        else { throw FeatureError("the archive is damaged or incomplete") }
        for _ in 0..<count {
            guard bytes.dropFirst(at).starts(with: [0x50, 0x4B, 1, 2]), let method = number(at + 10, 2),
                let size = number(at + 20, 4), let nameSize = number(at + 28, 2),
                let extra = number(at + 30, 2),
                let comment = number(at + 32, 2), let start = number(at + 42, 4)
            else { throw FeatureError("the archive's list of files is damaged") }
            let name = String(decoding: bytes.dropFirst(at + 46).prefix(nameSize), as: UTF8.self)
            items.append(Item(name: name, method: method, packedSize: size, start: start))
            at += 46 + nameSize + extra + comment
        }
    }

    private func number(_ place: Int, _ size: Int) -> Int? {
        guard place >= 0, place + size <= bytes.count else { return nil }
        return (0..<size).reduce(0) { $0 | Int(bytes[place + $1]) << (8 * $1) }
    }

    /// The first file with features, in a KMZ its KML; or all Shapefiles and GeoPackages; or a workbook's
    /// sheet.
    ///
    /// - Parameter limit: bytes that may be unpacked.
    func content(limit: Int, choice: FeatureChoice, isInner: Bool = false) throws -> FeatureFile.Content {
        let files = items.filter { !FeatureFile.isClutter($0.name) }
        if files.contains(where: { $0.name == "xl/workbook.xml" }) {
            var room = limit
            return try Workbook { name in
                let bytes = try files.first { $0.name.lowercased() == name.lowercased() }.map {
                    try unpack($0, limit: room)
                }
                room -= bytes?.count ?? 0
                return bytes
            }.content(limit: limit, choice: choice)
        }
        let maps = files.contains { $0.name == "doc.kml" } ? [] : try self.maps(files, limit: limit)
        if !maps.isEmpty { return .maps(maps) }
        let endings = ["kml", "gpx", "geojson", "json", "csv"] + (isInner ? [] : ["kmz", "xlsx"])
        let all = endings.flatMap { ending in files.filter { $0.ending == ending } }
        // The layers of a lone workbook are its sheets.
        let isBook = all.map(\.ending) == ["xlsx"]
        let readable = isBook || all.isEmpty ? all : try choice.layers(of: all, name: \.name)
        var inner = choice
        if !isBook { inner.layer = nil }
        guard let item = readable.first(where: { $0.name == "doc.kml" }) ?? readable.first else {
            if files.contains(where: { ["content.xml", "xl/workbook.bin"].contains($0.name) }) {
                throw FeatureError("it is a spreadsheet of another format; save it as .xlsx or CSV")
            }
            throw FeatureError("the archive has no Shapefile, GeoPackage, KML, GPX, GeoJSON or CSV file")
        }
        let bytes = try unpack(item, limit: limit)
        let content =
            bytes.starts(with: Self.start) && !isInner
            ? try ZipFile(bytes).content(limit: limit, choice: inner, isInner: true)
            : try FeatureFile.Content(text: bytes)
        guard readable.count > 1, case .text(let text, let warnings) = content else { return content }
        let name = item.name.tidyLine.prefix(100)
        return .text(
            text, warnings: warnings + ["Of \(readable.count) files in the archive, “\(name)” was read."])
    }

    private func maps(_ files: [Item], limit: Int) throws -> [(name: String, files: MapFiles)] {
        var room = limit
        func unpacked(_ item: Item) throws -> [UInt8] {
            let bytes = try unpack(item, limit: room)
            room -= bytes.count
            return bytes
        }
        return try files.filter { ["shp", "gpkg"].contains($0.ending) }.map { main in
            guard main.ending == "shp" else { return (main.name, ["gpkg": try unpacked(main)]) }
            var parts: MapFiles = [:]
            for item in files where item.stem == main.stem && MapFiles.shapeParts.contains(item.ending) {
                parts[item.ending] = try unpacked(item)
            }
            return (main.name, parts)
        }
    }

    private func unpack(_ item: Item, limit: Int) throws -> [UInt8] {
        guard let nameSize = number(item.start + 26, 2), let extra = number(item.start + 28, 2) else {
            throw FeatureError("the archive is damaged or incomplete")
        }
        let packed = bytes.dropFirst(item.start + 30 + nameSize + extra).prefix(item.packedSize)
        guard packed.count == item.packedSize else {
            throw FeatureError("the archive is damaged or incomplete")
        }
        switch item.method {
        case 0: return Array(packed)
        case 8: return try ZipInflater.unpack(Array(packed), limit: limit)
        default: throw FeatureError("the archive uses an unsupported compression method; unpack it first")
        }
    }
}

extension FeatureFile {
    /// Whether a member of an archive is one of the files about files that a Mac adds, or Excel's lock.
    public static func isClutter(_ path: String) -> Bool {
        let parts = path.split { "/\\".contains($0) }
        return parts.contains("__MACOSX") || ["._", "~$"].contains { parts.last?.hasPrefix($0) == true }
    }
}
