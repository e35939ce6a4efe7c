import Foundation
import Mosaic

/// Reads what people save from maps, tables and GPS devices, and writes files for them.
public enum EntryFile {
    /// A form of file.
    public enum Format: String, CaseIterable, Sendable {
        case geojson, csv, kml, gpx

        /// What HTTP calls it.
        public var mediaType: String {
            switch self {
            case .geojson: "application/geo+json"
            case .csv: "text/csv; charset=utf-8"
            case .kml: "application/vnd.google-earth.kml+xml"
            case .gpx: "application/gpx+xml"
            }
        }
    }

    /// The most bytes of a file.
    public static let sizeLimit = EntryLimits.bytes

    /// Reads GeoJSON, CSV with coordinates, KML, KMZ, GPX, GeoPackage and Shapefile; the content decides.
    ///
    /// - Parameters:
    ///   - name: the file's name, for messages.
    ///   - maps: reads GeoPackages and Shapefiles.
    /// - Throws: `EntryError` with the line or the element that is wrong.
    public static func read(_ bytes: [UInt8], name: String, maps: MapReader) throws -> ReadEntries {
        let name = String(name.tidyLine.prefix(100))
        do {
            guard bytes.count <= sizeLimit else {
                throw EntryError("it is larger than \(sizeLimit >> 20) MiB; split the file")
            }
            return try read(bytes, maps)
        } catch { throw EntryError("cannot read “\(name)”: \(error)") }
    }

    private static func read(_ bytes: [UInt8], _ maps: MapReader) throws -> ReadEntries {
        if let other = foreign(bytes) { throw EntryError(other) }
        if let files = MapFiles(bytes) { return try read([files], maps) }
        let isZip = bytes.starts(with: [0x50, 0x4B, 3, 4])
        switch isZip ? try ZipFile(bytes).content() : .text(bytes) {
        case .text(let text): return try readText(text)
        case .maps(let files): return try read(files, maps)
        }
    }

    private static func read(_ files: [MapFiles], _ maps: MapReader) throws -> ReadEntries {
        var collector = EntryCollector()
        for files in files { try collector.add(files, by: maps) }
        return try collector.finished("it has no features; export a layer that has some")
    }

    private static func readText(_ bytes: [UInt8]) throws -> ReadEntries {
        let file = try FileBytes(bytes)
        var collector = EntryCollector()
        if let warning = file.warning { collector.warn(warning) }
        switch file.text.first(where: { $0 > 0x20 }) {
        case nil: throw EntryError("it is empty")
        case UInt8(ascii: "{"), UInt8(ascii: "["): return try GeoJSONReader.read(file.text, collector)
        case UInt8(ascii: "<"): return try readMarkup(file.text, collector)
        default: return try TableReader.read(file.text, collector)
        }
    }

    private static func readMarkup(_ text: [UInt8], _ collector: EntryCollector) throws -> ReadEntries {
        let document = try XmlDocument(text)
        switch document.root.name.lowercased() {
        case "kml", "document", "folder", "placemark": return try KmlReader.read(document, collector)
        case "gpx": return try GpxReader.read(document, collector)
        case "html":
            throw EntryError("it is a web page; download the file itself, as GeoJSON, CSV, KML or GPX")
        case let name: throw EntryError("<\(name.prefix(40))> is not KML or GPX")
        }
    }

    /// Says what to do with well-known files of other kinds.
    private static func foreign(_ bytes: [UInt8]) -> String? {
        let kinds: [(start: [UInt8], reason: String)] = [
            ([0xD0, 0xCF, 0x11, 0xE0], "it is an Excel workbook; save it as CSV"),
            ([0xFF, 0xD8, 0xFF], "it is a photo; add it to an entry"),
            ([0x89, 0x50, 0x4E, 0x47], "it is a picture; add it to an entry, or as an overlay"),
            ([0x49, 0x49, 0x2A, 0], "it is a TIFF; add it as an overlay"),
            ([0x4D, 0x4D, 0, 0x2A], "it is a TIFF; add it as an overlay"),
            (Array("%PDF".utf8), "it is a PDF; use GeoJSON, CSV, KML or GPX"),
        ]
        return kinds.first { bytes.starts(with: $0.start) }?.reason
    }

    /// Writes entries as a file. Photos and overlays are no part of it.
    public static func write(_ entries: [Entry], as format: Format) -> [UInt8] {
        switch format {
        case .geojson: GeoJSONWriter.write(entries)
        case .csv: TableWriter.write(entries)
        case .kml: KmlWriter.write(entries)
        case .gpx: GpxWriter.write(entries)
        }
    }
}
