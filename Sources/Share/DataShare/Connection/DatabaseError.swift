/// An error from the data share's PostgreSQL database, with a message that gives the cause and the remedy.
public struct DatabaseError: Error, Equatable, Sendable, CustomStringConvertible {
    /// What the failure means for the connection.
    public enum Kind: Equatable, Sendable {
        /// The connection string is invalid.
        case address
        /// There is no connection, or it broke: another try may succeed.
        case disconnected
        /// The server refused a statement, with its code (SQLSTATE).
        case refused(String)
        /// The database has a schema or content that this version does not support.
        case schema
    }

    public let kind: Kind
    public let description: String

    init(_ kind: Kind, _ description: String) {
        self.kind = kind
        self.description = description
    }

    /// Whether a retry may succeed, as after a lock timeout or deadlock, or if the server is busy or shutting
    /// down (SQLSTATE classes 40, 53, 55 and 57).
    var isTransient: Bool {
        guard case .refused(let code) = kind else { return kind == .disconnected }
        return ["40", "53", "55", "57"].contains(where: code.hasPrefix)
    }
}
