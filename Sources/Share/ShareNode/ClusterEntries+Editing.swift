import Blobs
public import Entries
public import Foundation
import Synchronization

// Adds, changes and deletes map entries. An edit replaces only versions that its author has seen; concurrent
// versions coexist until a user merges them.

extension ClusterEntries {
    /// How long a write waits until its photos and overlay are on a second node.
    private static let replicationTimeout = Duration.seconds(20)

    /// Adds an entry. Repeating the call, as after a lost response, changes nothing.
    ///
    /// - Throws: `EntryRefusal`, `EntryError` or `RasterError`.
    public func add(_ draft: EntryDraft) throws -> KnownEntry {
        let id = draft.id ?? UUID()
        guard !isDeleted(id) else {
            throw EntryRefusal(
                "the entry \(Self.text(id)) has been deleted; to add it again, leave out its id", .gone)
        }
        let entry = try entry(draft, id: id)
        let current = state.withLock { $0.index.visibleVersions(id) }
        if current.contains(where: { $0.record.entry == entry }) { return try known(id) }
        // The client may have edited the entry before its first attempt was confirmed.
        let first = current.filter { $0.record.follows.isEmpty }.map(\.name)
        return try write(entry, over: first)
    }

    /// Changes an entry.
    ///
    /// - Parameter versions: the versions that the author has seen and replaces, or nil for all.
    /// - Throws: the errors of `add`, and `EntryRefusal` if the entry never existed.
    public func replace(_ id: UUID, _ versions: [String]?, with draft: EntryDraft) throws -> KnownEntry {
        let current = state.withLock { $0.index.visibleVersions(id) }
        guard !current.isEmpty || (isDeleted(id) && versions != nil) else { throw Self.absent(id) }
        let entry = try entry(draft, id: id)
        if current.count == 1, current[0].record.entry == entry { return try known(id) }
        return try write(entry, over: versions ?? current.map(\.name))
    }

    /// Deletes an entry.
    ///
    /// - Parameter versions: the versions that the author has seen and deletes, or nil for all.
    /// - Returns: the entry if a concurrent edit keeps it alive, or else nil.
    /// - Throws: `EntryRefusal` when there never was such an entry.
    public func delete(_ id: UUID, _ versions: [String]?) throws -> KnownEntry? {
        let current = state.withLock { $0.index.visibleVersions(id) }
        guard !current.isEmpty else {
            guard isDeleted(id) else { throw Self.absent(id) }
            return nil
        }
        let named = versions ?? current.map(\.name)
        let areAllSuperseded = named.allSatisfy { name in
            current.contains { $0.record.follows.contains(name) }
        }
        if !areAllSuperseded { _ = try write([record(nil, id: id, over: named)]) }
        return entry(id)
    }

    /// Imports entries, except those that exist with the same text, date and shape. An entry with a known id
    /// but different content becomes a concurrent version.
    ///
    /// - Parameter again: also adds the entries that already exist.
    /// - Returns: what was added, and how many were there already.
    /// - Throws: `EntryRefusal` for an entry that is too large.
    public func add(_ entries: [Entry], again: Bool = false) throws -> (
        added: [KnownEntry], duplicateCount: Int
    ) {
        let known = again ? [] : contents(called: Set(entries.map(\.name)))
        let new = entries.filter { !known.contains(Content($0)) }
        let now = unixMilliseconds
        var records: [EntryRecord] = []
        for var entry in new {
            var idExists = state.withLock { $0.known[entry.id] != nil }
            if again, idExists {
                entry.id = UUID()
                idExists = false
            }
            var record = record(entry, id: entry.id, over: [])
            // Decreasing creation times keep the file's order in the list, which shows the newest first.
            if !idExists { record.created = min(record.created, now) - records.count }
            records.append(record)
        }
        let storedCopies = records.isEmpty ? 1 : try write(records)
        let liveNodes = Set(members())
        let added = state.withLock { state in
            records.compactMap { record in
                var known = state.entryWithCopyCount(record.id, liveNodes)
                if let copies = known?.copies { known?.copies = max(copies, storedCopies) }
                return known
            }
        }
        return (added, entries.count - new.count)
    }

    /// The properties by which duplicates are detected. The uploader chooses the others.
    private struct Content: Hashable {
        let name: String
        let note: String
        let date: String?
        let shape: Entry.Shape

        init(_ entry: Entry) {
            (name, note, date, shape) = (entry.name, entry.note, entry.date, entry.shape)
        }
    }

    /// Returns the contents of the current entries that have one of these names.
    private func contents(called names: Set<String>) -> Set<Content> {
        state.withLock { state in
            let all = state.known.values.flatMap { [$0.version] + $0.others }.compactMap(\.record.entry)
            return Set(all.filter { names.contains($0.name) }.map(Content.init))
        }
    }

    // MARK: Versions

    private func write(_ entry: Entry, over versions: [String]) throws -> KnownEntry {
        let storedCopies = try write([record(entry, id: entry.id, over: versions)])
        let digests = entry.files.compactMap { ContentHash(hexadecimal: $0.digest) }
        let areFilesReplicated =
            digests.isEmpty || storedCopies == 1 || awaitCopies(of: digests, atMost: Self.replicationTimeout)
        var known = try known(entry.id)
        known.copies = areFilesReplicated ? max(known.copies, storedCopies) : 1
        return known
    }

    private func record(_ entry: Entry?, id: UUID, over versions: [String]) -> EntryRecord {
        state.withLock { state in
            let current = state.index.versions[id] ?? []
            let latest = current.map(\.record.updated).max() ?? 0
            // A version is always later than its predecessors, even if the nodes' clocks differ.
            let now = max(unixMilliseconds, latest + 1)
            return EntryRecord(
                id: id, follows: state.index.follows(of: id, named: versions),
                created: current.map(\.record.created).min() ?? now, updated: now, entry: entry)
        }
    }

    private func known(_ id: UUID) throws -> KnownEntry {
        guard let known = entry(id) else { throw Self.absent(id) }
        return known
    }

    private static func absent(_ id: UUID) -> EntryRefusal {
        EntryRefusal("there is no entry \(text(id)); it may have been deleted", .absent)
    }

    private static func text(_ id: UUID) -> String { id.uuidString.lowercased() }
}
