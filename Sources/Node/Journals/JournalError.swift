import CSQLite

/// An error of a node's SQLite journal. Its message says what failed, in which file, why, and what to do.
public struct JournalError: Error, Equatable, Sendable, CustomStringConvertible {
    public let description: String
    /// Whether the disk is full. The node then keeps running, but accepts no new role (Replicas.md, Full
    /// disks).
    public let isFull: Bool
    /// Whether the disk has reported an error, or cannot be written.
    public let isDiskError: Bool

    /// SQLite reports an exceeded quota, and a full disk when it opens the file, as I/O errors.
    static func mayLackSpace(_ error: any Error) -> Bool {
        [SQLITE_FULL, SQLITE_IOERR].contains((error as? DatabaseError)?.code)
    }

    init(_ what: String, _ error: any Error) {
        let failure = error as? DatabaseError
        isFull = failure?.code == SQLITE_FULL
        isDiskError = [SQLITE_IOERR, SQLITE_READONLY, SQLITE_CANTOPEN].contains(failure?.code)
        let remedy =
            switch failure?.code {
            case SQLITE_FULL: "free some space"
            case SQLITE_CANTOPEN, SQLITE_READONLY, SQLITE_PERM:
                "create the folder and allow this user to write to it"
            case SQLITE_BUSY, SQLITE_LOCKED: "another process uses it; stop that process first"
            default: "check the disk"
            }
        description = "\(what): \(error); \(remedy)"
    }
}
