import Entries
import Foundation
import Logging

/// Keeps a cluster's shared entries and those in the database the same.
///
/// Both sides are compared whenever one has changed, so that nothing depends on who was away, and when. Any
/// number of nodes may do it at the same time.
actor EntryExchange {
    private let desk: any EntryDesk
    private let database: DatabaseThread
    /// Told of failures.
    private let complain: @Sendable (any Error) -> Void
    private var isAtWork = false
    /// What both sides were like when they were last found to be the same.
    private var seen: Marks?
    /// Files that one side still lacks.
    private var open: [String: Entry.File] = [:]
    private var nextCleaning = ContinuousClock.now

    /// Changes whenever a side does.
    private struct Marks: Equatable {
        let database: String
        let cluster: UInt64
    }

    /// Larger photos and overlays stay in the cluster that has them.
    private static let largestFile = 50_000_000

    init(
        _ desk: any EntryDesk, _ database: DatabaseThread, complain: @escaping @Sendable (any Error) -> Void
    ) {
        (self.desk, self.database, self.complain) = (desk, database, complain)
    }

    /// Looks for changes on both sides and carries them over.
    func look() async {
        guard !isAtWork else { return }
        isAtWork = true
        defer { isAtWork = false }
        do {
            try await compare()
            if try await takeEdits() { try await compare() }
            try await exchangeFiles()
            if .now >= nextCleaning {
                try await database.perform { try EntryTable.clean($0) }
                nextCleaning = .now + .seconds(3600)
            }
        } catch {
            complain(error)
        }
    }

    // MARK: Versions

    private func compare() async throws {
        let marks = Marks(
            database: try await database.perform { try EntryTable.mark($0) }, cluster: try await desk.mark())
        guard marks != seen else { return }
        let names = try await database.perform { try EntryTable.names($0) }
        var own = try await desk.versions()
        let current = Set(own.map(\.name))
        let wanted = names.keys.filter { !current.contains($0) }.sorted()
        let found = try await database.perform { try EntryTable.versions(wanted, $0) }
        if !found.isEmpty {
            try await desk.keep(found)
            own = try await desk.versions()
        }
        let kept = Set(own.map(\.name))
        let old = found.map(\.name).filter { !kept.contains($0) }
        let known = Set(names.values)
        let new = own.filter { version in
            names[version.name] == nil
                && (version.record.entry?.isShared == true || known.contains(version.record.id))
        }
        // The first time also what was begun and not finished.
        let touched = seen == nil ? known : Set(found.map(\.record.id))
        try await show(own, touched.union(new.map(\.record.id)), adding: new, removing: old)
        seen = marks
    }

    /// Writes what the database lacks, and what people see of it.
    private func show(
        _ own: [SharedVersion], _ touched: Set<UUID>, adding new: [SharedVersion], removing old: [String]
    ) async throws {
        var shown: [UUID: SharedVersion] = [:]
        for version in own where touched.contains(version.record.id) {
            guard let entry = version.record.entry, entry.isShared else { continue }
            let other = shown[entry.id]?.record.updated ?? .min
            if version.record.updated > other { shown[entry.id] = version }
            for file in entry.sharedFiles where file.size <= Self.largestFile { open[file.digest] = file }
        }
        let (names, hidden) = (shown.values.map(\.name), touched.filter { shown[$0] == nil })
        try await database.perform { session in
            try EntryTable.add(new, session)
            try EntryTable.remove(old, session)
            try EntryTable.show(names, session)
            try EntryTable.hide(Array(hidden), session)
        }
    }

    // MARK: What people write

    /// - Returns: whether there was something.
    private func takeEdits() async throws -> Bool {
        let edits = try await database.perform { try EntryTable.edits($0) }
        for edit in edits {
            var (version, reason): (String, String?) = ("", nil)
            do {
                version = try await desk.take(try edit.record.get(), over: edit.former)
            } catch let error as EntryError {
                reason = "\(error)"
            }
            let settled = (version, reason)
            try await database.perform { session in
                try EntryTable.settle(edit, as: settled.0, error: settled.1, session)
                if case .success(let record) = edit.record, record.entry == nil {
                    try EntryTable.hide([edit.id], session)
                }
            }
        }
        return !edits.isEmpty
    }

    // MARK: Photos and overlays

    private func exchangeFiles() async throws {
        guard !open.isEmpty else { return }
        let digests = open.keys.sorted()
        let there = try await database.perform { try EntryTable.files(digests, $0) }
        let lacking = Set(try await desk.lacking(digests))
        for digest in digests {
            guard let file = open[digest] else { continue }
            switch (there.contains(digest), lacking.contains(digest)) {
            case (true, false): break
            case (true, true):
                guard let bytes = try await database.perform({ try EntryTable.file(digest, $0) }) else {
                    continue
                }
                try await desk.keepFile(bytes)
            case (false, false):
                guard let bytes = try await desk.file(digest) else { continue }
                try await database.perform { try EntryTable.keep(bytes, of: file, $0) }
            // The other cluster has not written it yet.
            case (false, true): continue
            }
            open[digest] = nil
        }
    }
}

extension Entry {
    /// Photos, overlay, and the picture of that.
    fileprivate var sharedFiles: [File] {
        photos.map(\.file) + (overlay.map { [$0.file, $0.picture] } ?? [])
    }
}
