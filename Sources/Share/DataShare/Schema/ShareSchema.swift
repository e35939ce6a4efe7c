/// Defines and migrates the PostgreSQL schema of the data share.
///
/// `share_schema` has one row: the number of the last migration step, and a UUID that goes into the ids of
/// requests derived from `overlays`. Released steps never change; new ones are appended.
enum ShareSchema {
    static var version: Int { steps.count }

    static let steps = [
        """
        CREATE TABLE share_schema (version integer NOT NULL, share uuid NOT NULL);
        INSERT INTO share_schema VALUES (0, gen_random_uuid());

        CREATE TABLE mosaic_request (
            id uuid PRIMARY KEY DEFAULT gen_random_uuid(),
            created timestamptz NOT NULL DEFAULT now(),
            creator text NOT NULL DEFAULT session_user,
            request jsonb NOT NULL,
            state text NOT NULL DEFAULT 'waiting'
                CHECK (state IN ('waiting', 'running', 'complete', 'partial', 'failed', 'cancelled')),
            job uuid,
            error text,
            overlay integer,
            attempt integer NOT NULL DEFAULT 0,
            node text,
            due timestamptz NOT NULL DEFAULT now());
        CREATE INDEX mosaic_request_open ON mosaic_request (created) WHERE state IN ('waiting', 'running');
        COMMENT ON TABLE mosaic_request IS 'An INSERT starts a mosaic; NOTIFY mosaic tells its end.';
        COMMENT ON COLUMN mosaic_request.overlay IS 'The overlay_id of the row in overlays that it answers.';
        COMMENT ON COLUMN mosaic_request.node IS 'Who works on it while its row in share_node is valid.';

        CREATE TABLE mosaic (
            id uuid PRIMARY KEY,
            request uuid REFERENCES mosaic_request ON DELETE SET NULL,
            title text NOT NULL,
            index text NOT NULL,
            footprint jsonb NOT NULL,
            created timestamptz NOT NULL DEFAULT now(),
            stac jsonb NOT NULL,
            outputs jsonb NOT NULL,
            statistics jsonb);
        CREATE INDEX mosaic_of_request ON mosaic (request);
        COMMENT ON COLUMN mosaic.outputs IS 'The addresses of its files by name.';

        CREATE TABLE share_node (node text PRIMARY KEY, name text NOT NULL, until timestamptz NOT NULL);
        COMMENT ON TABLE share_node IS 'The nodes that answer requests, each with the end of its lease.';

        CREATE FUNCTION mosaic_request_tell() RETURNS trigger LANGUAGE plpgsql AS $$
        BEGIN
            PERFORM pg_notify(tg_argv[0], new.id::text);
            RETURN NULL;
        END $$;
        CREATE TRIGGER mosaic_request_asked AFTER INSERT ON mosaic_request
            FOR EACH ROW WHEN (new.state = 'waiting') EXECUTE FUNCTION mosaic_request_tell('mosaic_request');
        CREATE TRIGGER mosaic_request_answered AFTER UPDATE OF state ON mosaic_request
            FOR EACH ROW WHEN (new.state NOT IN ('waiting', 'running'))
            EXECUTE FUNCTION mosaic_request_tell('mosaic');
        """,
        // Transactions that notify commit serially, each with its own disk sync. So only one insert per 50 ms
        // notifies, and the nodes poll again for the others (`ShareService`).
        """
        CREATE FUNCTION mosaic_request_ring() RETURNS trigger LANGUAGE plpgsql AS $$
        BEGIN
            IF pg_try_advisory_xact_lock(
                720482716, (floor(extract(epoch FROM clock_timestamp()) * 20)::bigint % 1000000000)::integer)
            THEN PERFORM pg_notify('mosaic_request', '');
            END IF;
            RETURN NULL;
        END $$;
        DROP TRIGGER mosaic_request_asked ON mosaic_request;
        CREATE TRIGGER mosaic_request_asked AFTER INSERT ON mosaic_request
            FOR EACH ROW WHEN (new.state = 'waiting') EXECUTE FUNCTION mosaic_request_ring();
        """,
        entries,
    ]

