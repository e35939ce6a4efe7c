public import Foundation
import GRDB

/// What a node has read below its scene folders, by path, so that a start looks only at what changed. It may
/// be lost: what is damaged, or was written in another form, begins anew.
///
/// Values are bytes: what they mean, the node's runtime knows. Used by one thread at a time.
public final class SceneIndex: Sendable {
    private let database: DatabaseQueue

    /// Opens the file, and makes it when there is none.
    ///
    /// - Parameter form: of the values; those of another one are dropped.
    /// - Throws: `JournalError` when the file can be neither opened nor made.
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
            // A power cut may take the last seconds, which are read again.
            try database.execute(sql: "PRAGMA synchronous = OFF")
        }
        let database = try DatabaseQueue(path: path, configuration: configuration)
        try database.write { database in
            if try Int.fetchOne(database, sql: "PRAGMA user_version") != form {
                try database.execute(
                    sql: "DROP TABLE IF EXISTS place; PRAGMA user_version = \(form)")
            }
            try database.execute(
                sql: "CREATE TABLE IF NOT EXISTS place (path TEXT PRIMARY KEY, bytes BLOB NOT NULL)")
        }
        return database
    }

    /// Hands over all that is known.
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

    /// Keeps what is new, and forgets what is gone, together.
    public func write(_ changed: [String: Data], removing gone: [String]) throws {
        do {
            try database.write { database in
                let keep = try database.makeStatement(sql: "REPLACE INTO place VALUES (?, ?)")
                for (path, bytes) in changed { try keep.execute(arguments: [path, bytes]) }
                let forget = try database.makeStatement(sql: "DELETE FROM place WHERE path = ?")
                for path in gone { try forget.execute(arguments: [path]) }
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
