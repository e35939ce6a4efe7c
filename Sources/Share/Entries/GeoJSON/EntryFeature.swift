import Foundation

/// Encodes a map entry and its version metadata as a GeoJSON Feature for the HTTP API.
public struct EntryFeature: Equatable, Sendable {
    public var entry: Entry
    /// When it was added and last changed, as `2024-07-01T09:30:00Z`.
    public var created: String?
    public var updated: String?
    public var version: String?
    /// The number of nodes that store the entry.
    public var copies: Int?
    /// The conflicting versions from concurrent edits.
    public var others: [EntryFeature]

    /// Wraps an entry with its metadata.
    public init(
        _ entry: Entry, created: String? = nil, updated: String? = nil, version: String? = nil,
        copies: Int? = nil, others: [EntryFeature] = []
    ) {
        self.entry = entry
        self.created = created
        self.updated = updated
        self.version = version
        self.copies = copies
        self.others = others
    }

    /// The encoded GeoJSON Feature.
    public var json: [UInt8] {
        var text: [UInt8] = []
        text.write(self)
        return text
    }

    /// Encodes one page of results as a FeatureCollection; `matched` is the total count.
    public static func collection(_ features: [EntryFeature], matched: Int) -> [UInt8] {
        var text: [UInt8] = []
        text.write(#"{"type":"FeatureCollection","numberMatched":\#(matched),"#)
        text.write(#""numberReturned":\#(features.count),"features":"#)
        text.list(features) { $0.write($1) }
        text.write("}")
        return text
    }

    /// The answer to an import: `{"entries":[…],"standing":0,"warnings":[…]}`.
    ///
    /// - Parameter duplicateCount: entries of the file that were on the map already and were not added.
    public static func imported(
        _ features: [EntryFeature], duplicateCount: Int = 0, warnings: [String]
    ) -> [UInt8] {
        var text: [UInt8] = []
        text.write(#"{"entries":"#)
        text.list(features) { $0.write($1) }
        text.write(#","standing":\#(duplicateCount),"warnings":"#)
        text.list(warnings) { $0.write(json: $1) }
        text.write("}")
        return text
    }

    /// The properties that the server generates.
    static let generatedProperties: Set<String> = [
        "kind", "created", "updated", "version", "copies", "photos", "overlay", "others",
    ]

    /// Returns the URL path of an attached file.
    static func address(_ file: Entry.File) -> String {
        let allowed = CharacterSet(
            charactersIn: "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-._~")
        let name = file.name.addingPercentEncoding(withAllowedCharacters: allowed) ?? ""
        return "/entries/files/\(file.digest)/\(name.isEmpty ? "file" : name)"
    }
}

extension [UInt8] {
    /// Appends a Feature.
    ///
    /// - Parameter isFile: omits the members that only the HTTP API needs, for an exported file.
    mutating func write(_ feature: EntryFeature, isFile: Bool = false) {
        let entry = feature.entry
        write(#"{"type":"Feature","id":"\#(entry.id.uuidString.lowercased())","#)
        if !isFile {
            write(#""bbox":"#)
            list(entry.shape.bounds.numbers) { $0.write($1.decimalText) }
            write(",")
        }
        write(#""geometry":"#)
        write(entry.shape)
        write(#","properties":{"name":"#)
        write(json: entry.name)
        write("note", entry.note)
        write("date", entry.date)
        write("creator", entry.creator)
        write(#","shared":\#(entry.isShared),"kind":"\#(entry.kind.rawValue)""#)
        if !isFile { writeState(feature) }
        write("}}")
    }

    private mutating func writeState(_ feature: EntryFeature) {
        write("created", feature.created)
        write("updated", feature.updated)
        write("version", feature.version)
        if let copies = feature.copies { write(#","copies":\#(copies)"#) }
        write(#","photos":"#)
        list(feature.entry.photos) { text, photo in
            text.write("{")
            text.write(photo.file)
            text.write(#","width":\#(photo.width),"height":\#(photo.height)}"#)
        }
        if let overlay = feature.entry.overlay {
            write(#","overlay":{"#)
            write(overlay.file)
            write("picture", EntryFeature.address(overlay.image))
            write(#","bounds":"#)
            list(feature.entry.shape.bounds.numbers) { $0.write($1.decimalText) }
            write("}")
        }
        write(#","others":"#)
        list(feature.others) { $0.write($1) }
    }

    private mutating func write(_ file: Entry.File) {
        write(#""file":"#)
        write(json: file.digest)
        write("href", EntryFeature.address(file))
        write("name", file.name)
        write("type", file.type)
        write(#","size":\#(file.size)"#)
    }

    /// Appends a further member of an object.
    private mutating func write(_ name: String, _ text: String?) {
        write(#","\#(name)":"#)
        if let text { write(json: text) } else { write("null") }
    }
}
