public import Foundation
import GRDB

/// A SQLite cache of the scene metadata that a node has read from its scene folders, by path, so that a
/// restart reads only what has changed. A cache that is damaged or has another format version is discarded.
///
/// Values are opaque bytes that `NodeScenes` interprets. Only one thread may use the index at a time.
public final class SceneIndex: Sendable {
    private let database: DatabaseQueue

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

    private static func open(_ path: String, _ form: Int) throws -> DatabaseQueue {
        var configuration = Configuration()
        configuration.busyMode = .timeout(5)
        configuration.prepareDatabase { database in
            try database.execute(sql: "PRAGMA journal_mode = WAL")
            // A power cut may lose the latest writes. Those scenes are then read again.
            try database.execute(sql: "PRAGMA synchronous = OFF")
        }
        let database = try DatabaseQueue(path: path, configuration: configuration)
        try database.write { database in
            if try Int.fetchOne(database, sql: "PRAGMA user_version") != form {
                try database.execute(sql: "DROP TABLE IF EXISTS place; PRAGMA user_version = \(form)")
            }
            try database.execute(
                sql: "CREATE TABLE IF NOT EXISTS place (path TEXT PRIMARY KEY, bytes BLOB NOT NULL)")
        }
        return database
    }

    /// Calls `body` for every entry.
    public func load(_ body: (_ path: String, _ bytes: Data) -> Void) throws {
        do {
            try database.read { database in
                let rows = try Row.fetchCursor(database, sql: "SELECT path, bytes FROM place")
                while let row = try rows.next() { body(row["path"], row["bytes"]) }
            }
        } catch {
            throw JournalError("cannot read the list of scenes \(database.path)", error)
        }
    }

    /// Stores and removes entries in one transaction.
    public func write(_ changed: [String: Data], removing gone: [String]) throws {
        do {
            try database.write { database in
                let replace = try database.makeStatement(sql: "REPLACE INTO place VALUES (?, ?)")
                for (path, bytes) in changed { try replace.execute(arguments: [path, bytes]) }
                let delete = try database.makeStatement(sql: "DELETE FROM place WHERE path = ?")
                for path in gone { try delete.execute(arguments: [path]) }
            }
        } catch {
            throw JournalError("cannot write the list of scenes \(database.path)", error)
        }
    }

    /// Closes the file; later calls fail.
    public func close() throws {
        do { try database.close() } catch { throw JournalError("cannot close the list of scenes", error) }
    }
}
