public import Entries
import Foundation

/// What the data share needs of the entries that a cluster keeps.
public protocol EntryDesk: Sendable {
    /// Another number whenever a version came or went.
    func mark() async throws -> UInt64

    /// All current versions, deletions among them.
    func versions() async throws -> [SharedVersion]

    /// Keeps versions that another cluster wrote. Those whose place a later one has taken change nothing.
    func keep(_ versions: [SharedVersion]) async throws

    /// Keeps what a person wrote with SQL.
    ///
    /// - Parameter former: the version that it was written over; nil: none.
    /// - Returns: the name of the new version.
    /// - Throws: `EntryError` when it is no entry.
    func take(_ record: EntryRecord, over former: String?) async throws -> String

    /// Those of some files that no node of the cluster has.
    func lacking(_ digests: [String]) async throws -> [String]

    /// A photo or an overlay; nil when no node that can be reached has it.
    func file(_ digest: String) async throws -> [UInt8]?

    /// Keeps a photo or an overlay.
    func keepFile(_ bytes: [UInt8]) async throws
}

/// A version of an entry with the bytes that its name is the hash of.
public struct SharedVersion: Equatable, Sendable {
    public let name: String
    public let record: EntryRecord
    public let json: [UInt8]

    public init(name: String, record: EntryRecord, json: [UInt8]) {
        (self.name, self.record, self.json) = (name, record, json)
    }
}
