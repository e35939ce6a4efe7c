// These rules choose the nodes that assemble files, and the nodes that store their replicas (Replicas.md,
// Outputs).

/// The resources that a node needs to assemble some files.
public struct AssemblyNeed: Hashable, Sendable {
    /// The bytes of memory, which are compared with `Peer.memory`.
    public var memory: Int
    public var diskBytes: Int

    public init(memory: Int = 0, diskBytes: Int = 0) {
        self.memory = memory
        self.diskBytes = diskBytes
    }

    func isMet(by peer: Peer) -> Bool { memory <= peer.memory && diskBytes <= peer.freeBytes }
}

extension PeerView {
    /// Returns the live nodes that can assemble with an engine. Sizes are upper estimates, so if no node has
    /// the disk space, those with the most get the work. If no node has the memory, any of them reports that.
    func assemblers(with engine: Digest?, _ need: AssemblyNeed) -> [Peer] {
        let eligible = peers.filter {
            isAlive($0.id) && $0.canCoordinateAndStore && $0.fingerprint == engine && isConnected($0.id)
        }
        let withMemory = eligible.filter { need.memory <= $0.memory }
        guard let mostFreeBytes = withMemory.map(\.freeBytes).max() else { return eligible }
        return withMemory.filter {
            $0.freeBytes >= (mostFreeBytes >= need.diskBytes ? need.diskBytes : mostFreeBytes / 2)
        }
    }

    /// Returns the nodes that could store a replica of so many bytes. Suspects are included: a job waits
    /// until it is known whether they are alive.
    func replicaNodes(besides existing: [NodeID], bytes: Int) -> [Peer] {
        let lasting = lastingReplicas(among: existing)
        return peers.filter { peer in
            isAliveOrSuspect(peer.id) && peer.canCoordinateAndStore && peer.freeBytes >= bytes
                && !existing.contains(peer.id)
                && (existing.isEmpty || existing.contains { areConnected($0, peer.id) })
                && (lasting.count < ReplicaSet.wanted || !lasting.contains { $0.folderID == peer.folderID })
        }
    }

    /// Returns whether files are in two folders of regular nodes, or on all nodes that could store them.
    func isReplicated(on nodes: [NodeID], bytes: Int) -> Bool {
        let lasting = lastingReplicas(among: nodes)
        guard Set(lasting.filter { isAlive($0.id) }.map(\.folderID)).count < ReplicaSet.wanted else {
            return true
        }
        return lasting.allSatisfy { isAlive($0.id) } && replicaNodes(besides: nodes, bytes: bytes).isEmpty
    }
}
