import ArgumentParser
import Basics
import Client
import Entries
import Foundation
import Requests

/// The options with which `arbutus share list` and `arbutus share get` select map entries. These commands and
/// `arbutus share put` follow.
struct EntryFilterOptions: ParsableArguments {
    @Option(
        parsing: .unconditional,
        help: ArgumentHelp(
            "Bounding box in degrees. If west > east, the box crosses the 180° meridian.",
            valueName: "w,s,e,n"))
    var bbox: String?

    @Option(help: ArgumentHelp("Day, month or period, such as 2024-07 or 2024-07-01/..", valueName: "period"))
    var date: String?

    @Option(help: ArgumentHelp("Kind of entry: point, line, area or overlay.", valueName: "kind"))
    var kind: String?

    @Option(help: ArgumentHelp("Creator of the entry.", valueName: "name"))
    var creator: String?

    @Option(help: ArgumentHelp("Words to search for in the name or the note.", valueName: "words"))
    var text: String?

    /// Returns the filter as query parameters of the HTTP API.
    ///
    /// - Throws: `RequestError` for an invalid area or period.
    func filter() throws -> [String: String] {
        if let bbox { _ = try ArgumentText.numbers(bbox, option: "--bbox", form: "W,S,E,N") }
        if let date { _ = try DateRange(date) }
        let parameters = ["bbox": bbox, "datetime": date, "kind": kind, "creator": creator, "q": text]
        return parameters.compactMapValues { $0 }
    }
}

struct ShareListCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "list", abstract: "Lists the entries on the map, newest first.")

    @OptionGroup(title: "Filter") var options: EntryFilterOptions
    @OptionGroup(title: "Cluster") var cluster: ClientOptions

    @Option(help: "Maximum number of entries, up to 10000.")
    var limit = 100

    @Flag(help: "Write the entries as GeoJSON to stdout.")
    var json = false

    mutating func run() throws {
        guard (1...10_000).contains(limit) else {
            throw RequestError("invalid value \(limit) for --limit: use 1 to 10000")
        }
        var filter = try options.filter()
        filter["limit"] = "\(limit)"
        let (entries, count, bytes) = try cluster.run { [filter] in try await $0.entries(filter) }
        guard !json else { return try Terminal.print(String(decoding: bytes, as: UTF8.self)) }
        try Terminal.print(Self.table(entries))
        if count > entries.count {
            Terminal.say("arbutus: \(entries.count) of \(count) entries; use --limit to see more")
        }
    }

    static func table(_ entries: [EntryReport]) -> String {
        var table = Table([.left, .left, .left, .left, .left, .left])
        table.add("entry", "kind", "date", "creator", "shared", "name")
        for entry in entries {
            let properties = entry.properties
            table.add(
                entry.id, properties.kind, properties.date ?? "–",
                properties.creator.isEmpty ? "–" : properties.creator,
                properties.shared ? "yes" : "no", properties.name)
        }
        return table.text
    }
}

