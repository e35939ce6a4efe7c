/// Defines the SQLite tables of the journal.
enum JournalSchema {
    /// A table's name, its number of columns, and the columns by which its rows are ordered on disk.
    struct Table {
        let name: String
        let columns: Int
        let order: [String]
    }

    /// The tables that `JournalRescue` copies from a damaged file.
    static let tables = [
        Table(name: "content", columns: 3, order: ["rowid"]),
        Table(name: "job", columns: 3, order: ["rowid"]),
        Table(name: "peer", columns: 3, order: ["rowid"]),
        Table(name: "result", columns: 4, order: ["plan", "task"]),
        Table(name: "value", columns: 2, order: ["name"]),
    ]

    /// Creates the tables of a new journal. It does not write to an existing one, so that a node starts on a
    /// full disk. Releases up to 0.7.0 look in `grdb_migrations` to see whether the tables exist.
    static func createTables(in database: Database) throws {
        let tables = try database.use {
            try $0.rows("SELECT 1 FROM sqlite_master WHERE name = 'value'") { $0 }
        }
        guard tables.isEmpty else { return }
        try database.write {
            try $0.execute(
                script: """
                    CREATE TABLE IF NOT EXISTS grdb_migrations (identifier TEXT NOT NULL PRIMARY KEY);
                    INSERT INTO grdb_migrations VALUES ('1: values, peers, jobs');
                    CREATE TABLE value (name TEXT PRIMARY KEY, bytes BLOB NOT NULL) WITHOUT ROWID;
                    CREATE TABLE peer (id BLOB PRIMARY KEY, record BLOB NOT NULL, seen REAL NOT NULL);
                    CREATE TABLE job (id BLOB PRIMARY KEY, header BLOB NOT NULL, finished REAL);
                    CREATE TABLE content (
                        digest BLOB NOT NULL, job BLOB NOT NULL, bytes BLOB NOT NULL,
                        PRIMARY KEY (digest, job));
                    CREATE TABLE result (
                        plan BLOB NOT NULL, task INTEGER NOT NULL, digest BLOB NOT NULL, job BLOB NOT NULL,
                        PRIMARY KEY (plan, task)) WITHOUT ROWID;
                    CREATE INDEX content_job ON content (job);
                    CREATE INDEX result_job ON result (job);
                    """)
        }
    }
}
