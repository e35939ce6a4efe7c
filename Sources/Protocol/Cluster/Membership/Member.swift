// `Member` is one row of the membership table. It is kept small, because a simulation of a thousand nodes
// holds a million rows.

/// The state of the link (an encrypted TCP connection) to a member.
enum LinkState: UInt8, Equatable, Sendable {
    case none
    case dialling
    /// The peer opened the link.
    case accepted
    /// This node opened the link, and closes it when it is idle.
    case dialled

    var isUp: Bool { self == .accepted || self == .dialled }
}

/// A member as this node sees it.
public struct Member: Equatable, Sendable {
    public let id: NodeID
    /// The newest record that the member signed.
    public internal(set) var record: AliveRecord
    /// The version to which the member's status applies. It is at least that of the record.
    public internal(set) var version: Version
    /// The member's process id, cached from `record.start` for quick comparison.
    public internal(set) var start: StartID
    /// When the status last changed. Time in which this node was suspended is excluded.
    public internal(set) var since: Instant
    public internal(set) var status: MemberStatus
    /// Whether a dead member announced its shutdown.
    public internal(set) var hasShutDown = false
    /// When the member fell silent, if it is not alive.
    public internal(set) var silentSince: Instant
    /// Why the last connection attempt failed, since the member was last alive.
    public internal(set) var dialFailure: DialFailure?

    /// Whether probes and gossip use the link, because UDP does not reach the member.
    var prefersLink = false
    var link = LinkState.none
    /// The number of the newest entry about this member in the rumour queue; older entries are void.
    var rumour: UInt32 = 0
    /// When the member was last notified that we consider it dead.
    var shownAt = Instant(nanoseconds: .min / 2)
    /// When the member was last sent our record because it had an outdated one.
    var answeredAt = Instant(nanoseconds: .min / 2)
    /// When a DNS lookup of the member's address was last requested.
    var lookedUpAt = Instant(nanoseconds: .min / 2)
    /// The number of gossip rounds left for the rumour about this member.
    var rounds = 0
    /// Last use of the link, to close idle ones.
    var linkUsed = Instant.zero

    init(record: AliveRecord, status: MemberStatus, version: Version, now: Instant) {
        id = record.id
        self.record = record
        self.version = version
        start = record.start
        since = now
        silentSince = now
        self.status = status
    }
}

/// A change of one member's row, for the view that the runtime publishes and for the simulator's checkers.
public struct MemberChange: Equatable, Sendable {
    public let id: NodeID
    public let version: Version
    public let start: StartID
    public let status: MemberStatus
}
