// These types order conflicting statements about a member: first by version, then by status.

/// The version of a node's membership record: epoch and incarnation, compared in that order (Members.md,
/// Identity).
public struct Version: Hashable, Comparable, Sendable, CustomStringConvertible {
    /// Counts the node's starts. It is written to disk before the first packet is sent.
    public let epoch: UInt32
    /// Counts the record's updates within the epoch, such as refutations of suspicions.
    public let incarnation: UInt32

    /// A statement above this bound is absurd and dropped, so that a hostile peer cannot make the counters
    /// overflow.
    public static let highest: UInt32 = 1 << 30

    public init(epoch: UInt32, incarnation: UInt32) {
        self.epoch = epoch
        self.incarnation = incarnation
    }

    /// Both counters in one word that compares as the pair does.
    public var bits: UInt64 { UInt64(epoch) << 32 | UInt64(incarnation) }

    /// Whether both counters are within bounds.
    public var isPlausible: Bool { epoch <= Version.highest && incarnation <= Version.highest }

    public static func < (a: Version, b: Version) -> Bool { a.bits < b.bits }

    /// `epoch.incarnation`, as the log and the traces print it.
    public var description: String { "\(epoch).\(incarnation)" }
}

/// A member's status. At equal `Version`, a later case overrides an earlier one (Members.md, Identity; SWIM
/// section 4.2, with `left` above `dead`).
public enum MemberStatus: UInt8, Comparable, Sendable, CaseIterable {
    case alive
    /// The member may have failed. It gets no new work, and its tasks may be duplicated.
    case suspect
    case dead
    /// Decommissioned by its operator: never redialled.
    case left

    /// Alive or suspect: it is probed, gossiped to, and counted as part of the cluster.
    public var isPresent: Bool { self <= .suspect }

    public static func < (a: MemberStatus, b: MemberStatus) -> Bool { a.rawValue < b.rawValue }
}
