import CSQLite

/// An argument of an SQL statement, or a column of its result.
enum DatabaseValue: Equatable {
    case null
    case integer(Int)
    case real(Double)
    case text(String)
    case blob([UInt8])

    init(in statement: OpaquePointer?, at column: Int32) {
        let type = sqlite3_column_type(statement, column)
        switch type {
        case SQLITE_NULL: self = .null
        case SQLITE_INTEGER: self = .integer(Int(sqlite3_column_int64(statement, column)))
        case SQLITE_FLOAT: self = .real(sqlite3_column_double(statement, column))
        default:
            let start = sqlite3_column_blob(statement, column)
            let bytes = UnsafeRawBufferPointer(
                start: start, count: Int(sqlite3_column_bytes(statement, column)))
            self = type == SQLITE_TEXT ? .text(String(decoding: bytes, as: UTF8.self)) : .blob(Array(bytes))
        }
    }

    /// Returns SQLite's result code.
    func bind(to statement: OpaquePointer?, at index: Int32) -> Int32 {
        let copy = arbutus_sqlite_transient()
        return switch self {
        case .null: sqlite3_bind_null(statement, index)
        case .integer(let value): sqlite3_bind_int64(statement, index, Int64(value))
        case .real(let value): sqlite3_bind_double(statement, index, value)
        case .text(let text):
            sqlite3_bind_text64(statement, index, text, UInt64(text.utf8.count), copy, UInt8(SQLITE_UTF8))
        // An empty array may have no address, which SQLite would take for NULL.
        case .blob([]): sqlite3_bind_zeroblob(statement, index, 0)
        case .blob(let bytes): sqlite3_bind_blob64(statement, index, bytes, UInt64(bytes.count), copy)
        }
    }

    func asInteger() throws -> Int {
        if case .integer(let value) = self { value } else { throw Self.mismatch }
    }
    func asReal() throws -> Double { if case .real(let value) = self { value } else { throw Self.mismatch } }
    func asText() throws -> String { if case .text(let text) = self { text } else { throw Self.mismatch } }
    func asBlob() throws -> [UInt8] { if case .blob(let bytes) = self { bytes } else { throw Self.mismatch } }

    private static let mismatch = DatabaseError(
        code: SQLITE_MISMATCH, description: "a value has the wrong type")
}
