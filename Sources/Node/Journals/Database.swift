import CSQLite
import Foundation

/// An SQLite file that any thread may use. The threads take turns on one connection.
final class Database: @unchecked Sendable {
    let path: String
    private let lock = NSLock()
    /// The open connection, which `lock` protects.
    private var handle: OpaquePointer?

    /// Opens or creates the file. A statement waits up to five seconds for other processes that use it.
    init(path: String, isReadOnly: Bool = false) throws {
        self.path = path
        let mode = isReadOnly ? SQLITE_OPEN_READONLY : SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE
        let code = sqlite3_open_v2(path, &handle, mode | SQLITE_OPEN_NOMUTEX, nil)
        guard code == SQLITE_OK else { throw DatabaseError(code, on: handle) }
        sqlite3_busy_timeout(handle, 5000)
    }

    deinit { close() }

    /// Closes the file; later calls fail.
    func close() {
        lock.withLock {
            sqlite3_close_v2(handle)
            handle = nil
        }
    }

    /// Lends the connection without starting a transaction.
    func use<Value>(_ body: (DatabaseConnection) throws -> Value) throws -> Value {
        try lock.withLock {
            guard let handle else { throw DatabaseError(code: SQLITE_MISUSE, description: "it is closed") }
            return try body(DatabaseConnection(handle: handle))
        }
    }

    /// Runs `body` in a transaction, which is rolled back if anything fails.
    func write<Value>(_ body: (DatabaseConnection) throws -> Value) throws -> Value {
        try use { connection in
            try connection.execute(script: "BEGIN IMMEDIATE")
            do {
                let value = try body(connection)
                try connection.execute(script: "COMMIT")
                return value
            } catch {
                // After some errors, such as a full disk, SQLite has already rolled back.
                if sqlite3_get_autocommit(connection.handle) == 0 {
                    try connection.execute(script: "ROLLBACK")
                }
                throw error
            }
        }
    }
}
