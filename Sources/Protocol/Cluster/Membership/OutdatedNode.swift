/// A node that was refused because of its release.
struct OutdatedNode: Sendable {
    let record: AliveRecord
    /// When the node last sent a message, or a member last reported it alive.
    var lastHeard: Instant
}
