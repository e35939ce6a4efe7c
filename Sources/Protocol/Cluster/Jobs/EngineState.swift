/// A node's rendering engine, capacity and protocol features. They are part of its signed membership record,
/// so every node knows them of every other.
public struct EngineState: Hashable, Sendable {
    /// Tells which messages the node understands.
    public var protocolNumber = Release.currentProtocol
    /// A hash of the library versions and the self-test's output (Jobs.md, The engine fingerprint).
    public var fingerprint: Digest
    /// The number of tasks that the node runs at a time.
    public var slots: Int
    /// The maximum memory for a task, in bytes.
    public var memory: Int
    /// Whether all of the node's folders are ok.
    public var hasRoom: Bool
    /// Whether the node is being decommissioned. The protocol sets this, not the runtime.
    public var isDraining = false
    /// Whether the node is a guest: it may vanish, so it only renders while a regular node is present
    /// (Members.md, Guests).
    public var isGuest = false
    /// Whether the node assembles files in partitions. The processes of `run --together` do not, because they
    /// write one output folder.
    public var supportsPartitions = true
    /// The approximate free space for outputs, or `.max` if it is unknown.
    public var freeBytes = Int.max
    /// Hashes of the folders whose scenes the node shares, or nil if they are unknown or exceed
    /// `maxSceneRoots`.
    public var sceneRoots: [UInt32]?
    /// The fingerprint of the Python environment in which it runs users' functions, or nil if it runs none.
    public var python: UInt64?
    /// The health of the node's folders, or nil for the processes of `run --together`, which store nothing.
    public var disks: DiskStates?
    /// The node's limits on the concurrent requests of all nodes to a host (Permits.md).
    public var connectionLimits: [HostID: Int] = [:]
    /// The node's findings about its connections, or nil if it tests none, as in most simulations. The
    /// runtime passes an empty value, which the protocol fills in.
    public var reachability: Reachability?
    /// The inputs that the node was reading when it or a child process died, the latest first.
    public var crashes: [CrashMark] = []

    /// A node's memory limit is this much more than `memory`: the program itself, and its smallest cache.
    public static let baseMemory = 128 << 20

    /// The maximum number of entries in `sceneRoots`, so that a record fits into a datagram.
    public static let maxSceneRoots = 16

    /// The most entries of `connectionLimits` that fit into a record. A catalogue takes two of them.
    public static let maxLimitedHosts = 10

    /// Whether the node accepts new roles and tasks.
    public var takesWork: Bool { hasRoom && !isDraining }

    public init(fingerprint: Digest, slots: Int, memory: Int = .max, hasRoom: Bool = true) {
        self.fingerprint = fingerprint
        self.slots = slots
        self.memory = memory
        self.hasRoom = hasRoom
    }

    /// Bytes on the wire.
    public static let encodedSize = 32 + 4 + 8 + 10 + 12
}

/// Says that processes of a node have died while they read some inputs. It is part of the node's record.
public struct CrashMark: Hashable, Sendable {
    /// The most marks in a record.
    public static let maxCount = 6

    /// A hash of a request's inputs, or of one file.
    public let inputs: UInt32
    public var deaths: UInt8

    public init(inputs: UInt32, deaths: UInt8) {
        self.inputs = inputs
        self.deaths = deaths
    }
}
