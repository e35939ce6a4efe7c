/// What went wrong with the database, as a sentence: what failed, why, what to do.
public struct DatabaseError: Error, Equatable, Sendable, CustomStringConvertible {
    /// What the failure means for the connection.
    public enum Kind: Equatable, Sendable {
        /// No server can be meant by the address.
        case address
        /// There is no connection, or it broke: another try may succeed.
        case disconnected
        /// The server refused a statement, with its code (SQLSTATE).
        case refused(String)
        /// The database holds what this version does not know.
        case schema
    }

    public let kind: Kind
    public let description: String

    init(_ kind: Kind, _ description: String) { (self.kind, self.description) = (kind, description) }

    /// The statement may succeed when it is sent again: locks, deadlocks, and a server that is busy or ends
    /// (classes 40, 53, 55 and 57 of the server's codes).
    var mayPass: Bool {
        guard case .refused(let code) = kind else { return kind == .disconnected }
        return ["40", "53", "55", "57"].contains(where: code.hasPrefix)
    }
}
