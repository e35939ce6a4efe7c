import Blobs
public import Entries
import Foundation
import Synchronization

// Exports and imports map entries for synchronisation with a database that several clusters share.

extension ClusterEntries {
    /// A version of an entry with its JSON encoding. The version's name is the hash of that JSON.
    public typealias ExportedVersion = (name: String, record: EntryRecord, json: [UInt8])

    /// A checksum that most likely changes whenever a current version is added or removed.
    public var checksum: UInt64 { state.withLock { $0.index.checksum } }

    /// Returns all current versions for export. Private entries appear as deletions.
    public func exported() throws -> [ExportedVersion] {
        let lines = state.withLock { Array($0.lines.values) }
        return try lines.map { line in
            var record = line.version.record
            guard record.entry?.isShared == false else { return line.exported }
            record.entry = nil
            return try EntryLine(record).exported
        }
    }

    /// Stores and replicates the JSON records of versions that another cluster wrote.
    public func store(_ records: [[UInt8]]) throws {
        let lines = records.compactMap { EntryLine(json: $0) }
        try store(lines)
        _ = replicate(lines)
    }

    /// Stores an edit that was made in the database, keeping the entry's photos and overlay.
    ///
    /// - Parameter former: the version that the edit replaces, if any.
    /// - Returns: the name of the new version.
    public func importEdit(_ record: EntryRecord, over former: String?) throws -> String {
        var record = record
        let id = record.id
        let named = former.map { [$0] } ?? []
        let (shown, follows) = state.withLock {
            ($0.index.visibleVersions(id), $0.index.follows(of: id, named: named))
        }
        // The edit may have been imported before without the database recording that.
        let earlierImport = shown.first {
            $0.record.updated == record.updated && $0.record.entry?.name == record.entry?.name
        }
        if let earlierImport { return earlierImport.name }
        record.follows = follows
        if let previous = shown.first(where: { $0.name == former })?.record {
            (record.created, record.updated) = (previous.created, max(record.updated, previous.updated + 1))
            record.entry?.photos = previous.entry?.photos ?? []
            if let overlay = previous.entry?.overlay, let shape = previous.entry?.shape {
                record.entry?.overlay = overlay
                record.entry?.shape = shape
            }
        }
        _ = try write([record])
        return try EntryLine(record).version.name
    }

    /// Returns the digests, among those given, of files that no live node has.
    public func missingFiles(_ digests: [String]) -> [String] {
        var notFound = Set(digests.compactMap { ContentHash(hexadecimal: $0) }.filter { path($0) == nil })
        for node in members() where !notFound.isEmpty {
            notFound.subtract((try? files(Array(notFound), on: node)) ?? [])
        }
        return notFound.map(\.description)
    }

    /// Returns the bytes of a photo or an overlay, or nil if no live node has it.
    public func bytes(of digest: String) throws -> [UInt8]? {
        guard let hash = ContentHash(hexadecimal: digest) else { return nil }
        do {
            return FileManager.default.contents(atPath: try fetched(hash)).map { Array($0) }
        } catch is EntryRefusal {
            return nil
        }
    }

    /// Stores a photo or an overlay that came from another cluster.
    public func storeFile(_ bytes: [UInt8]) throws { _ = try files.store(bytes) }
}

extension EntryLine {
    fileprivate var exported: ClusterEntries.ExportedVersion { (version.name, version.record, json) }
}
