import Blobs
import Entries

/// A version of a map entry as a line of text: the hash of its JSON, a space, and the JSON. The journal and
/// the messages between nodes consist of such lines.
struct EntryLine: Sendable {
    let version: EntryIndex.Version
    /// The line without its newline.
    let bytes: [UInt8]

    /// The maximum length in bytes, so that a line fits into one message.
    static let limit = 900 << 10
    private static let nameBytes = 2 * ContentHash.byteCount

    /// Encodes a record as a line.
    ///
    /// - Throws: `EntryRefusal` when the entry is too large.
    init(_ record: EntryRecord) throws {
        let json = record.json
        let name = ContentHash(of: json).description
        bytes = Array(name.utf8) + [UInt8(ascii: " ")] + json
        version = EntryIndex.Version(name: name, record: record)
        guard bytes.count <= Self.limit else {
            throw EntryRefusal(
                "the entry is \(bytes.count >> 10) KiB, but the limit is \(Self.limit >> 10) KiB; "
                    + "simplify its shape or split it")
        }
    }

    /// Parses a line; nil if it is truncated, corrupt, or in the format of a later release.
    init?(_ line: ArraySlice<UInt8>) {
        let head = line.prefix(Self.nameBytes)
        let json = line.dropFirst(Self.nameBytes + 1)
        let name = String(decoding: head, as: UTF8.self)
        guard line.count <= Self.limit, !json.isEmpty, ContentHash(of: Array(json)).description == name,
            let record = try? EntryRecord(Array(json))
        else { return nil }
        bytes = Array(line)
        version = EntryIndex.Version(name: name, record: record)
    }

    /// Wraps the JSON of a version that another cluster wrote; nil if it is invalid.
    init?(json: [UInt8]) {
        let name = ContentHash(of: json).description
        self.init((Array(name.utf8) + [UInt8(ascii: " ")] + json)[...])
    }

    /// The bytes whose hash is the version's name.
    var json: [UInt8] { Array(bytes.dropFirst(Self.nameBytes + 1)) }

    /// Parses the lines of a journal or a message.
    ///
    /// - Returns: the valid lines, and the number of damaged ones.
    static func all(in text: [UInt8]) -> (lines: [EntryLine], damaged: Int) {
        let parts = text.split(separator: UInt8(ascii: "\n"))
        let lines = parts.compactMap { EntryLine($0) }
        return (lines, parts.count - lines.count)
    }
}

/// An error that rejects an operation on an entry. Its message includes the remedy.
public struct EntryRefusal: Error, Equatable, Sendable, CustomStringConvertible {
    /// The category of the error, which determines the HTTP status.
    public enum Kind: Equatable, Sendable {
        case wrong
        case absent
        case gone
        case tooLarge
        case noRoom
        /// The request conflicts with another write to the same upload.
        case conflict
    }

    public let kind: Kind
    public let description: String

    init(_ description: String, _ kind: Kind = .wrong) {
        self.description = description
        self.kind = kind
    }
}
