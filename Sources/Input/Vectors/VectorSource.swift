import Basics
import CGDAL
import Features
import Files
import Formats
import Foundation
import Projection
import Threads

/// An opened vector file, through which the zones of zonal statistics (fields) and clip polygons are read.
/// `FeatureFile` parses text formats and archives; GDAL reads databases, and GeoJSON of any length.
struct VectorSource {
    enum Content {
        /// Files that GDAL has open.
        case files([VectorFile])
        /// GeoJSON, KML, GPX or a table, in UTF-8.
        case text([UInt8])
    }

    private(set) var content = Content.files([])
    /// Warnings for the user who supplied the file.
    private(set) var warnings: [String] = []
    /// Whether the file is a workbook or another zip archive, in which the requested layer names a worksheet
    /// or a member file.
    private(set) var isArchive = false
    private let choice: FeatureReadOptions

    /// Archives up to this size are unpacked in memory, and larger ones are read in place.
    private static let maxArchiveBytes = 16 << 20
    /// Parsing takes about this much memory for each byte of text, beside that of the shapes.
    private static let bytesPerTextByte = 4

    /// Reserves memory until the job is planned.
    static func reserve(_ bytes: Int) throws {
        try MemoryAccount.reserve(bytes, for: "reading the clip or the fields")
    }

    /// Opens a file, or inline GeoJSON given in place of an address.
    ///
    /// - Parameter option: the request option that named the file, for error messages.
    /// - Throws: `RasterError` when the file may not or cannot be read, or is too large.
    init(_ access: SourceAccess, for option: String, choice: FeatureReadOptions = FeatureReadOptions()) throws
    {
        self.choice = choice
        if access.address.hasPrefix("{") {
            try Self.reserve(Self.bytesPerTextByte * access.address.utf8.count)
            content = .text(Array(access.address.utf8))
            return
        }
        try access.fence.check(access.path, beside: SceneFence.vectorSideCars)
        try VirtualFile.refuseSpecial(access)
        guard let status = VirtualFile.status(access) else {
            // Attempting a read throws an error with the exact cause.
            _ = try VirtualFile.start(access, bytes: 1)
            throw RasterError("no such file; check `\(option)`")
        }
        guard !status.isFolder else {
            throw RasterError("it is a folder; give `\(option)` a file, such as a GeoJSON file")
        }
        ReadWatch.noteSideCars(of: access.path, endings: [".shp"])
        try access.use { try open(access.path, of: status.size, called: access.address, for: option) }
    }

    /// Opens a file that was uploaded.
    ///
    /// - Throws: `RasterError` with the reason and what to do.
    init(_ bytes: [UInt8], choice: FeatureReadOptions = FeatureReadOptions()) throws {
        self.choice = choice
        try take(bytes)
    }

    private mutating func open(_ path: String, of size: Int, called address: String, for option: String)
        throws
    {
        let start = try VirtualFile.start(path, called: address, bytes: 6000)
        let ending = path.lowercased().suffix(4)
        if start.starts(with: "PK".utf8), size > Self.maxArchiveBytes, let members = Self.maps(in: path) {
            for member in members { try open(map: member, for: option) }
        } else if VectorFileSet(start) != nil || start.starts(with: "fgb".utf8)
            || [".dbf", ".shx"].contains(ending)
        {
            try open(map: path, for: option)
        } else if Self.isJSON(start), size > VectorFile.maxBytes {
            guard LongGeometries.isReadByFeature(start) else {
                throw LongGeometries.tooLarge("\(VectorFile.maxBytes >> 20) MiB in one piece")
            }
            content = .files([try VectorFile(opening: path, for: option)])
        } else if size > FeatureFile.maxBytes {
            let kind = String(decoding: start, as: UTF8.self).contains("<kml") ? " of KML" : ""
            throw RasterError(
                "it is larger than \(FeatureFile.maxBytes >> 20) MiB\(kind); convert it: ogr2ogr new.gpkg "
                    + "FILE"
            )
        } else {
            try Self.reserve(size)
            let bytes = try VirtualFile.read(path, called: address, limit: FeatureFile.maxBytes)
            try take(bytes, limit: FeatureFile.maxBytes * (start.starts(with: "PK".utf8) ? 2 : 1))
        }
    }

    private mutating func take(_ bytes: [UInt8], limit: Int = FeatureFile.maxBytes) throws {
        isArchive = bytes.starts(with: [0x50, 0x4B, 3, 4])
        // The unpacked size is not known beforehand.
        let limit = isArchive ? MemoryBudget.shared.part(oneIn: 4, upTo: limit) : limit
        let unpacked = try MemoryAccount.holding(
            min(limit, bytes.count * (isArchive ? 100 : 1)), for: "unpacking the file"
        ) {
            try Self.convertingErrors { try FeatureFile.Content(bytes, limit: limit, choice: choice) }
        }
        switch unpacked {
        case .text(let text, let messages):
            try Self.reserve(Self.bytesPerTextByte * text.count)
            content = .text(text)
            warnings = messages
        case .maps(let all):
            content = .files(
                try all.map { name, parts in
                    for (_, bytes) in parts { try Self.reserve(2 * bytes.count) }
                    let file = try VectorFile.open(parts, warnings: &warnings)
                    if parts["shp"] != nil { file.title = name }
                    return file
                })
        }
    }

