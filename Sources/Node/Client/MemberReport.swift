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
    /// Tasks at a time.
    public var slots: Int?
    public var hasRoom: Bool?
    /// It is being drained; nil for others, and for a node of an older version.
    public var isDraining: Bool?
    /// It is a guest; nil for others, and for a node of an older version.
    public var isGuest: Bool?
    /// Why it is in this state, in a sentence.
    public var why: String?
    /// What it says of itself; nil while it was not heard.
    public var facts: MemberFacts?
}

/// What a member says of itself, as far as commands show it.
public struct MemberFacts: Codable, Equatable, Sendable {
    /// What its operator calls it.
    public var name: String?
    /// Of its program.
    public var version: String?
    /// What it waits for before it leaves; nil unless it is being drained.
    public var drain: String?
}

/// The membership in one node's view.
public struct MembersReport: Codable, Equatable, Sendable {
    /// Who answers.
    public var node: String
    public var members: [MemberReport]
    /// What is wrong with the cluster as a whole; nil from a node of an older version.
    public var warnings: [String]?
}
