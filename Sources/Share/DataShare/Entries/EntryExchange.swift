import Entries
import Foundation
import Logging
import Threads

/// Synchronises a cluster's shared map entries with the team's database, in both directions.
///
/// Both sides are compared whenever one has changed, so outages lose nothing. Any number of nodes may
/// synchronise at the same time.
actor EntryExchange {
    private let store: any EntryStore
    private let database: DatabaseThread
    /// Receives the errors of a synchronisation.
    private let onError: @Sendable (any Error) -> Void
    private var isRunning = false
    /// The checksums at the last successful comparison.
    private var lastChecksums: Checksums?
    /// Files that one side still lacks.
    private var pendingFiles: [String: Entry.File] = [:]
    private var nextCleaning: NodeClock.Instant

    /// The checksums of the versions on both sides.
    private struct Checksums: Equatable {
        let database: String
        let cluster: UInt64
    }

    /// Larger photos and overlays stay in the cluster that has them.
    private static let largestFile = 50_000_000

    init(
        _ store: any EntryStore, _ database: DatabaseThread, onError: @escaping @Sendable (any Error) -> Void
    ) {
        self.store = store
        self.database = database
        self.onError = onError
        nextCleaning = database.clock.now
    }

    /// Finds the changes on each side and copies them to the other.
    func synchronize() async {
        guard !isRunning else { return }
        isRunning = true
        defer { isRunning = false }
        do {
            try await compare()
            if try await importEdits() { try await compare() }
            try await exchangeFiles()
            if database.clock.now >= nextCleaning {
                try await database.perform { try EntryTable.clean($0) }
                nextCleaning = database.clock.now + .seconds(3600)
            }
        } catch {
            onError(error)
        }
    }

    // MARK: Versions

    private func compare() async throws {
        let checksums = Checksums(
            database: try await database.perform { try EntryTable.checksum($0) },
            cluster: try await store.checksum())
        guard checksums != lastChecksums else { return }
        let names = try await database.perform { try EntryTable.names($0) }
        var clusterVersions = try await store.versions()
        let current = Set(clusterVersions.map(\.name))
        let missingInCluster = names.keys.filter { !current.contains($0) }.sorted()
        let fetched = try await database.perform { try EntryTable.versions(missingInCluster, $0) }
        if !fetched.isEmpty {
            try await store.store(fetched)
            clusterVersions = try await store.versions()
        }
        let currentAfterImport = Set(clusterVersions.map(\.name))
        let superseded = fetched.map(\.name).filter { !currentAfterImport.contains($0) }
        let idsInDatabase = Set(names.values)
        let missingInDatabase = clusterVersions.filter { version in
            names[version.name] == nil
                && (version.record.entry?.isShared == true || idsInDatabase.contains(version.record.id))
        }
        // The first comparison covers all entries, to finish any interrupted update.
        let changedIDs = lastChecksums == nil ? idsInDatabase : Set(fetched.map(\.record.id))
        try await publish(
            clusterVersions, changedIDs.union(missingInDatabase.map(\.record.id)), adding: missingInDatabase,
            removing: superseded)
        lastChecksums = checksums
    }

    /// Writes the missing versions to the database, and updates the user-facing table `entry`.
    private func publish(
        _ clusterVersions: [SharedVersion], _ changedIDs: Set<UUID>, adding new: [SharedVersion],
        removing old: [String]
    ) async throws {
        var shown: [UUID: SharedVersion] = [:]
        for version in clusterVersions where changedIDs.contains(version.record.id) {
            guard let entry = version.record.entry, entry.isShared else { continue }
            let other = shown[entry.id]?.record.updated ?? .min
            if version.record.updated > other { shown[entry.id] = version }
            for file in entry.sharedFiles where file.size <= Self.largestFile {
                pendingFiles[file.digest] = file
            }
        }
        let names = shown.values.map(\.name)
        let hidden = changedIDs.filter { shown[$0] == nil }
        try await database.perform { session in
            try EntryTable.add(new, session)
            try EntryTable.remove(old, session)
            try EntryTable.publish(names, session)
            try EntryTable.unpublish(Array(hidden), session)
        }
    }

    // MARK: Edits made with SQL

    /// Imports the rows that users edited, and returns whether there were any.
    private func importEdits() async throws -> Bool {
        let edits = try await database.perform { try EntryTable.edits($0) }
        for edit in edits {
            var (version, reason): (String, String?) = ("", nil)
            do {
                version = try await store.importEdit(try edit.record.get(), over: edit.former)
            } catch let error as EntryError {
                reason = "\(error)"
            }
            let outcome = (version: version, error: reason)
            try await database.perform { session in
                try EntryTable.markImported(edit, as: outcome.version, error: outcome.error, session)
                if case .success(let record) = edit.record, record.entry == nil {
                    try EntryTable.unpublish([edit.id], session)
                }
            }
        }
        return !edits.isEmpty
    }

    // MARK: Photos and overlays

    private func exchangeFiles() async throws {
        guard !pendingFiles.isEmpty else { return }
        let digests = pendingFiles.keys.sorted()
        let inDatabase = try await database.perform { try EntryTable.files(digests, $0) }
        let notInCluster = Set(try await store.missingFiles(digests))
        for digest in digests {
            guard let file = pendingFiles[digest] else { continue }
            switch (inDatabase.contains(digest), notInCluster.contains(digest)) {
            case (true, false): break
            case (true, true):
                guard let bytes = try await database.perform({ try EntryTable.file(digest, $0) }) else {
                    continue
                }
                try await store.storeFile(bytes)
            case (false, false):
                guard let bytes = try await store.file(digest) else { continue }
                try await database.perform { try EntryTable.store(bytes, of: file, $0) }
            // The other cluster has not written it yet.
            case (false, true): continue
            }
            pendingFiles[digest] = nil
        }
    }
}

extension Entry {
    /// The photos, the overlay and its rendered image.
    fileprivate var sharedFiles: [File] {
        photos.map(\.file) + (overlay.map { [$0.file, $0.image] } ?? [])
    }
}
