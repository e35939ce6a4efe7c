/// What a node's process offers to jobs; part of its signed record, so that every node knows it of every
/// other.
public struct EngineState: Hashable, Sendable {
    /// Library versions and the self-test's digest in one (Jobs.md, The engine fingerprint).
    public var fingerprint: Digest
    /// Tasks that it runs at a time.
    public var slots: Int
    /// Bytes that a task may need.
    public var memory: Int
    /// Its disks have room.
    public var hasRoom: Bool
    /// It leaves for good. The node's protocol says this, not its shell.
    public var isDraining = false
    /// It runs release 0.3.0 or an earlier one, which keeps no plan with the outputs that it copies, promises
    /// nothing to a node that leaves, and knows sheets by their ids.
    public var isLegacy = false
    /// It may vanish at any time, so it only renders while another node is there (Members.md, Guests).
    public var isGuest = false
    /// False: it runs a release that takes guests for ordinary nodes.
    public var knowsGuests = true
    /// False: it runs release 0.4.0 or an earlier one, which forgets old jobs and checks no copies.
    public var keepsJobs = true
    /// Is false for releases up to 0.5.0, which expect all files of a job on one node, and cannot read
    /// compact plans.
    public var supportsPartitions = true
    /// The approximate free space for outputs, or `.max` if it is unknown.
    public var freeBytes = Int.max
    /// Hashes of the folders whose scenes it shares; nil: unknown, or more than `maxSceneRoots`.
    public var sceneRoots: [UInt32]?

    /// A node's memory limit is this much more than `memory`: the program itself, and its smallest cache.
    public static let baseMemory = 128 << 20

    /// The most of these folders that a record names.
    public static let maxSceneRoots = 16

    /// False: it takes no new role and claims nothing.
    public var takesWork: Bool { hasRoom && !isDraining }

    public init(fingerprint: Digest, slots: Int, memory: Int = .max, hasRoom: Bool = true) {
        self.fingerprint = fingerprint
        self.slots = slots
        self.memory = memory
        self.hasRoom = hasRoom
    }

    /// Bytes on the wire.
    public static let encodedSize = 32 + 4 + 8 + 10
}
