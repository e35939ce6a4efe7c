import Foundation

/// An entry with what the cluster knows of it, as a GeoJSON Feature of the HTTP API.
public struct EntryFeature: Equatable, Sendable {
    public var entry: Entry
    /// When it was added and last changed, as `2024-07-01T09:30:00Z`.
    public var created: String?
    public var updated: String?
    public var version: String?
    /// Nodes that have it.
    public var copies: Int?
    /// Other current versions, when two people changed one.
    public var others: [EntryFeature]

    /// An entry, and what is known of it.
    public init(
        _ entry: Entry, created: String? = nil, updated: String? = nil, version: String? = nil,
        copies: Int? = nil, others: [EntryFeature] = []
    ) {
        (self.entry, self.created, self.updated) = (entry, created, updated)
        (self.version, self.copies, self.others) = (version, copies, others)
    }

    /// The Feature.
    public var json: [UInt8] {
        var text: [UInt8] = []
        text.write(self)
        return text
    }

    /// A FeatureCollection of some of `matched` entries.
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
    /// - Parameter standing: entries of the file that were on the map already and were not added.
    public static func imported(
        _ features: [EntryFeature], standing: Int = 0, warnings: [String]
    ) -> [UInt8] {
        var text: [UInt8] = []
        text.write(#"{"entries":"#)
        text.list(features) { $0.write($1) }
        text.write(#","standing":\#(standing),"warnings":"#)
        text.list(warnings) { $0.write(json: $1) }
        text.write("}")
        return text
    }

    /// Properties that are no part of what a person wrote.
    static let known: Set<String> = [
        "kind", "created", "updated", "version", "copies", "photos", "overlay", "others",
    ]

    /// Where the HTTP API has a file.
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
    /// - Parameter isFile: leaves out what only the HTTP API has.
    mutating func write(_ feature: EntryFeature, isFile: Bool = false) {
        let entry = feature.entry
        write(#"{"type":"Feature","id":"\#(entry.id.uuidString.lowercased())","#)
        if !isFile {
            write(#""bbox":"#)
            list(entry.shape.bounds.numbers) { $0.write($1.written) }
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
            write("picture", EntryFeature.address(overlay.picture))
            write(#","bounds":"#)
            list(feature.entry.shape.bounds.numbers) { $0.write($1.written) }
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
