import Blobs
public import Entries
public import Foundation
import Synchronization

// What people do with entries. Nothing is written over that its writer had not seen: two versions stand side
// by side until somebody joins them.

extension ClusterEntries {
    /// How long a write waits until its photos and overlay are on a second node.
    private static let filesPatience = Duration.seconds(20)

    /// Adds an entry. The same one once more, as after a lost answer, changes nothing.
    ///
    /// - Throws: `EntryRefusal`, `EntryError` or `RasterError` as a sentence.
    public func add(_ draft: EntryDraft) throws -> KnownEntry {
        let id = draft.id ?? UUID()
        guard !isDeleted(id) else {
            throw EntryRefusal(
                "the entry \(Self.text(id)) has been deleted; add it without its id", .gone)
        }
        let entry = try entry(draft, id: id)
        let standing = state.withLock { $0.shelf.shown(id) }
        if standing.contains(where: { $0.record.entry == entry }) { return try known(id) }
        // The client changed it before it heard an answer.
        let first = standing.filter { $0.record.follows.isEmpty }.map(\.name)
        return try write(entry, over: first)
    }

    /// Changes an entry.
    ///
    /// - Parameter versions: those that the writer has seen; nil: all.
    /// - Throws: as `add`; `EntryRefusal` when there never was such an entry.
    public func replace(_ id: UUID, _ versions: [String]?, with draft: EntryDraft) throws -> KnownEntry {
        let standing = state.withLock { $0.shelf.shown(id) }
        guard !standing.isEmpty || (isDeleted(id) && versions != nil) else { throw Self.absent(id) }
        let entry = try entry(draft, id: id)
        if standing.count == 1, standing[0].record.entry == entry { return try known(id) }
        return try write(entry, over: versions ?? standing.map(\.name))
    }

    /// Deletes an entry.
    ///
    /// - Parameter versions: those that the writer has seen; nil: all.
    /// - Returns: what is left, since somebody changed it meanwhile.
    /// - Throws: `EntryRefusal` when there never was such an entry.
    public func delete(_ id: UUID, _ versions: [String]?) throws -> KnownEntry? {
        let standing = state.withLock { $0.shelf.shown(id) }
        guard !standing.isEmpty else {
            guard isDeleted(id) else { throw Self.absent(id) }
            return nil
        }
        let named = versions ?? standing.map(\.name)
        let isOld = named.allSatisfy { name in standing.contains { $0.record.follows.contains(name) } }
        if !isOld { _ = try write([record(nil, id: id, over: named)]) }
        return entry(id)
    }

    /// Adds what a file holds, except entries that are on the map already with the same words, date and
    /// shape. Those with the same id and other words or another shape stay beside each other.
    ///
    /// - Parameter again: adds all of them anew.
    /// - Returns: what was added, and how many were there already.
    /// - Throws: `EntryRefusal` for an entry that is too large.
    public func add(_ entries: [Entry], again: Bool = false) throws -> (added: [KnownEntry], standing: Int) {
        let known = again ? [] : contents(called: Set(entries.map(\.name)))
        let new = entries.filter { !known.contains(Content($0)) }
        let now = Self.now
        var records: [EntryRecord] = []
        for var entry in new {
            var isHere = state.withLock { $0.known[entry.id] != nil }
            if again, isHere { (entry.id, isHere) = (UUID(), false) }
            var record = record(entry, id: entry.id, over: [])
            // The first of the file is the first of the list.
            if !isHere { record.created = min(record.created, now) - records.count }
            records.append(record)
        }
        let disks = records.isEmpty ? 1 : try write(records)
        let living = Set(members())
        let added = state.withLock { state in
            records.compactMap { record in
                var known = state.counted(record.id, living)
                if let copies = known?.copies { known?.copies = max(copies, disks) }
                return known
            }
        }
        return (added, entries.count - new.count)
    }

    /// What a file says of an entry. Who uploads it decides the rest.
    private struct Content: Hashable {
        let name: String
        let note: String
        let date: String?
        let shape: Entry.Shape

        init(_ entry: Entry) {
            (name, note, date, shape) = (entry.name, entry.note, entry.date, entry.shape)
        }
    }

    /// What is on the map with one of these names.
    private func contents(called names: Set<String>) -> Set<Content> {
        state.withLock { state in
            let all = state.known.values.flatMap { [$0.version] + $0.others }.compactMap(\.record.entry)
            return Set(all.filter { names.contains($0.name) }.map(Content.init))
        }
    }

    // MARK: Versions

    private func write(_ entry: Entry, over versions: [String]) throws -> KnownEntry {
        let disks = try write([record(entry, id: entry.id, over: versions)])
        let digests = entry.files.compactMap { ContentHash(hexadecimal: $0.digest) }
        let isSafe = digests.isEmpty || disks == 1 || awaitCopies(of: digests, atMost: Self.filesPatience)
        var known = try known(entry.id)
        known.copies = isSafe ? max(known.copies, disks) : 1
        return known
    }

    private func record(_ entry: Entry?, id: UUID, over versions: [String]) -> EntryRecord {
        state.withLock { state in
            let standing = state.shelf.versions[id] ?? []
            let latest = standing.map(\.record.updated).max() ?? 0
            // Later than what it follows, whatever the clocks of nodes say.
            let now = max(Self.now, latest + 1)
            return EntryRecord(
                id: id, follows: state.shelf.follows(of: id, named: versions),
                created: standing.map(\.record.created).min() ?? now, updated: now, entry: entry)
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