    /// Adds a file that GDAL reads in place.
    private mutating func open(map path: String, for option: String) throws {
        let name = path.prefix { $0 != "?" || Location(fileOf: path).isOnDisk }
        func sidecar(_ ending: String, bytes: Int) -> [UInt8]? {
            let names = [ending, ending.uppercased()].map {
                "\(name.dropLast(3))\($0)\(path[name.endIndex...])"
            }
            // GDAL itself reports a sidecar file that cannot be read.
            return names.first { VirtualFile.status($0)?.isSpecial == false }
                .flatMap { try? VirtualFile.start($0, bytes: bytes) }
        }
        let isShapefile = [".shp", ".dbf", ".shx"].contains(name.lowercased().suffix(4))
        let encoding =
            isShapefile
            ? DbfEncoding(dbf: sidecar("dbf", bytes: 16 << 20), cpg: sidecar("cpg", bytes: 100)) : nil
        warnings += encoding?.warnings ?? []
        guard case .files(let others) = content else { return }
        content = .files(
            others + [try VectorFile(opening: path, for: option, options: encoding?.options ?? [])])
    }

    /// The paths of the Shapefiles and GeoPackages in an archive, else of its only GeoJSON; nil without any.
    private static func maps(in archive: String) -> [String]? {
        let folder = Location(archive).opened(as: .zip, inBraces: true).path
        let listed = GDALRuntime.capturing { VSIReadDirRecursive(folder) }.value
        defer { CSLDestroy(listed) }
        let names = StringList.strings(listed).filter { !FeatureFile.isSystemFile($0) }.sorted()
        return [[".shp", ".gpkg"], [".geojson"]].lazy.map { endings in
            names.filter { endings.contains(where: $0.lowercased().hasSuffix) }.map { "\(folder)/\($0)" }
        }.first { !$0.isEmpty }
    }

    /// Whether a text is one object of JSON, as far as its beginning tells.
    static func isJSON(_ start: [UInt8]) -> Bool {
        let text = start.starts(with: [0xEF, 0xBB, 0xBF]) ? start.dropFirst(3) : start[...]
        return text.first { $0 > 0x20 } == UInt8(ascii: "{")
    }

    /// Runs `body` and converts a `FeatureError` to the `RasterError` that all readers here throw.
    static func convertingErrors<T>(_ body: () throws -> T) throws -> T {
        do { return try body() } catch let error as FeatureError { throw RasterError("\(error)") }
    }
}

extension VectorFile {
    /// The size limit of GeoJSON that is parsed at once, and of the GeoJSON in a plan.
    static let maxBytes = 64 << 20

    /// Opens a GeoPackage or Shapefile in memory.
    ///
    /// - Throws: `RasterError` with the reason and what to do.
    static func open(_ parts: VectorFileSet, warnings: inout [String]) throws -> VectorFile {
        let isShapefile = parts["shp"] != nil
        let folder = Location(.memory, "places-\(UUID().uuidString)").path
        var file: VectorFile?
        defer { if let file { file.folder = folder } else { VSIRmdirRecursive(folder) } }
        for (ending, bytes) in parts {
            let contents = ending == "gpkg" ? withoutLog(bytes, &warnings) : bytes
            guard copy(contents, to: "\(folder)/places.\(ending)") else {
                throw RasterError(
                    "its .\(ending) file is empty, or too large to fit in memory; export it again")
            }
        }
        let encoding = isShapefile ? DbfEncoding(dbf: parts["dbf"], cpg: parts["cpg"]) : nil
        warnings += encoding?.warnings ?? []
        // GDAL can rebuild a missing .shx index.
        let opened = try GDALRuntime.with("SHAPE_RESTORE_SHX", parts["shx"] == nil ? "YES" : "NO") {
            try VectorFile(
                "\(folder)/places.\(isShapefile ? "shp" : "gpkg")",
                driver: isShapefile ? "ESRI Shapefile" : "GPKG", options: encoding?.options ?? [])
        }
        if isShapefile, parts["dbf"] == nil {
            warnings.append("The feature names are in the .dbf file. Upload it together with the .shp file.")
        }
        file = opened
        return opened
    }

    /// Clears SQLite's write-ahead log (WAL) flag in the header of a GeoPackage. In WAL mode, the latest
    /// changes are in a separate file, without which SQLite would not open the database.
    private static func withoutLog(_ bytes: [UInt8], _ warnings: inout [String]) -> [UInt8] {
        guard bytes.count > 19, bytes[18] == 2 || bytes[19] == 2 else { return bytes }
        warnings.append(
            "If another program has the GeoPackage open, its latest changes are missing. Close it there, and "
                + "upload it again.")
        var bytes = bytes
        bytes[18] = 1
        bytes[19] = 1
        return bytes
    }

    /// - Throws: `RasterError` when GDAL could not read all of it.
    func checkFullyRead() throws {
        guard let complaint = errorMessages.first else { return }
        throw RasterError("GDAL cannot read all of it: \(complaint.asReason); repair it, or export it again")
    }
}

extension FeatureLayer {
    /// The layer's declared CRS, or WGS 84 by default.
    ///
    /// - Throws: `RasterError` when PROJ does not know it.
    var parsedCRS: CRS {
        get throws {
            // PROJ would open a grid file at any path.
            if let crs, crs.contains("../") || crs.contains(/[=",@](\.|~)?\//) {
                throw RasterError(
                    "its CRS definition refers to another file, which is not allowed; give the CRS as an "
                        + "EPSG code")
            }
            return try crs.map { try CoordinateSystem(text: $0).crs } ?? .wgs84
        }
    }
}

extension Feature {
    /// The feature's points, lines and polygons.
    var parts: [FeatureShape] { if case .shape(let shape) = geometry { shape.parts } else { [] } }

    func copyPolygons(to list: PolygonList) {
        for case .area(let rings) in parts where !rings.isEmpty {
            list.copy(rings.map { Ring(x: $0.map(\.longitude), y: $0.map(\.latitude)) })
        }
    }
}
