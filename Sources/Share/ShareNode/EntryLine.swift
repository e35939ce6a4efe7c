import Blobs
import Entries

/// A version of an entry as a line of text: the hash of its JSON, a space, the JSON. Files of a node and
/// messages between nodes consist of such lines.
struct EntryLine: Sendable {
    let version: EntryIndex.Version
    /// Without the end of the line.
    let bytes: [UInt8]

    /// Bytes at most, so that one fits into a message.
    static let limit = 900 << 10
    private static let nameBytes = 2 * ContentHash.byteCount

    /// Writes a line.
    ///
    /// - Throws: `EntryRefusal` when the entry is too large.
    init(_ record: EntryRecord) throws {
        let json = record.json
        let name = ContentHash(of: json).description
        bytes = Array(name.utf8) + [UInt8(ascii: " ")] + json
        version = EntryIndex.Version(name: name, record: record)
        guard bytes.count <= Self.limit else {
            throw EntryRefusal(
                "the entry has \(bytes.count >> 10) KiB, and the limit is \(Self.limit >> 10); "
                    + "simplify its shape or split it")
        }
    }

    /// Reads a line; nil when its end is missing, a byte has changed, or it is of a later form.
    init?(_ line: ArraySlice<UInt8>) {
        let (head, json) = (line.prefix(Self.nameBytes), line.dropFirst(Self.nameBytes + 1))
        let name = String(decoding: head, as: UTF8.self)
        guard line.count <= Self.limit, !json.isEmpty, ContentHash(of: Array(json)).description == name,
            let record = try? EntryRecord(Array(json))
        else { return nil }
        (bytes, version) = (Array(line), EntryIndex.Version(name: name, record: record))
    }

    /// The line of a version whose JSON another cluster wrote; nil when it is none.
    init?(json: [UInt8]) {
        let name = ContentHash(of: json).description
        self.init((Array(name.utf8) + [UInt8(ascii: " ")] + json)[...])
    }

    /// The bytes whose hash is the version's name.
    var json: [UInt8] { Array(bytes.dropFirst(Self.nameBytes + 1)) }

    /// Reads a file or a message.
    ///
    /// - Returns: the lines that are whole, and how many are not.
    static func all(in text: [UInt8]) -> (lines: [EntryLine], damaged: Int) {
        let parts = text.split(separator: UInt8(ascii: "\n"))
        let lines = parts.compactMap { EntryLine($0) }
        return (lines, parts.count - lines.count)
    }
}

/// Why something is not done with an entry: a sentence with what to do.
public struct EntryRefusal: Error, Equatable, Sendable, CustomStringConvertible {
    /// What it means for who asked.
    public enum Kind: Equatable, Sendable {
        case wrong
        case absent
        case gone
        case tooLarge
        case noRoom
        /// Somebody else is at it.
        case conflict
    }

    public let kind: Kind
    public let description: String

    init(_ description: String, _ kind: Kind = .wrong) { (self.description, self.kind) = (description, kind) }
}
