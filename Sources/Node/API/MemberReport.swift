/// Describes one cluster member in the response of `GET /members`, as the responding node sees it.
public struct MemberReport: Codable, Equatable, Sendable {
    public var node: String
    /// The configured node name; nil while unknown, and from a node of an older version.
    public var name: String?
    /// `alive`, `suspect`, `dead`, `left`.
    public var state: String
    public var address: String
    /// Increases each time the node starts.
    public var epoch: Int
    /// Increases within an epoch, for example when the node refutes a suspicion that it is dead.
    public var incarnation: Int?
    /// How long it has been in this state, in seconds.
    public var since: Double?
    /// Whether a dead member announced its shutdown; nil for members in other states.
    public var hasShutDown: Bool?
    /// Whether this member is the responding node.
    public var isSelf: Bool?
    /// The round-trip time to the member, in seconds.
    public var roundTrip: Double?
    /// How many tasks the member can run at a time; nil when it is gone.
    public var slots: Int?
    /// Whether the member accepts work: its folders are ok, and it is not being drained; nil when it is gone.
    public var hasRoom: Bool?
    /// The states of the folders `cache`, `mosaics` and `journal`: `ok`, `full`, `failing`, `hung` or
    /// `missing`. It is nil when the member is gone, and for releases up to 0.6.0.
    public var disks: [String: String]?
    /// True if the responding node is being drained, and other nodes have confirmed that they have all its
    /// data; otherwise nil.
    public var isHandedOver: Bool?
    /// The seconds by which the member's clock is ahead of that of the responding node; nil while unknown.
    public var clockOffset: Double?
    /// True while the member is being drained; otherwise nil, as for a node of an older version.
    public var isDraining: Bool?
    /// True if the member is a guest node; otherwise nil, as for a node of an older version.
    public var isGuest: Bool?
    /// True if no node can connect to the member, which only dials out; otherwise nil.
    public var isDialOnly: Bool?
    /// Whether the responding node can exchange tasks and data with the member; nil unless it is alive, and
    /// from releases up to 0.6.0.
    public var isConnected: Bool?
    /// Why it is in this state, in a sentence.
    public var why: String?
    /// The statistics that the member reports; nil until it has responded, and while it is not connected.
    public var facts: NodeFacts?
    /// What the member coordinates and stores; nil from releases up to 0.5.0.
    public var responsibilities: Responsibilities?

    package init(
        node: String, name: String? = nil, state: String, address: String, epoch: Int,
        incarnation: Int? = nil, since: Double? = nil, hasShutDown: Bool? = nil, isSelf: Bool? = nil,
        roundTrip: Double? = nil, slots: Int? = nil, hasRoom: Bool? = nil, isDraining: Bool? = nil,
        isGuest: Bool? = nil, why: String? = nil, facts: NodeFacts? = nil
    ) {
        self.node = node
        self.name = name
        self.state = state
        self.address = address
        self.epoch = epoch
        self.incarnation = incarnation
        self.since = since
        self.hasShutDown = hasShutDown
        self.isSelf = isSelf
        self.roundTrip = roundTrip
        self.slots = slots
        self.hasRoom = hasRoom
        self.isDraining = isDraining
        self.isGuest = isGuest
        self.why = why
        self.facts = facts
    }
}

/// The membership in one node's view.
public struct MembersReport: Codable, Equatable, Sendable {
    /// The id of the responding node.
    public var node: String
    /// The members, sorted by name.
    public var members: [MemberReport]
    /// What is wrong with the cluster as a whole; nil from a node of an older version.
    public var warnings: [String]?
    /// Describes the dial-only nodes and the one-way links, which work; nil from releases up to 0.6.0.
    public var notes: [String]?
    /// The directions in which live nodes cannot connect, except towards dial-only nodes; nil from releases
    /// up to 0.6.0.
    public var links: [LinkReport]?
    /// Whether a node may fail now; nil from releases up to 0.5.0.
    public var resilience: Resilience?
    /// The number of the latest event in `GET /members/history`; nil from releases up to 0.5.0.
    public var lastEvent: Int?

    package init(node: String, members: [MemberReport], warnings: [String]? = nil) {
        self.node = node
        self.members = members
        self.warnings = warnings
    }
}
