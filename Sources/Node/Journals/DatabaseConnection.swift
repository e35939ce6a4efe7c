import CSQLite

/// Runs SQL on the connection that a `Database` lends.
struct DatabaseConnection {
    let handle: OpaquePointer

    /// The number of rows that the latest statement has changed.
    var changeCount: Int { Int(sqlite3_changes(handle)) }

    /// Runs statements that have no arguments.
    func execute(script: String) throws { try check(sqlite3_exec(handle, script, nil, nil, nil)) }

    func execute(_ sql: String, _ arguments: DatabaseValue...) throws { try run(sql, each: [arguments]) }

    /// Returns the result of a query, with each row converted by `convert`.
    func rows<Row>(
        _ sql: String, _ arguments: [DatabaseValue] = [], _ convert: ([DatabaseValue]) throws -> Row
    )
        throws -> [Row]
    {
        var rows: [Row] = []
        try run(sql, each: [arguments]) { rows.append(try convert($0)) }
        return rows
    }

    /// Compiles a statement, runs it for each list of arguments, and passes the resulting rows to `body`.
    func run(
        _ sql: String, each lists: some Sequence<[DatabaseValue]>,
        _ body: ([DatabaseValue]) throws -> Void = { _ in }
    ) throws {
        var statement: OpaquePointer?
        try check(sqlite3_prepare_v2(handle, sql, -1, &statement, nil))
        defer { sqlite3_finalize(statement) }
        for arguments in lists {
            for (index, value) in zip(Int32(1)..., arguments) {
                try check(value.bind(to: statement, at: index))
            }
            while try check(sqlite3_step(statement)) == SQLITE_ROW {
                try body((0..<sqlite3_column_count(statement)).map { DatabaseValue(in: statement, at: $0) })
            }
            sqlite3_reset(statement)
        }
    }

    /// Moves the write-ahead log into the file and empties it. This fails while another process reads.
    func truncateLog() throws {
        try check(sqlite3_wal_checkpoint_v2(handle, nil, SQLITE_CHECKPOINT_TRUNCATE, nil, nil))
    }

    @discardableResult
    private func check(_ code: Int32) throws -> Int32 {
        guard [SQLITE_OK, SQLITE_ROW, SQLITE_DONE].contains(code) else {
            throw DatabaseError(code, on: handle)
        }
        return code
    }
}
