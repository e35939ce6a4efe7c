// A rumour is a gossiped statement that a member is alive, suspect or dead, or has left. Duplicated, late or
// reordered rumours lead to the same member table (Invariants.md, S12).

/// The members that suspect another, the first of them and up to three that confirm it (Lifeguard section
/// IV-B).
public struct Suspecters: Equatable, Sendable {
    public static let maxCount = 4
    private var ids: (UInt64, UInt64, UInt64, UInt64) = (0, 0, 0, 0)
    public private(set) var count = 0

    public init(_ first: NodeID) { _ = add(first) }

    /// The node at a position below `count`.
    public subscript(position: Int) -> NodeID {
        switch position {
        case 0: NodeID(short: ids.0)
        case 1: NodeID(short: ids.1)
        case 2: NodeID(short: ids.2)
        default: NodeID(short: ids.3)
        }
    }

    /// Whether a node is among them.
    public func contains(_ id: NodeID) -> Bool { (0..<count).contains { self[$0] == id } }

    /// Adds a node. Returns false if it is already listed or the list has four nodes.
    public mutating func add(_ id: NodeID) -> Bool {
        guard count < Suspecters.maxCount, !contains(id) else { return false }
        switch count {
        case 0: ids.0 = id.short
        case 1: ids.1 = id.short
        case 2: ids.2 = id.short
        default: ids.3 = id.short
        }
        count += 1
        return true
    }

    public static func == (a: Suspecters, b: Suspecters) -> Bool { a.count == b.count && a.ids == b.ids }
}

/// A statement about a member by another one.
public enum Rumour: Equatable, Sendable {
    /// The subject's own signed statement.
    case alive(AliveRecord)
    /// The member has been suspected for `age`, which lets all nodes time out together. `refused` means that
    /// its host refused connections, and a witness agreed.
    case suspect(NodeID, Version, by: Suspecters, age: Span, refused: Bool)
    /// The member is dead. `hasShutDown` means that it announced this itself, as before a restart.
    case dead(NodeID, Version, hasShutDown: Bool = false)
    /// The member was decommissioned.
    case left(NodeID, Version)

    /// Whom the rumour is about.
    public var subject: NodeID {
        switch self {
        case .alive(let record): record.id
        case .suspect(let id, _, _, _, _), .dead(let id, _, _), .left(let id, _): id
        }
    }

    /// The version of the subject that it is about.
    public var version: Version {
        switch self {
        case .alive(let record): record.version
        case .suspect(_, let version, _, _, _), .dead(_, let version, _), .left(_, let version): version
        }
    }

    /// The status that the rumour reports.
    public var status: MemberStatus {
        switch self {
        case .alive: .alive
        case .suspect: .suspect
        case .dead: .dead
        case .left: .left
        }
    }

    /// The size in bytes: framing 4 (6 for a record), id 9, and version 5 for up to a few thousand restarts.
    /// A suspicion adds 8 for each suspecter and 9 for age and flags, and a shutdown adds 2.
    public var encodedSize: Int {
        switch self {
        case .alive(let record): 6 + record.encodedSize
        case .suspect(_, _, let by, _, _): 18 + 8 * by.count + 9
        case .dead(_, _, let hasShutDown): hasShutDown ? 20 : 18
        case .left: 18
        }
    }
}
