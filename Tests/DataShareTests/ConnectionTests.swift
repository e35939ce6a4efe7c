import Foundation
import TestSupport
import Testing

@testable import DataShare

/// Tests PostgreSQL connection strings, the messages for connection errors, and running statements.
@Suite(.tags(.sockets)) struct ConnectionTests {
    @Test(arguments: [
        "postgresql://ann@db.example.org:5433/team?sslmode=require", "postgres://a,b/team",
        "host=db dbname=team password='x y'", "service=team", "team",
    ])
    func takesWhatLibpqTakes(_ text: String) throws { _ = try PostgresAddress(text) }

    @Test(arguments: [
        "postgresql://ann:a@hidden@db/y", "postgresql://ann:a/hidden@db/y", "postgresql://ann:hidden%@db/y",
        "host=db password=my hidden",
    ])
    func neverRepeatsAPassword(_ text: String) {
        let error = #expect(throws: DatabaseError.self) { try PostgresAddress(text) }
        expectEqual(error?.description.contains("hidden"), false)
    }

    @Test func knowsAzuresOldLogins() {
        let sentence = ConnectionFailure.sentence(
            "connection to server at \"x\", port 5432 failed: FATAL:  password authentication failed for "
                + "user \"ann@team\"\n", user: "ann@team")
        #expect(sentence.contains("take the login ann without the server's name"))
    }

    @Test(.tags(.system, .sharedFixture), .enabled(if: PostgresServer.programs != nil, PostgresServer.reason))
    func saysWhatIsWrong() throws {
        let database = try PostgresServer.shared.get().database()
        func errorMessage(_ text: String) -> String {
            do {
                _ = try PostgresSession(PostgresAddress(text), name: "tests")
                return "connected"
            } catch { return "\(error)" }
        }
        let place = "host=127.0.0.1 port=\(database.port)"
        expectEqual(errorMessage("\(place) user=postgres dbname=\(database.name)"), "connected")
        #expect(errorMessage("\(place) user=postgres dbname=nowhere").contains("create it with createdb"))
        #expect(errorMessage("\(place) user=nobody dbname=\(database.name)").contains("createuser"))
        try FreePort.held { port in
            let silent = errorMessage("host=127.0.0.1 port=\(port) user=x")
            #expect(silent.contains("start the server, or check host and port"))
        }
        #expect(errorMessage("\(place) user=postgres sslmode=require").contains("enable TLS on the server"))
        try database.session().run(script: "CREATE ROLE secretive LOGIN PASSWORD 'right'")
        let secretive = "\(place) user=secretive dbname=\(database.name)"
        expectEqual(errorMessage("\(secretive) password=right"), "connected")
        #expect(errorMessage("\(secretive) password=wrong").contains("check user and password"))
        #expect(errorMessage("\(secretive) passfile=/dev/null").contains(".pgpass"))
    }

    @Test(.tags(.system, .sharedFixture), .enabled(if: PostgresServer.programs != nil, PostgresServer.reason))
    func valuesNeverBecomeStatements() throws {
        let session = try PostgresServer.shared.get().database().session()
        let odd = "'; DROP TABLE x; -- \\ \" $1 ü"
        let row = try session.run("SELECT $1::text AS same, $2::text IS NULL AS empty", [odd, nil])[0]
        expectEqual(row["same"], odd)
        #expect(row.flag("empty"))
    }

    @Test(.tags(.system, .sharedFixture), .enabled(if: PostgresServer.programs != nil, PostgresServer.reason))
    func aRefusedStatementLeavesTheConnection() throws {
        let session = try PostgresServer.shared.get().database().session()
        let error = #expect(throws: DatabaseError.self) {
            try session.transaction { try session.run("SELECT * FROM nowhere") }
        }
        expectEqual(error?.kind, .refused("42P01"))
        try expectEqual(session.run("SELECT 1 AS one")[0]["one"], "1")
    }

    @Test(.tags(.system, .sharedFixture), .enabled(if: PostgresServer.programs != nil, PostgresServer.reason))
    func aStatementThatTakesTooLongEndsTheConnection() throws {
        let session = try PostgresServer.shared.get().database().session()
        let error = #expect(throws: DatabaseError.self) {
            try session.run("SELECT pg_sleep(30)", within: .milliseconds(200))
        }
        expectEqual(error?.kind, .disconnected)
    }
}