struct SharePutCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "put",
        abstract: "Adds files to the map.",
        discussion: """
            GeoPackages, Shapefiles, GeoJSON, CSV and Excel with coordinates, KML, KMZ and GPX become \
            entries. A GeoTIFF, or a PNG or JPEG with --corners, becomes an overlay.
            """)

    @Argument(help: "Files to add.", completion: .file())
    var files: [String]

    @Option(help: ArgumentHelp("Creator of the entries (default: $USER).", valueName: "name"))
    var creator: String?

    @Option(help: ArgumentHelp("Name of the overlay (default: the file name).", valueName: "name"))
    var name: String?

    @Option(
        parsing: .unconditional,
        help: ArgumentHelp("Two opposite corners of the image, in degrees.", valueName: "lat lon lat lon"))
    var corners: String?

    @Flag(help: "Do not mark the entries as shared.")
    var mine = false

    @Flag(help: "Also add entries that are on the map already.")
    var again = false

    @OptionGroup(title: "Cluster") var cluster: ClientOptions

    mutating func run() throws {
        let corners = try corners.map {
            try ArgumentText.numbers($0, option: "--corners", form: "LAT,LON,LAT,LON")
        }
        let user = ProcessInfo.processInfo.environment["USER"] ?? ""
        let creator = String((creator ?? user).prefix(25))
        let isShared = !mine
        let name = name
        let again = again
        for path in files where !ShapefileParts.isSidecar(path, files) {
            guard let file = FileHandle(forReadingAtPath: path) else {
                throw RequestError("cannot read \(path); check the path")
            }
            guard let start = try file.read(upToCount: 4) else {
                throw RequestError("\(path) is empty; save or download it again")
            }
            if Self.isImage(Array(start)) {
                let title = name ?? URL(filePath: path).deletingPathExtension().lastPathComponent
                let entry = try cluster.run { client in
                    let digest = try await client.upload(path)
                    return try await client.addEntry(
                        try Overlay(digest, title, creator: creator, isShared: isShared, corners).json)
                }
                try Terminal.print("\(entry.id)  \(Terminal.printable(entry.properties.name))")
                continue
            }
            let bytes = try ShapefileParts.packed(path) ?? Data(contentsOf: URL(filePath: path))
            let imported = try cluster.run { client in
                try await client.importEntries(
                    bytes, name: URL(filePath: path).lastPathComponent, creator: creator, isShared: isShared,
                    again: again)
            }
            for warning in imported.warnings {
                Terminal.say("arbutus: \(path): " + Terminal.printable(warning))
            }
            if imported.duplicateCount > 0, imported.entries.isEmpty {
                Terminal.say("arbutus: use --again to add them anyway")
            }
            for entry in imported.entries {
                try Terminal.print("\(entry.id)  \(Terminal.printable(entry.properties.name))")
            }
        }
    }

    /// Recognises TIFF, PNG and JPEG by their first bytes.
    private static func isImage(_ start: [UInt8]) -> Bool {
        ["II", "MM", "\u{89}P", "\u{FF}\u{D8}"].contains { mark in
            start.starts(with: mark.unicodeScalars.map { UInt8($0.value) })
        }
    }

    /// The GeoJSON feature that adds an uploaded image to the map.
    private struct Overlay {
        let json: Data

        init(
            _ digest: String, _ name: String, creator: String, isShared: Bool, _ corners: [Double]?
        ) throws {
            var overlay: [String: JSONValue] = ["file": .text(digest), "name": .text(name)]
            if let corners {
                overlay["corners"] = [
                    .numbers([corners[1], corners[0]]), .numbers([corners[3], corners[2]]),
                ]
            }
            let properties: JSONValue = [
                "name": .text(name), "creator": .text(creator), "shared": .flag(isShared),
                "overlay": .object(overlay),
            ]
            let feature: JSONValue = [
                "type": "Feature", "id": .text(UUID().uuidString.lowercased()), "geometry": .none,
                "properties": properties,
            ]
            json = Data(try feature.written().utf8)
        }
    }
}

struct ShareGetCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "get",
        abstract: "Exports one entry, or all that match a filter.")

    @Argument(help: "Id of the entry (default: all that match the filter).")
    var id: String?

    @Option(help: ArgumentHelp("File format: geojson, csv, kml or gpx.", valueName: "format"))
    var format = "geojson"

    @Option(
        name: .shortAndLong, help: ArgumentHelp("Output file (default: stdout).", valueName: "file"),
        completion: .file())
    var out: String?

    @OptionGroup(title: "Filter") var options: EntryFilterOptions
    @OptionGroup(title: "Cluster") var cluster: ClientOptions

    mutating func run() throws {
        guard let fileFormat = EntryFile.Format(rawValue: format) else {
            let formats = EntryFile.Format.allCases.map(\.rawValue).joined(separator: ", ")
            throw RequestError("unknown format \(RequestError.quoted(format)): use one of \(formats)")
        }
        let filter = try options.filter()
        let bytes: Data
        if let id {
            let feature = try cluster.run { try await $0.entry(id) }
            let draft = try EntryDraft(Array(feature))
            bytes = Data(EntryFile.write([draft.entry(id: draft.id ?? UUID())], as: fileFormat))
        } else {
            bytes = try cluster.run { try await $0.exportEntries(as: fileFormat.rawValue, filter) }
        }
        guard let out else { return try Terminal.print(String(decoding: bytes, as: UTF8.self)) }
        do { try bytes.write(to: URL(filePath: out), options: .atomic) } catch {
            throw RequestError("cannot write \(out): \(error.localizedDescription)")
        }
    }
}
