public import Foundation

/// A SQLite cache of the scene metadata that a node has read from its scene folders, by path, so that a
/// restart reads only what has changed. A cache that is damaged or has another format version is discarded.
///
/// Values are opaque bytes that `NodeScenes` interprets. Only one thread may use the index at a time.
public final class SceneIndex: Sendable {
    private let database: Database

    /// Opens or creates the index.
    ///
    /// - Parameter form: the format version of the values. Values of another version are dropped.
    /// - Throws: `JournalError` when the file can be neither opened nor created.
    public init(path: String, form: Int) throws {
        do {
            do { database = try Self.open(path, form) } catch is DatabaseError {
                for ending in ["", "-wal", "-shm"] where FileManager.default.fileExists(atPath: path + ending)
                {
                    try FileManager.default.removeItem(atPath: path + ending)
                }
                database = try Self.open(path, form)
            }
        } catch {
            throw JournalError("cannot open the list of scenes \(path)", error)
        }
    }

    private static func open(_ path: String, _ form: Int) throws -> Database {
        let database = try Database(path: path)
        // A power cut may lose the latest writes. Those scenes are then read again.
        try database.use { try $0.execute(script: "PRAGMA journal_mode = WAL; PRAGMA synchronous = OFF") }
        try database.write { connection in
            if try connection.rows("PRAGMA user_version", [], \.first) != [.integer(form)] {
                try connection.execute(script: "DROP TABLE IF EXISTS place; PRAGMA user_version = \(form)")
            }
            try connection.execute(
                script: "CREATE TABLE IF NOT EXISTS place (path TEXT PRIMARY KEY, bytes BLOB NOT NULL)")
        }
        return database
    }

    /// Calls `body` for every entry.
    public func load(_ body: (_ path: String, _ bytes: Data) -> Void) throws {
        do {
            try database.use {
                try $0.run("SELECT path, bytes FROM place", each: [[]]) {
                    try body($0[0].asText(), Data($0[1].asBlob()))
                }
            }
        } catch {
            throw JournalError("cannot read the list of scenes \(database.path)", error)
        }
    }

    /// Stores and removes entries in one transaction.
    public func write(_ changed: [String: Data], removing gone: [String]) throws {
        do {
            try database.write {
                try $0.run(
                    "REPLACE INTO place VALUES (?, ?)",
                    each: changed.lazy.map { [.text($0.key), .blob(Array($0.value))] })
                try $0.run("DELETE FROM place WHERE path = ?", each: gone.map { [.text($0)] })
            }
        } catch {
            throw JournalError("cannot write the list of scenes \(database.path)", error)
        }
    }

    /// Closes the file; later calls fail.
    public func close() { database.close() }
}