    /// The tables of map entries. A row that a user inserts or changes has no `version` until a node has
    /// imported it.
    private static let entries = """
        CREATE TABLE entry (
            id uuid PRIMARY KEY DEFAULT gen_random_uuid(),
            name text NOT NULL,
            note text NOT NULL DEFAULT '',
            date text,
            creator text NOT NULL DEFAULT session_user,
            geometry jsonb NOT NULL,
            photos jsonb NOT NULL DEFAULT '[]',
            created timestamptz NOT NULL DEFAULT now(),
            updated timestamptz NOT NULL DEFAULT now(),
            deleted boolean NOT NULL DEFAULT false,
            error text,
            version text,
            replaces text);
        CREATE INDEX entry_new ON entry (updated) WHERE version IS NULL;
        COMMENT ON TABLE entry IS 'Shared entries of the map. Insert a name and a geometry to add one.';
        COMMENT ON COLUMN entry.geometry IS 'A GeoJSON geometry in degrees (WGS 84).';
        COMMENT ON COLUMN entry.photos IS 'Each has its bytes in entry_file, by its "file".';
        COMMENT ON COLUMN entry.deleted IS 'Set it to true to delete the entry.';
        COMMENT ON COLUMN entry.error IS 'Why the row is not on the map.';

        CREATE FUNCTION entry_changed() RETURNS trigger LANGUAGE plpgsql AS $$
        BEGIN
            new.version := NULL;
            new.replaces := coalesce(nullif(old.version, ''), old.replaces);
            new.updated := clock_timestamp();
            RETURN new;
        END $$;
        CREATE TRIGGER entry_changed BEFORE UPDATE ON entry FOR EACH ROW
            WHEN (new.version IS NOT DISTINCT FROM old.version) EXECUTE FUNCTION entry_changed();

        CREATE TABLE entry_version (version text PRIMARY KEY, entry uuid NOT NULL, record text NOT NULL);
        COMMENT ON TABLE entry_version IS 'The entries as clusters write them for each other.';

        CREATE TABLE entry_file (
            digest text PRIMARY KEY,
            type text NOT NULL,
            bytes bytea NOT NULL,
            created timestamptz NOT NULL DEFAULT now());
        """

    /// The oldest PostgreSQL version that has all the functions that the schema uses.
    private static let oldestServer = 130_000

    /// Creates or upgrades the tables. If several nodes call this at once, only one does the work.
    ///
    /// - Throws: `DatabaseError` if the role lacks permission, or the schema is from a later release.
    static func migrate(_ session: PostgresSession) throws {
        guard session.serverVersion >= oldestServer else {
            throw DatabaseError(
                .schema,
                "the server runs PostgreSQL \(session.serverVersion / 10_000), but the data "
                    + "share needs 13 or later; upgrade the server")
        }
        for attempt in 1... {
            let present = try version(in: session)
            guard present < version else { return }
            let isDone = try session.transaction {
                // Another client may hold the lock for seconds, while it runs the migration itself.
                guard try session.run("SELECT pg_try_advisory_xact_lock(720482715) AS mine")[0].flag("mine")
                else { return false }
                let present = try version(in: session)
                for step in steps[present...] { try session.run(script: step) }
                try session.run("UPDATE share_schema SET version = $1::integer", ["\(version)"])
                return true
            }
            if isDone { return }
            guard attempt < 100 else {
                throw DatabaseError(
                    .schema, "another program has locked the tables of the data share; stop it")
            }
            try session.run("SELECT pg_sleep(0.2)")
        }
    }

    /// Returns the number of migration steps that have been applied, or 0 if there are no tables.
    ///
    /// - Throws: `DatabaseError` if the database has more steps than this release knows.
    static func version(in session: PostgresSession) throws -> Int {
        guard try session.run("SELECT to_regclass('share_schema') IS NOT NULL AS here")[0].flag("here") else {
            return 0
        }
        let version: Int = try session.run("SELECT version FROM share_schema").first?.value("version") ?? 0
        guard version <= steps.count else {
            throw DatabaseError(
                .schema,
                "the tables of the data share have version \(version), but this Arbutus only "
                    + "supports up to \(steps.count); upgrade Arbutus on this machine")
        }
        return version
    }
}
