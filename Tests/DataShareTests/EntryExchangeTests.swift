import Entries
import Foundation
import Synchronization
import TestSupport
import Testing
import Threads

@testable import DataShare

/// An in-memory entry store for these tests, which cover synchronising map entries through the database.
private final class Cluster: EntryStore {
    private struct State {
        var index = EntryIndex()
        var files: [String: [UInt8]] = [:]
    }

    private let state = Mutex(State())

    func checksum() async throws -> UInt64 { state.withLock { $0.index.checksum } }

    func versions() async throws -> [SharedVersion] {
        state.withLock { state in
            state.index.versions.values.flatMap { $0 }.map { version in
                var record = version.record
                if record.entry?.isShared == false { record.entry = nil }
                return Self.version(record)
            }
        }
    }

    func store(_ versions: [SharedVersion]) async throws {
        state.withLock { state in
            for version in versions {
                state.index.add(EntryIndex.Version(name: version.name, record: version.record))
            }
        }
    }

    func importEdit(_ record: EntryRecord, over former: String?) async throws -> String {
        write(record, over: former.map { [$0] } ?? [])
    }

    func missingFiles(_ digests: [String]) async throws -> [String] {
        state.withLock { state in digests.filter { state.files[$0] == nil } }
    }

    func file(_ digest: String) async throws -> [UInt8]? { state.withLock { $0.files[digest] } }

    func storeFile(_ bytes: [UInt8]) async throws { state.withLock { $0.files[Self.name(bytes)] = bytes } }

    /// Writes a version, as a user of this cluster does.
    @discardableResult
    func write(_ record: EntryRecord, over former: [String] = []) -> String {
        state.withLock { state in
            var record = record
            record.follows = state.index.follows(of: record.id, named: former)
            let version = Self.version(record)
            state.index.add(EntryIndex.Version(name: version.name, record: record))
            return version.name
        }
    }

    /// What is shown, the latest first.
    func names(_ id: UUID) -> [String] {
        state.withLock { $0.index.visibleVersions(id).compactMap { $0.record.entry?.name } }
    }

    var entries: [String] {
        state.withLock { state in
            state.index.versions.keys.compactMap { state.index.visibleVersions($0).first?.record.entry?.name }
                .sorted()
        }
    }

    private static func version(_ record: EntryRecord) -> SharedVersion {
        SharedVersion(name: name(record.json), record: record, json: record.json)
    }

    /// 64 digits that follow from the bytes.
    static func name(_ bytes: [UInt8]) -> String {
        (1...4).map { (seed: UInt64) in
            let sum = bytes.reduce(0xcbf2_9ce4_8422_2325 &* seed) { ($0 ^ UInt64($1)) &* 0x100_0000_01b3 }
            let digits = String(sum, radix: 16)
            return String(repeating: "0", count: 16 - digits.count) + digits
        }.joined()
    }
}

@Suite(.tags(.system, .sharedFixture), .enabled(if: PostgresServer.programs != nil, PostgresServer.reason))
struct EntryExchangeTests {
    private struct Share {
        let session: PostgresSession
        let threads: [DatabaseThread]
        let exchanges: [EntryExchange]

        /// Some clusters at one database.
        init(_ clusters: Cluster...) async throws {
            let database = try PostgresServer.shared.get().database()
            session = try database.migrated()
            threads = clusters.map { _ in
                DatabaseThread(database.address, name: "tests", clock: .system) { _ in }
            }
            exchanges = zip(clusters, threads).map { cluster, thread in
                EntryExchange(cluster, thread) { Issue.record("\($0)") }
            }
            for thread in threads {
                thread.start()
                try await eventually("the thread is connected") { thread.connectionState == .connected }
            }
        }

        /// Synchronises all clusters twice, so that the first sees what the last wrote.
        func exchange() async {
            for _ in 0..<2 { for exchange in exchanges { await exchange.synchronize() } }
        }

        func end() { for thread in threads { thread.stop() } }
    }

    private func record(_ id: UUID, _ name: String, at time: Int, isShared: Bool = true) -> EntryRecord {
        let entry = Entry(
            id: id, name: name, creator: "Ann", isShared: isShared, shape: .point(Entry.Position(15.4, 47.1)))
        return EntryRecord(
            id: id, created: 1_700_000_000_000, updated: 1_700_000_000_000 + time, entry: entry)
    }

