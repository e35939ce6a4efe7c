import Basics
public import Foundation

/// The parsed body of a request to add or change a map entry. The body is a GeoJSON Feature, which may be one
/// that `EntryFeature` wrote.
public struct EntryDraft: Equatable, Sendable {
    /// The entry's id, when the client made one.
    public var id: UUID?
    public var name: String
    public var note: String
    public var date: String?
    public var creator: String
    public var isShared: Bool
    /// The geometry; nil for an overlay, whose extent is used instead.
    public var shape: Entry.Shape?
    public var photos: [Attachment]
    public var overlay: Attachment?
    /// Two opposite corners of an overlay that is not georeferenced.
    public var corners: [Entry.Position]?
    /// Whether photos keep their GPS position and capture time.
    public var keepsPlace: Bool

    /// An uploaded file.
    public struct Attachment: Hashable, Sendable {
        /// The hash of its bytes, 64 hexadecimal digits.
        public var digest: String
        /// The file name that the user gave.
        public var name: String?

        /// A file by its hash.
        public init(digest: String, name: String? = nil) {
            self.digest = digest
            self.name = name
        }
    }

    /// - Throws: `EntryError` that names the member that is wrong.
    public init(_ json: [UInt8]) throws {
        let feature: Json
        do { feature = try Json(json) } catch { throw EntryError("the entry is not valid JSON (\(error))") }
        guard feature["type"]?.string == "Feature" else {
            throw EntryError("the entry is not a GeoJSON Feature: “type” must be “Feature”")
        }
        /// Looks up a key in `properties`, and then in the Feature itself.
        func member(_ name: String) -> Json? {
            feature["properties"]?[first: name] ?? feature[first: name]
        }
        func text(_ name: String, limit: Int) throws -> String {
            guard let value = member(name) else { return "" }
            guard let text = value.string else { throw EntryError("“\(name)” must be text") }
            guard text.utf8.count <= limit || text.count <= limit else {
                throw EntryError("“\(name)” has more than \(limit) characters")
            }
            return text
        }
        func flag(_ name: String) throws -> Bool {
            guard let value = member(name) else { return false }
            guard let flag = value.bool else { throw EntryError("“\(name)” must be true or false") }
            return flag
        }
        if let id = feature[first: "id"] {
            guard let text = id.string, let value = UUID(uuidString: text) else {
                throw EntryError("“id” is not a UUID; leave it out to have one generated")
            }
            self.id = value
        }
        name = try text("name", limit: Entry.nameLimit).tidyLine
        note = try text("note", limit: Entry.noteLimit).tidyLines
        creator = try text("creator", limit: Entry.nameLimit).tidyLine
        (isShared, keepsPlace) = (try flag("shared"), try flag("keepPlace"))
        date = try Self.date(try text("date", limit: 100))
        photos = try (member("photos")?.array ?? []).map { try Attachment($0, "photos") }
        overlay = try member("overlay").map { try Attachment($0, "overlay") }
        corners = try member("overlay")?[first: "corners"].map(Self.corners)
        if let geometry = feature[first: "geometry"] {
            do { shape = try Entry.Shape(geoJSON: geometry).checked() } catch {
                throw EntryError("the geometry is not valid: \(error)")
            }
        } else if overlay == nil {
            throw EntryError("“geometry” is missing")
        }
    }

    private static func date(_ text: String) throws -> String? {
        if text.allSatisfy(\.isWhitespace) { return nil }
        guard let date = DateText(text), date.order != .unknown, let value = date.value() else {
            throw EntryError("“\(text.tidyLine)” is not a date; use 2024-07-01 or 2024-07-01T09:30:00Z")
        }
        return value
    }

    private static func corners(_ json: Json) throws -> [Entry.Position] {
        let line = try json.array?.map { corner -> Entry.Position in
            guard let numbers = corner.array?.compactMap(\.number), numbers.count == 2 else {
                throw EntryError("“corners” must be [[longitude, latitude], [longitude, latitude]]")
            }
            return Entry.Position(numbers[0], numbers[1])
        }
        guard let line, line.count == 2, line[0].longitude != line[1].longitude,
            line[0].latitude != line[1].latitude
        else { throw EntryError("“corners” needs two opposite corners") }
        do { _ = try Entry.Shape.line(line).checked() } catch {
            throw EntryError("“corners” is not valid: \(error)")
        }
        return line
    }

    /// Returns the entry without its photos and overlay.
    ///
    /// - Precondition: `shape` is not nil. For an overlay, the caller has to set it first.
    public func entry(id: UUID) -> Entry {
        guard let shape else { preconditionFailure("the draft of \(id) has no shape") }
        return Entry(
            id: id, name: name, note: note, date: date, creator: creator, isShared: isShared, shape: shape)
    }
}

extension EntryDraft.Attachment {
    /// Parses `{"file":DIGEST,"name":…}`, or an object whose `href` is `/entries/files/DIGEST/NAME`.
    fileprivate init(_ json: Json, _ member: String) throws {
        let parts = json["href"]?.string?.split(separator: "/").map(String.init) ?? []
        let digestIndex = parts.firstIndex(of: "files").map { $0 + 1 }
        let digest = json["file"]?.string ?? digestIndex.flatMap { $0 < parts.count ? parts[$0] : nil }
        guard let digest, digest.utf8.count == 64,
            digest.utf8.allSatisfy({ (48...57).contains($0) || (97...102).contains($0) })
        else { throw EntryError("“\(member)” has no “file” with the checksum returned by the upload") }
        self.init(
            digest: digest, name: json["name"]?.string.map { String($0.tidyLine.prefix(Entry.nameLimit)) })
    }
}
