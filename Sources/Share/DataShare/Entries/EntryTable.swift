import Entries
import Foundation

/// The SQL statements for shared map entries. Clusters exchange versions through the table `entry_version`,
/// while users read and edit the table `entry`.
enum EntryTable {
    /// A row that a person wrote or changed.
    struct Edit: Sendable {
        let id: UUID
        /// The row's modification time, in the server's text format.
        let stamp: String
        /// The version that was there before.
        let former: String?
        /// The parsed row, or why it is invalid. A record without an entry is a deletion.
        let record: Result<EntryRecord, any Error>
    }

    /// The maximum number of versions or rows per statement.
    private static let batchSize = 200

    // MARK: Edits made with SQL

    /// Rows that no cluster has seen yet.
    static func edits(_ session: PostgresSession) throws -> [Edit] {
        let rows = try session.run(
            """
            SELECT id, replaces, deleted, updated, (extract(epoch FROM created) * 1000)::bigint AS created_ms,
                (extract(epoch FROM updated) * 1000)::bigint AS updated_ms,
                jsonb_build_object('type', 'Feature', 'id', id, 'geometry', geometry, 'properties',
                    jsonb_build_object('name', name, 'note', note, 'date', date, 'creator', left(creator, 25),
                        'shared', true)) AS feature
            FROM entry WHERE version IS NULL ORDER BY updated LIMIT 500
            """)
        return try rows.map { row in
            let (id, stamp): (UUID, String) = (try row.uuid("id"), try row.value("updated"))
            let (created, updated): (Int, Int) = (try row.value("created_ms"), try row.value("updated_ms"))
            let record = Result {
                let draft = try row.flag("deleted") ? nil : EntryDraft(Array((row["feature"] ?? "").utf8))
                return EntryRecord(
                    id: id, created: created, updated: updated, entry: draft.map { $0.entry(id: id) })
            }
            return Edit(id: id, stamp: stamp, former: row["replaces"], record: record)
        }
    }

    /// Records the version that an edited row was imported as, unless the row has changed again.
    ///
    /// - Parameter error: why the row was rejected, if it was.
    static func markImported(_ edit: Edit, as version: String, error: String?, _ session: PostgresSession)
        throws
    {
        try session.run(
            """
            UPDATE entry SET version = $3, error = $4, replaces = NULL
            WHERE id = $1::uuid AND version IS NULL AND updated = $2::timestamptz
            """, [edit.id.text, edit.stamp, version, error])
    }

    // MARK: Versions from clusters

    /// Returns a checksum that most likely changes whenever a version is added or removed.
    static func checksum(_ session: PostgresSession) throws -> String {
        let rows = try session.run(
            "SELECT count(*) || ' ' || coalesce(sum(hashtext(version)), 0) AS mark FROM entry_version")
        return try rows[0].value("mark")
    }

    /// Returns the entry id of every version, keyed by the version's name.
    static func names(_ session: PostgresSession) throws -> [String: UUID] {
        let rows = try session.run("SELECT version, entry FROM entry_version", within: .seconds(60))
        let named = try rows.map { (try $0.value("version", as: String.self), try $0.uuid("entry")) }
        return Dictionary(named) { first, _ in first }
    }

    static func versions(_ names: [String], _ session: PostgresSession) throws -> [SharedVersion] {
        try names.batches(of: batchSize).flatMap { names in
            try session.run(
                "SELECT version, record FROM entry_version WHERE version = ANY ($1::text[])",
                [sqlArray(names)],
                within: .seconds(60)
            ).compactMap { row -> SharedVersion? in
                let json = Array((row["record"] ?? "").utf8)
                // Records in the format of a later Arbutus release are skipped.
                guard let record = try? EntryRecord(json) else {
                    return nil
                }
                return SharedVersion(name: try row.value("version"), record: record, json: json)
            }
        }
    }

    /// Adds versions, and removes those that they supersede.
    static func add(_ versions: [SharedVersion], _ session: PostgresSession) throws {
        for part in versions.batches(of: batchSize) {
            let rows = part.map { version in
                [
                    "version": version.name, "entry": version.record.id.text,
                    "record": String(decoding: version.json, as: UTF8.self),
                ]
            }
            let text = String(decoding: try JSONEncoder().encode(rows), as: UTF8.self)
            try session.transaction {
                try session.run(
                    """
                    INSERT INTO entry_version (version, entry, record)
                    SELECT version, entry, record
                    FROM jsonb_to_recordset($1::jsonb) AS new (version text, entry uuid, record text)
                    ON CONFLICT (version) DO NOTHING
                    """, [text], within: .seconds(60))
                try remove(part.flatMap(\.record.follows), session)
            }
        }
    }

