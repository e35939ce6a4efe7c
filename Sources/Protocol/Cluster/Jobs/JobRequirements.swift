/// What a node must have to finish a job. It follows from the plan, and is in the job's header so that every
/// node can tell which nodes the job depends on (Replicas.md, Losing a node).
public struct JobRequirements: Hashable, Sendable {
    /// The maximum number of entries in `readers`.
    public static let maxGroups = 8
    /// The maximum number of nodes in one entry of `readers`.
    public static let maxReaders = 3

    /// The memory for the largest task or assembly, in the terms of `EngineState.memory`.
    public let memory: Int
    /// The fingerprint of the Python environment, if the job calls a user's function.
    public let python: UInt64?
    /// For each group of scenes on the nodes' disks, some nodes that have it. If there are too many groups,
    /// those with the fewest nodes are listed.
    public let readers: [[NodeID]]

    public init(memory: Int, python: UInt64? = nil, readers: [[NodeID]] = []) {
        self.memory = memory
        self.python = python
        self.readers = readers
    }

    /// An upper estimate of the encoded size in bytes.
    var encodedSize: Int { readers.reduce(24) { $0 + 4 + 8 * $1.count } }

    /// Returns whether a node has the memory and the Python environment.
    func areMet(by peer: Peer) -> Bool { memory <= peer.memory && (python == nil || peer.python == python) }
}
