import CSQLite

/// An error of SQLite, with its primary result code and its message.
struct DatabaseError: Error, CustomStringConvertible {
    let code: Int32
    let description: String
}

extension DatabaseError {
    init(_ code: Int32, on handle: OpaquePointer?) {
        self.init(code: code, description: String(cString: sqlite3_errmsg(handle)))
    }
}