    static func remove(_ names: [String], _ session: PostgresSession) throws {
        guard !names.isEmpty else { return }
        try session.run(
            "DELETE FROM entry_version WHERE version = ANY ($1::text[])", [sqlArray(names)],
            within: .seconds(60))
    }

    /// Publishes versions in `entry`, without overwriting edits that no cluster has imported yet.
    static func publish(_ names: [String], _ session: PostgresSession) throws {
        for names in names.batches(of: batchSize) {
            try session.run(
                """
                INSERT INTO entry (id, name, note, date, creator, geometry, photos, created, updated, version)
                SELECT entry, own->>'name', own->>'note', own->>'date', own->>'creator', own->'geometry',
                    coalesce(own->'photos', '[]'), to_timestamp((own->>'created')::bigint / 1000.0),
                    to_timestamp((own->>'updated')::bigint / 1000.0), version
                FROM (SELECT version, entry, record::jsonb AS own FROM entry_version
                    WHERE version = ANY ($1::text[])) AS shown
                ON CONFLICT (id) DO UPDATE SET name = excluded.name, note = excluded.note,
                    date = excluded.date, creator = excluded.creator, geometry = excluded.geometry,
                    photos = excluded.photos, updated = excluded.updated, version = excluded.version,
                    error = NULL, deleted = false
                WHERE entry.version IS NOT NULL AND entry.version <> excluded.version
                """, [sqlArray(names)], within: .seconds(60))
        }
    }

    /// Removes entries from the table `entry`.
    static func unpublish(_ ids: [UUID], _ session: PostgresSession) throws {
        guard !ids.isEmpty else { return }
        try session.run(
            "DELETE FROM entry WHERE version IS NOT NULL AND id = ANY ($1::uuid[])",
            [sqlArray(ids.map(\.text))])
    }

    // MARK: Photos and overlays

    /// Returns the digests, among those given, of files that the database has.
    static func files(_ digests: [String], _ session: PostgresSession) throws -> Set<String> {
        guard !digests.isEmpty else { return [] }
        let rows = try session.run(
            "SELECT digest FROM entry_file WHERE digest = ANY ($1::text[])", [sqlArray(digests)])
        return Set(try rows.map { try $0.value("digest") })
    }

    static func file(_ digest: String, _ session: PostgresSession) throws -> [UInt8]? {
        let rows = try session.run(
            "SELECT encode(bytes, 'base64') AS bytes FROM entry_file WHERE digest = $1", [digest],
            within: .seconds(300)
        )
        return rows.first?["bytes"].flatMap {
            Data(base64Encoded: $0, options: .ignoreUnknownCharacters).map { Array($0) }
        }
    }

    static func store(_ bytes: [UInt8], of file: Entry.File, _ session: PostgresSession) throws {
        try session.run(
            """
            INSERT INTO entry_file (digest, type, bytes) VALUES ($1, $2, decode($3::text, 'base64'))
            ON CONFLICT (digest) DO NOTHING
            """, [file.digest, file.type, Data(bytes).base64EncodedString()], within: .seconds(300))
    }

    /// Removes files that no version has named for a month.
    static func clean(_ session: PostgresSession) throws {
        try session.run(
            """
            DELETE FROM entry_file AS f WHERE created < now() - interval '30 days' AND NOT EXISTS
                (SELECT FROM entry_version AS v WHERE strpos(v.record, f.digest) > 0)
            """, within: .seconds(60))
    }

    /// Formats names that need no escaping as a PostgreSQL array.
    private static func sqlArray(_ names: [String]) -> String { "{\(names.joined(separator: ","))}" }
}

extension Array {
    /// Splits the array into chunks of at most `count` elements.
    func batches(of count: Int) -> [[Element]] {
        stride(from: 0, to: self.count, by: count).map { start in
            Array(self[start..<Swift.min(self.count, start + count)])
        }
    }
}
