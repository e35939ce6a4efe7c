import Foundation
import TestSupport
import Testing

@testable import DataShare

/// Tests the migration of the data share's schema, and the privileges of its database roles.
@Suite(.tags(.system, .sharedFixture), .enabled(if: PostgresServer.programs != nil, PostgresServer.reason))
struct SchemaTests {
    @Test func manyNodesMakeTheTablesOnce() async throws {
        let database = try PostgresServer.shared.get().database()
        try await withThrowingTaskGroup(of: Void.self) { group in
            for _ in 0..<6 { group.addTask { _ = try database.migrated() } }
            try await group.waitForAll()
        }
        let session = try database.session()
        try expectEqual(session.run("SELECT count(*) AS rows FROM share_schema")[0]["rows"], "1")
        try expectEqual(ShareSchema.version(in: session), ShareSchema.version)
    }

    @Test func tablesOfALaterVersionAreLeftAlone() throws {
        let session = try PostgresServer.shared.get().database().migrated()
        try session.run("UPDATE share_schema SET version = 1000")
        let error = #expect(throws: DatabaseError.self) { try ShareSchema.migrate(session) }
        expectEqual(error?.description.contains("upgrade Arbutus on this machine"), true)
    }

    /// Runs the SQL setup scripts in the order in which operators do.
    @Test func rolesHaveTheirIntendedPrivileges() throws {
        let database = try PostgresServer.shared.get().database()
        let administrator = try database.session()
        try administrator.run(script: LegacyOverlays.table)
        func run(_ name: String) throws {
            let path =
                URL(filePath: #filePath).deletingLastPathComponent().path
                + "/../../cluster-configs/postgresql/\(name).sql"
            try administrator.run(script: String(contentsOfFile: path, encoding: .utf8))
        }
        let suffix = database.name
        try run("node")
        try administrator.run(script: "CREATE ROLE node_\(suffix) LOGIN IN ROLE arbutus_node")
        let node = try PostgresSession(try database.address("user=node_\(suffix)"), name: "tests")
        try ShareSchema.migrate(node)
        try run("contributor")
        try run("reader")
        try administrator.run(
            script: "CREATE ROLE c_\(suffix) LOGIN IN ROLE arbutus_contributor; "
                + "CREATE ROLE r_\(suffix) LOGIN IN ROLE arbutus_reader")
        let contributor = try PostgresSession(try database.address("user=c_\(suffix)"), name: "tests")
        try contributor.run("INSERT INTO mosaic_request (request) VALUES ('{}')")
        #expect(throws: DatabaseError.self) {
            try contributor.run("UPDATE mosaic_request SET state = 'complete'")
        }
        #expect(throws: DatabaseError.self) {
            try contributor.run("INSERT INTO mosaic_request (request, node) VALUES ('{}', 'me')")
        }
        let place = #"{"type": "Point", "coordinates": [15, 47]}"#
        try contributor.run("INSERT INTO entry (name, geometry) VALUES ('Hut', $1::jsonb)", [place])
        try contributor.run("UPDATE entry SET name = 'Old hut'")
        #expect(throws: DatabaseError.self) { try contributor.run("UPDATE entry SET version = 'x'") }
        let reader = try PostgresSession(try database.address("user=r_\(suffix)"), name: "tests")
        try expectEqual(reader.run("SELECT creator FROM mosaic_request")[0]["creator"], "c_\(suffix)")
        #expect(throws: DatabaseError.self) {
            try reader.run("INSERT INTO mosaic_request (request) VALUES ('{}')")
        }
        try expectEqual(reader.run("SELECT name FROM entry")[0]["name"], "Old hut")
        #expect(throws: DatabaseError.self) { try reader.run("UPDATE entry SET name = ''") }

        let queue = RequestQueue(node: "a", name: "vm1")
        try queue.renew(node)
        try LegacyOverlays.ask(1, administrator)
        try queue.enqueueOverlayRequests(from: "earthdaily", node)
        let asked = try queue.claim(excluding: [], node)
        expectEqual(asked.count, 2)
        for request in asked {
            try queue.finish(request, .answered([], partialReason: nil, overlay: "http://x"), node)
        }
        try expectEqual(administrator.run("SELECT file_path FROM overlays")[0]["file_path"], "http://x")
    }
}

/// The table `overlays`, which clients of the predecessor system use.
enum LegacyOverlays {
    static let table = """
        CREATE TABLE overlays (created timestamp, creator varchar(25) NOT NULL, data_description varchar(100),
            data_name varchar(25), file_path varchar(255), lr_lat numeric, lr_lng numeric,
            overlay_id int PRIMARY KEY, resolution int, ul_lat numeric, ul_lng numeric,
            is_earth_daily bool NOT NULL, vector bool DEFAULT false, is_point_entry bool DEFAULT false)
        """

    /// A row as clients insert it, with its corners in whichever order.
    static func ask(_ id: Int, _ session: PostgresSession, corners: [Double?] = [48.4, -123.2, 48.6, -123.6])
        throws
    {
        try session.run(
            """
            INSERT INTO overlays (created, creator, data_name, ul_lat, ul_lng, lr_lat, lr_lng, overlay_id,
                resolution, is_earth_daily)
            VALUES (now(), 'ann', 'Bay NDVI', $2::numeric, $3::numeric, $4::numeric, $5::numeric,
                $1::int, 10, true)
            """, ["\(id)"] + corners.map { $0.map { "\($0)" } })
    }
}
