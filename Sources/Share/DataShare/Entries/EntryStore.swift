public import Entries
import Foundation

/// The interface to a cluster's map entries through which they are synchronised with the team's database.
public protocol EntryStore: Sendable {
    /// Returns a checksum that changes whenever a version is added or removed.
    func checksum() async throws -> UInt64

    /// All current versions, deletions among them.
    func versions() async throws -> [SharedVersion]

    /// Stores versions that another cluster wrote. Superseded versions are ignored.
    func store(_ versions: [SharedVersion]) async throws

    /// Stores an edit that a user made with SQL.
    ///
    /// - Parameter former: the version that the edit replaces, if any.
    /// - Returns: the name of the new version.
    /// - Throws: `EntryError` if the entry is invalid.
    func importEdit(_ record: EntryRecord, over former: String?) async throws -> String

    /// Returns the digests, among those given, of files that no node has.
    func missingFiles(_ digests: [String]) async throws -> [String]

    /// A photo or an overlay; nil when no node that can be reached has it.
    func file(_ digest: String) async throws -> [UInt8]?

    /// Stores a photo or an overlay.
    func storeFile(_ bytes: [UInt8]) async throws
}

/// A version of an entry with its JSON encoding. The version's name is the hash of that JSON.
public struct SharedVersion: Equatable, Sendable {
    public let name: String
    public let record: EntryRecord
    public let json: [UInt8]

    public init(name: String, record: EntryRecord, json: [UInt8]) {
        self.name = name
        self.record = record
        self.json = json
    }
}
