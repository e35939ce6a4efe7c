import Foundation

/// What a data share looks like from this machine, and what is wrong with it.
public struct ShareStatus: Codable, Equatable, Sendable {
    /// `PostgreSQL 15.18`
    public var server: String
    /// Database, host and port.
    public var place: String
    /// The role that asks.
    public var user: String
    public var isEncrypted: Bool
    /// Of the tables; 0: there are none.
    public var version: Int
    /// Requests by their state.
    public var requests: [String: Int] = [:]
    /// The nodes that answer now.
    public var nodes: [String] = []
    /// Rows of `overlays` that wait for a picture; nil: there is no such table.
    public var overlaysWaiting: Int?
    /// Sentences: what is wrong, and what to do.
    public var problems: [String] = []

    /// Connects, looks, and changes nothing.
    ///
    /// - Throws: `DatabaseError` that says why there is no connection, and what to do.
    public static func read(_ address: PostgresAddress) throws -> ShareStatus {
        let session = try PostgresSession(address, name: "arbutus share status")
        return try ShareStatus(session)
    }

    init(_ session: PostgresSession) throws {
        let number = session.serverVersion
        (server, place) = ("PostgreSQL \(number / 10_000).\(number % 10_000)", session.place)
        (user, isEncrypted) = (session.user, session.isEncrypted)
        version = try ShareSchema.version(in: session)
        if try session.run("SELECT pg_is_in_recovery() AS copy")[0].flag("copy") {
            problems.append(
                "the server is a read-only copy; connect to the primary server "
                    + "(target_session_attrs=read-write)")
        }
        try lookAtTables(session)
        try lookAtEntries(session)
        try lookAtOverlays(session)
    }

    private mutating func lookAtTables(_ session: PostgresSession) throws {
        guard version > 0 else {
            let row = try session.run(
                """
                SELECT current_schema() AS schema,
                    coalesce(has_schema_privilege(current_schema(), 'CREATE'), false) AS may
                """)[0]
            let schema = row["schema"] ?? "public"
            problems.append(
                row.flag("may")
                    ? "the share has no tables yet; a node with share.postgres creates them when it starts"
                    : "the share has no tables, and \(user) cannot create them; run as the owner "
                        + "of the database: GRANT CREATE ON SCHEMA \(schema) TO \(user)")
            return
        }
        if version < ShareSchema.version {
            problems.append(
                "the tables have version \(version), and this Arbutus has "
                    + "\(ShareSchema.version); they are upgraded when a node starts")
        }
        guard try may("mosaic_request", "SELECT", session), try may("share_node", "SELECT", session) else {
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
        if nodes.isEmpty { problems.append("no node is answering requests; start one with share.postgres") }
    }

    /// Rows of `entry` that a person wrote and that are no entries.
    private mutating func lookAtEntries(_ session: PostgresSession) throws {
        guard version >= 2, try may("entry", "SELECT", session) else { return }
        let count: Int = try session.run("SELECT count(*) AS count FROM entry WHERE error IS NOT NULL")[0]
            .value(
                "count")
        if count > 0 {
            problems.append(
                "\(count) rows of entry are not on the map; to see why, run: SELECT id, error "
                    + "FROM entry WHERE error IS NOT NULL")
        }
    }

    private mutating func lookAtOverlays(_ session: PostgresSession) throws {
        guard try session.run("SELECT to_regclass('overlays') IS NOT NULL AS here")[0].flag("here") else {
            return
        }
        guard try may("overlays", "SELECT", session) else {
            problems.append(
                "\(user) cannot read overlays; run as its owner: GRANT SELECT ON overlays TO \(user)")
            return
        }
        overlaysWaiting = try session.run(
            "SELECT count(*) AS count FROM overlays WHERE file_path IS NULL AND is_earth_daily")[0].value(
                "count")
        let right = try session.run("SELECT has_column_privilege('overlays', 'file_path', 'UPDATE') AS may")
        if !right[0].flag("may") {
            problems.append(
                "\(user) cannot answer rows of overlays; if a node connects as \(user), run as "
                    + "the owner of the table: GRANT UPDATE (file_path) ON overlays TO \(user)")
        }
    }

    private func may(_ table: String, _ right: String, _ session: PostgresSession) throws -> Bool {
        try session.run("SELECT has_table_privilege($1::text, $2::text) AS may", [table, right])[0].flag(
            "may")
    }
}
