/// A member as the answering node sees it.
public struct MemberReport: Codable, Equatable, Sendable {
    public var node: String
    /// What its operator calls it; nil while unknown, and from a node of an older version.
    public var name: String?
    /// `alive`, `suspect`, `dead`, `left`.
    public var state: String
    public var address: String
    /// Counts its starts.
    public var epoch: Int
    public var incarnation: Int?
    /// How long it has been in this state, in seconds.
    public var since: Double?
    /// It is dead, and said itself that it shuts down; nil for others.
    public var hasShutDown: Bool?
    /// It is the node that answers.
    public var isSelf: Bool?
    /// Seconds from a question to its answer.
    public var roundTrip: Double?
    /// Tasks at a time, while it may take some.
    public var slots: Int?
    /// Whether it takes new work; nil when it is gone.
    public var hasRoom: Bool?
    /// It is being drained; nil for others, and for a node of an older version.
    public var isDraining: Bool?
    /// It is a guest; nil for others, and for a node of an older version.
    public var isGuest: Bool?
    /// Why it is in this state, in a sentence.
    public var why: String?
    /// What it says of itself; nil while it was not heard.
    public var facts: NodeFacts?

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
    /// Who answers.
    public var node: String
    /// By name.
    public var members: [MemberReport]
    /// What is wrong with the cluster as a whole; nil from a node of an older version.
    public var warnings: [String]?

    package init(node: String, members: [MemberReport], warnings: [String]? = nil) {
        self.node = node
        self.members = members
        self.warnings = warnings
    }
}