    @Test func whatIsSharedReachesTheOtherClusterAndNothingIsLost() async throws {
        let (here, there) = (Cluster(), Cluster())
        let share = try await Share(here, there)
        defer { share.end() }
        let (id, privateID) = (UUID(), UUID())
        let first = here.write(record(id, "Landslide", at: 1))
        here.write(record(privateID, "Mine", at: 1, isShared: false))
        await share.exchange()
        expectEqual(there.entries, ["Landslide"])
        let rows = try share.session.run("SELECT name, geometry->'coordinates'->>0 AS x, creator FROM entry")
        expectTrue(
            rows.map { $0["name"] } == ["Landslide"] && rows[0]["x"] == "15.4" && rows[0]["creator"] == "Ann")

        here.write(record(id, "Rockfall", at: 2), over: [first])
        there.write(record(id, "Mudflow", at: 3), over: [first])
        await share.exchange()
        expectTrue(here.names(id) == ["Mudflow", "Rockfall"] && there.names(id) == here.names(id))
        try expectEqual(share.session.run("SELECT name FROM entry").map { $0["name"] }, ["Mudflow"])
        try expectEqual(share.session.run("SELECT count(*) AS n FROM entry_version")[0]["n"], "2")
    }

    @Test func anUnsharedEntryStaysInItsCluster() async throws {
        let (here, there) = (Cluster(), Cluster())
        let share = try await Share(here, there)
        defer { share.end() }
        let id = UUID()
        let first = here.write(record(id, "Landslide", at: 1))
        await share.exchange()
        here.write(record(id, "Landslide", at: 2, isShared: false), over: [first])
        await share.exchange()
        expectTrue(here.entries == ["Landslide"] && there.entries == [])
        #expect(try share.session.run("SELECT FROM entry").isEmpty)
    }

    @Test func whatPeopleWriteWithSQLIsOnTheMap() async throws {
        let cluster = Cluster()
        let share = try await Share(cluster)
        defer { share.end() }
        let session = share.session
        try session.run(
            """
            INSERT INTO entry (name, geometry) VALUES ('Hut', '{"type": "Point", "coordinates": [15, 47]}'),
                ('Nowhere', '{"type": "Point", "coordinates": [15, 147]}')
            """)
        await share.exchange()
        expectEqual(cluster.entries, ["Hut"])
        let error = try session.run("SELECT error FROM entry WHERE name = 'Nowhere'")[0]["error"]
        expectEqual(error?.contains("latitude"), true)
        #expect(try ShareStatus(session).problems.contains { $0.hasPrefix("1 rows of the entry table") })

        try session.run("UPDATE entry SET name = 'Old hut' WHERE name = 'Hut'")
        try session.run(
            "UPDATE entry SET geometry = jsonb_set(geometry, '{coordinates,1}', '47') WHERE name = 'Nowhere'")
        await share.exchange()
        expectEqual(cluster.entries, ["Nowhere", "Old hut"])
        #expect(try session.run("SELECT FROM entry WHERE error IS NOT NULL OR version IS NULL").isEmpty)

        try session.run("UPDATE entry SET deleted = true WHERE name = 'Old hut'")
        await share.exchange()
        expectEqual(cluster.entries, ["Nowhere"])
        try expectEqual(session.run("SELECT name FROM entry").map { $0["name"] }, ["Nowhere"])
    }

    @Test func photosGoWithTheirEntries() async throws {
        let (here, there) = (Cluster(), Cluster())
        let share = try await Share(here, there)
        defer { share.end() }
        let photo = (0..<5000).map { UInt8(truncatingIfNeeded: $0) }
        try await here.storeFile(photo)
        var record = record(UUID(), "With a photo", at: 1)
        let file = Entry.File(digest: Cluster.name(photo), size: photo.count, type: "image/jpeg", name: "a")
        record.entry?.photos = [Entry.Photo(file: file, width: 3, height: 2)]
        here.write(record)
        await share.exchange()
        try await expectEqual(there.file(file.digest), photo)
        try expectEqual(share.session.run("SELECT photos->0->>'file' AS f FROM entry")[0]["f"], file.digest)
    }

    /// A share of the first release gets the tables that are new, and keeps what it has.
    @Test func tablesOfTheFirstReleaseAreBroughtUpToDate() throws {
        let session = try PostgresServer.shared.get().database().session()
        try session.run(script: ShareSchema.steps[0])
        try session.run("UPDATE share_schema SET version = 1")
        try session.run("INSERT INTO mosaic_request (request) VALUES ('{}')")
        try ShareSchema.migrate(session)
        try expectEqual(ShareSchema.version(in: session), ShareSchema.version)
        try expectEqual(session.run("SELECT FROM mosaic_request").count, 1)
        #expect(try session.run("SELECT FROM entry").isEmpty)
    }
}
