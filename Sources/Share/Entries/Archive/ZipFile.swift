/// A zip file, as KMZ is one: its list of files, and the one of them with entries.
struct ZipFile {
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

    /// - Throws: `EntryError` when its list of files is damaged.
    init(_ bytes: [UInt8]) throws {
        self.bytes = bytes
        // The list's end stands behind it, before a comment of up to 64 KiB.
        let tail = bytes.suffix(22 + 65_535)
        guard
            let end = tail.indices.reversed().first(where: { tail[$0...].starts(with: [0x50, 0x4B, 5, 6]) }),
            let count = number(end + 10, 2), var at = number(end + 16, 4)
        else { throw EntryError("the archive is damaged or incomplete") }
        for _ in 0..<count {
            guard bytes.dropFirst(at).starts(with: [0x50, 0x4B, 1, 2]), let method = number(at + 10, 2),
                let size = number(at + 20, 4), let nameSize = number(at + 28, 2),
                let extra = number(at + 30, 2),
                let comment = number(at + 32, 2), let start = number(at + 42, 4)
            else { throw EntryError("the archive's list of files is damaged") }
            let name = String(decoding: bytes.dropFirst(at + 46).prefix(nameSize), as: UTF8.self)
            items.append(Item(name: name, method: method, packedSize: size, start: start))
            at += 46 + nameSize + extra + comment
        }
    }

    private func number(_ place: Int, _ size: Int) -> Int? {
        guard place >= 0, place + size <= bytes.count else { return nil }
        return (0..<size).reduce(0) { $0 | Int(bytes[place + $1]) << (8 * $1) }
    }

    /// What of an archive is read.
    enum Content {
        /// A file of text.
        case text([UInt8])
        /// Shapefiles and GeoPackages, each with the files that belong to it.
        case maps([MapFiles])
    }

    /// The first file with entries, in a KMZ its KML; or all Shapefiles and GeoPackages.
    func content() throws -> Content {
        // A Mac adds files about files.
        let files = items.filter { !$0.name.hasPrefix("__MACOSX") && !$0.fileName.hasPrefix("._") }
        func first(_ endings: [String]) throws -> Content? {
            for ending in endings {
                if let item = files.first(where: { $0.ending == ending }) { return .text(try unpack(item)) }
            }
            return nil
        }
        if let text = try first(["kml"]) { return text }
        let maps = try self.maps(files)
        if !maps.isEmpty { return .maps(maps) }
        if let text = try first(["gpx", "geojson", "json", "csv"]) { return text }
        if files.contains(where: { $0.name == "xl/workbook.xml" }) {
            throw EntryError("it is an Excel workbook; save it as CSV")
        }
        throw EntryError("the archive has no Shapefile, GeoPackage, KML, GPX, GeoJSON or CSV file")
    }

    private func maps(_ files: [Item]) throws -> [MapFiles] {
        var room = EntryLimits.bytes
        func unpacked(_ item: Item) throws -> [UInt8] {
            let bytes = try unpack(item, limit: room)
            room -= bytes.count
            return bytes
        }
        return try files.filter { ["shp", "gpkg"].contains($0.ending) }.map { main in
            guard main.ending == "shp" else { return ["gpkg": try unpacked(main)] }
            var parts: MapFiles = [:]
            for item in files where item.stem == main.stem && MapFiles.shapeParts.contains(item.ending) {
                parts[item.ending] = try unpacked(item)
            }
            return parts
        }
    }

    private func unpack(_ item: Item, limit: Int = EntryLimits.bytes) throws -> [UInt8] {
        guard let nameSize = number(item.start + 26, 2), let extra = number(item.start + 28, 2) else {
            throw EntryError("the archive is damaged or incomplete")
        }
        let packed = bytes.dropFirst(item.start + 30 + nameSize + extra).prefix(item.packedSize)
        guard packed.count == item.packedSize else {
            throw EntryError("the archive is damaged or incomplete")
        }
        switch item.method {
        case 0: return Array(packed)
        case 8: return try ZipInflater.unpack(Array(packed), limit: limit)
        default: throw EntryError("the archive uses an unsupported compression method; unpack it first")
        }
    }
}
