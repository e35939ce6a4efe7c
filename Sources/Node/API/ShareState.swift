/// The state of the cluster's connection to the data share, a team's PostgreSQL database.
public struct ShareState: Codable, Equatable, Sendable {
    /// Whether any node can reach the database.
    public enum Reachability: String, Codable, Sendable {
        /// No node has a database configured.
        case none
        case connected
        case away
    }

    public var standing: Reachability
    /// When the database became unreachable, as `2024-07-01T09:30:00Z`.
    public var since: String?
    /// Why the database is unreachable, and what to do.
    public var message: String?

    /// Creates a state; `since` and `message` describe an outage.
    public init(_ standing: Reachability, since: String? = nil, message: String? = nil) {
        self.standing = standing
        self.since = since
        self.message = message
    }
}
