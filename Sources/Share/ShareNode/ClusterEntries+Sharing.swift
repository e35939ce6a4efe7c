import Blobs
public import Entries
import Foundation
import Synchronization

// What a database that several clusters share is told, and tells.

extension ClusterEntries {
    /// A version of an entry with the bytes that its name is the hash of.
    public typealias Told = (name: String, record: EntryRecord, json: [UInt8])

    /// Another number, most likely, whenever a current version came or went.
    public var mark: UInt64 { state.withLock { $0.shelf.sum } }

    /// All current versions as others may see them: in place of what is not shared a deletion.
    public func told() throws -> [Told] {
        let lines = state.withLock { Array($0.lines.values) }
        return try lines.map { line in
            var record = line.version.record
            guard record.entry?.isShared == false else { return line.told }
            record.entry = nil
            return try EntryLine(record).told
        }
    }

    /// Keeps versions that another cluster wrote.
    ///
    /// - Parameter records: their bytes.
    public func keep(_ records: [[UInt8]]) throws {
        let lines = records.compactMap { EntryLine(json: $0) }
        try keep(lines)
        _ = spread(lines)
    }

    /// Keeps what somebody wrote elsewhere, with the pictures that the entry has.
    ///
    /// - Parameter former: the version that it was written over; nil: none.
    /// - Returns: the name of the new version.
    public func take(_ record: EntryRecord, over former: String?) throws -> String {
        var record = record
        let (id, named) = (record.id, former.map { [$0] } ?? [])
        let (shown, follows) = state.withLock { ($0.shelf.shown(id), $0.shelf.follows(of: id, named: named)) }
        // It was taken before, and the one who told it did not hear so.
        let again = shown.first {
            $0.record.updated == record.updated && $0.record.entry?.name == record.entry?.name
        }
        if let again { return again.name }
        record.follows = follows
        if let standing = shown.first(where: { $0.name == former })?.record {
            (record.created, record.updated) = (standing.created, max(record.updated, standing.updated + 1))
            record.entry?.photos = standing.entry?.photos ?? []
            if let overlay = standing.entry?.overlay, let shape = standing.entry?.shape {
                record.entry?.overlay = overlay
                record.entry?.shape = shape
            }
        }
        _ = try write([record])
        return try EntryLine(record).version.name
    }

    /// Those of some files that neither this node nor another one that lives has.
    public func lacking(_ digests: [String]) -> [String] {
        var open = Set(digests.compactMap { ContentHash(hexadecimal: $0) }.filter { path($0) == nil })
        for node in members() where !open.isEmpty {
            guard let answer = try? ask(.files(Array(open)), node) else {
                continue
            }
            open.subtract(EntryQuestion.lines(answer).compactMap { ContentHash(hexadecimal: $0) })
        }
        return open.map(\.description)
    }

    /// The bytes of a photo or an overlay; nil when no node that lives has it.
    public func bytes(of digest: String) throws -> [UInt8]? {
        guard let hash = ContentHash(hexadecimal: digest) else { return nil }
        do {
            return FileManager.default.contents(atPath: try fetched(hash)).map { Array($0) }
        } catch is EntryRefusal {
            return nil
        }
    }

    /// Keeps a photo or an overlay that another cluster has.
    public func keepFile(_ bytes: [UInt8]) throws { _ = try files.keep(bytes) }
}

extension EntryLine {
    fileprivate var told: ClusterEntries.Told { (version.name, version.record, json) }
}
