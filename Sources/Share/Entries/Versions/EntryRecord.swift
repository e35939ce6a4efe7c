import Basics
public import Foundation

/// An immutable version of a map entry, as nodes store and exchange it. The hash of its bytes is its name.
public struct EntryRecord: Equatable, Sendable {
    public var id: UUID
    /// The names of the versions that this one supersedes, directly or indirectly.
    public var follows: [String]
    /// When the entry was added: milliseconds since 1970.
    public var created: Int
    /// When this version was written.
    public var updated: Int
    /// The content; nil if this version is a deletion.
    public var entry: Entry?

    /// Creates a version of the entry `id`.
    public init(id: UUID, follows: [String] = [], created: Int, updated: Int, entry: Entry?) {
        self.id = id
        self.follows = follows
        self.entry = entry
        self.created = created
        self.updated = updated
    }

    /// The maximum length of `follows`. A node that missed more edits may show an old version beside the new
    /// one.
    public static let maxFollowed = 200
}

extension EntryRecord {
    /// The bytes that nodes keep: JSON on one line.
    public var json: [UInt8] {
        var text: [UInt8] = []
        text.write(#"{"id":"\#(id.uuidString.lowercased())","created":\#(created),"updated":\#(updated)"#)
        text.write(#","follows":"#)
        text.list(follows) { $0.write(json: $1) }
        if let entry { text.write(members: entry) }
        text.write("}")
        return text
    }

    /// Decodes a record, and ignores unknown keys.
    ///
    /// - Throws: `EntryError` or `JsonSyntaxError` if the record is invalid.
    public init(_ bytes: [UInt8]) throws {
        let json = try Json(bytes)
        guard let id = json["id"]?.string.flatMap({ UUID(uuidString: $0) }),
            let created = json["created"]?.number.flatMap({ Int(exactly: $0) }),
            let updated = json["updated"]?.number.flatMap({ Int(exactly: $0) }),
            let follows = json["follows"]?.array?.compactMap(\.string)
        else { throw EntryError("the version of an entry is incomplete") }
        self.init(id: id, follows: follows, created: created, updated: updated, entry: nil)
        guard let geometry = json["geometry"] else { return }
        var entry = Entry(
            id: id, name: json["name"]?.string ?? "", note: json["note"]?.string ?? "",
            date: json["date"]?.string, creator: json["creator"]?.string ?? "",
            isShared: json["shared"]?.bool ?? false, shape: try Entry.Shape(geoJSON: geometry).checked())
        entry.photos = try (json["photos"]?.array ?? []).map { photo in
            guard let width = photo["width"]?.number, let height = photo["height"]?.number else {
                throw EntryError("a photo has no size")
            }
            return Entry.Photo(
                file: try Entry.File(photo), width: Int(nearest: width), height: Int(nearest: height))
        }
        if let file = json["overlay"], let picture = json["picture"] {
            entry.overlay = Entry.Overlay(file: try Entry.File(file), image: try Entry.File(picture))
        }
        self.entry = entry
    }
}

extension Entry.File {
    fileprivate init(_ json: Json) throws {
        guard let digest = json["file"]?.string, let size = json["size"]?.number,
            let type = json["type"]?.string
        else { throw EntryError("a file has no checksum, size or type") }
        self.init(digest: digest, size: Int(nearest: size), type: type, name: json["name"]?.string ?? "")
    }
}

extension Int {
    /// Rounds to an integer, or to 0 if the number is out of range.
    fileprivate init(nearest number: Double) { self = Int(exactly: number.rounded()) ?? 0 }
}

extension [UInt8] {
    /// Appends an entry's properties to the JSON object that is being written.
    fileprivate mutating func write(members entry: Entry) {
        write(#","name":"#)
        write(json: entry.name)
        write(#","note":"#)
        write(json: entry.note)
        if let date = entry.date {
            write(#","date":"#)
            write(json: date)
        }
        write(#","creator":"#)
        write(json: entry.creator)
        write(#","shared":\#(entry.isShared),"geometry":"#)
        write(entry.shape)
        if !entry.photos.isEmpty {
            write(#","photos":"#)
            list(entry.photos) { text, photo in
                text.write(photo.file, more: #","width":\#(photo.width),"height":\#(photo.height)"#)
            }
        }
        if let overlay = entry.overlay {
            write(#","overlay":"#)
            write(overlay.file, more: "")
            write(#","picture":"#)
            write(overlay.image, more: "")
        }
    }

    private mutating func write(_ file: Entry.File, more: String) {
        write(#"{"file":"#)
        write(json: file.digest)
        write(#","size":\#(file.size),"type":"#)
        write(json: file.type)
        write(#","name":"#)
        write(json: file.name)
        write(more + "}")
    }
}
