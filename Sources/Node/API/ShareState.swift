/// How the team's database looks from the cluster.
public struct ShareState: Codable, Equatable, Sendable {
    /// Whether somebody can use it.
    public enum Reachability: String, Codable, Sendable {
        /// No node knows of one.
        case none
        case connected
        case away
    }

    public var standing: Reachability
    /// Since when it is away, as `2024-07-01T09:30:00Z`.
    public var since: String?
    /// Why, and what to do.
    public var message: String?

    /// How it looks.
    public init(_ standing: Reachability, since: String? = nil, message: String? = nil) {
        (self.standing, self.since, self.message) = (standing, since, message)
    }
}
