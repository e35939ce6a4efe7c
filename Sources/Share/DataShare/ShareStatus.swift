import Foundation

/// The report of `arbutus share status`: the state of the team's database, and any problems with its setup.
public struct ShareStatus: Codable, Equatable, Sendable {
    /// The server's version, such as `PostgreSQL 15.18`
    public var server: String
    /// Database, host and port.
    public var location: String
    /// The database role of the connection.
    public var user: String
    public var isEncrypted: Bool
    /// The schema version; 0 if there are no tables.
    public var version: Int
    /// The number of requests by their state.
    public var requests: [String: Int] = [:]
    /// The names of the nodes that currently process requests.
    public var nodes: [String] = []
    /// The number of rows in `overlays` that await an image; nil if there is no such table.
    public var overlaysWaiting: Int?
    /// A message with a remedy for each problem found.
    public var problems: [String] = []

    private enum CodingKeys: String, CodingKey {
        case server, user, isEncrypted, version, requests, nodes, overlaysWaiting, problems
        case location = "place"
    }

    /// Connects and inspects the database without changing it.
    ///
    /// - Throws: `DatabaseError` that says why there is no connection, and what to do.
    public static func read(_ address: PostgresAddress) throws -> ShareStatus {
        let session = try PostgresSession(address, name: "arbutus share status")
        return try ShareStatus(session)
    }

    init(_ session: PostgresSession) throws {
        let number = session.serverVersion
        server = "PostgreSQL \(number / 10_000).\(number % 10_000)"
        location = session.location
        user = session.user
        isEncrypted = session.isEncrypted
        version = try ShareSchema.version(in: session)
        if try session.run("SELECT pg_is_in_recovery() AS copy")[0].flag("copy") {
            problems.append(
                "the server is a read-only copy; connect to the primary server "
                    + "(target_session_attrs=read-write)")
        }
        try checkTables(session)
        try checkEntries(session)
        try checkOverlays(session)
    }

    private mutating func checkTables(_ session: PostgresSession) throws {
        guard version > 0 else {
            let row = try session.run(
                """
                SELECT current_schema() AS schema,
                    coalesce(has_schema_privilege(current_schema(), 'CREATE'), false) AS may
                """)[0]
            let schema = row["schema"] ?? "public"
            problems.append(
                row.flag("may")
                    ? "the share has no tables yet; a node with the share.postgres setting creates them "
                        + "when it starts"
                    : "the share has no tables, and \(user) cannot create them; run as the owner "
                        + "of the database: GRANT CREATE ON SCHEMA \(schema) TO \(user)")
            return
        }
        if version < ShareSchema.version {
            problems.append(
                "the tables have version \(version), and this Arbutus uses version "
                    + "\(ShareSchema.version); they are upgraded when a node starts")
        }
        guard try hasPrivilege("mosaic_request", "SELECT", session),
            try hasPrivilege("share_node", "SELECT", session)
        else {
            problems.append(
                "\(user) cannot read the tables of the share; run as their owner: GRANT SELECT "
                    + "ON mosaic_request, mosaic, share_node TO \(user)")
            return
        }
        for row in try session.run("SELECT state, count(*) AS count FROM mosaic_request GROUP BY state") {
            let (state, count): (String, Int) = (try row.value("state"), try row.value("count"))
            requests[state] = count
        }
        nodes = try session.run("SELECT name FROM share_node WHERE until > now() ORDER BY name").compactMap {
            $0["name"]
        }
        if nodes.isEmpty {
            problems.append("no node is answering requests; start one with the share.postgres setting")
        }
    }

    /// Reports the rows of `entry` that were rejected as invalid.
    private mutating func checkEntries(_ session: PostgresSession) throws {
        guard version >= 3, try hasPrivilege("entry", "SELECT", session) else { return }
        let count: Int = try session.run("SELECT count(*) AS count FROM entry WHERE error IS NOT NULL")[0]
            .value(
                "count")
        if count > 0 {
            problems.append(
                "\(count) rows of the entry table are not on the map; to see why, run: SELECT id, error "
                    + "FROM entry WHERE error IS NOT NULL")
        }
    }

    private mutating func checkOverlays(_ session: PostgresSession) throws {
        guard try session.run("SELECT to_regclass('overlays') IS NOT NULL AS here")[0].flag("here") else {
            return
        }
        guard try hasPrivilege("overlays", "SELECT", session) else {
            problems.append(
                "\(user) cannot read overlays; run as its owner: GRANT SELECT ON overlays TO \(user)")
            return
        }
        overlaysWaiting = try session.run(
            "SELECT count(*) AS count FROM overlays WHERE file_path IS NULL AND is_earth_daily")[0].value(
                "count")
        let privilege = try session.run(
            "SELECT has_column_privilege('overlays', 'file_path', 'UPDATE') AS may")
        if !privilege[0].flag("may") {
            problems.append(
                "\(user) cannot update the overlays table; if a node connects as \(user), run as "
                    + "the owner of the table: GRANT UPDATE (file_path) ON overlays TO \(user)")
        }
    }

    private func hasPrivilege(_ table: String, _ privilege: String, _ session: PostgresSession) throws -> Bool
    {
        try session.run("SELECT has_table_privilege($1::text, $2::text) AS may", [table, privilege])[0].flag(
            "may")
    }
}
