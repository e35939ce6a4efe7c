// `PeerView` is the sorted snapshot of cluster membership on which jobs and work stealing base their
// decisions.

/// One node as this node sees it at a moment.
public struct Peer: Hashable, Sendable {
    public var id: NodeID
    /// The id of the node's process (`StartID`). A restart invalidates the node's earlier reports.
    public var start: UInt64
    /// Whether the node is alive, suspect or dead, or has left.
    public var status: MemberStatus
    /// The fingerprint of the node's rendering engine, or nil while unknown.
    public var fingerprint: Digest?
    /// The fingerprint of its Python environment, or nil if it runs no functions.
    public var python: UInt64?
    /// The number of tasks that the node runs at a time.
    public var slots: Int
    /// Whether the node accepts new roles and tasks: its folders are ok, and it is not draining.
    public var hasRoom: Bool
    /// The maximum memory for a task, in bytes. Larger tasks are not offered to the node.
    public var memory: Int
    /// Whether the node is being decommissioned, so that its replicas do not count.
    public var isDraining = false
    /// Whether the node is a guest, which computes but may vanish at any time (`EngineState.isGuest`).
    public var isGuest = false
    /// See `EngineState.supportsPartitions`.
    public var supportsPartitions = true
    /// See `EngineState.freeBytes`.
    public var freeBytes = Int.max
    /// See `EngineState.disks`.
    public var disks: DiskStates?
    /// See `EngineState.reachability`.
    public var reachability: Reachability?
    /// See `EngineState.protocolNumber`.
    var protocolNumber = Release.currentProtocol
    /// Whether the node is dead after announcing its shutdown.
    var hasShutDown = false
    /// Whether the node is a guest while a regular node is present.
    public internal(set) var isRenderOnlyGuest = false

    /// Whether the node may coordinate jobs and store replicas.
    public var canCoordinateAndStore: Bool { hasRoom && !isRenderOnlyGuest }

    /// Returns whether the node may store the record of a job pinned to `engine` (nil if not pinned).
    func canStoreRecord(for engine: Digest?) -> Bool {
        canCoordinateAndStore && (engine == nil || fingerprint == engine)
    }

    /// Whether the node may soon be gone, so that its data has to be copied to other nodes.
    var isTransient: Bool { isDraining || isRenderOnlyGuest }

    public init(
        id: NodeID, start: UInt64, status: MemberStatus = .alive, fingerprint: Digest? = nil, slots: Int = 1,
        hasRoom: Bool = true, memory: Int = .max
    ) {
        self.id = id
        self.start = start
        self.status = status
        self.fingerprint = fingerprint
        self.slots = slots
        self.hasRoom = hasRoom
        self.memory = memory
    }

    init(id: NodeID, start: StartID, status: MemberStatus, engine: EngineState?) {
        self.init(
            id: id, start: start.bits, status: status, fingerprint: engine?.fingerprint,
            slots: engine?.slots ?? 1, hasRoom: engine?.takesWork ?? true, memory: engine?.memory ?? .max)
        isDraining = engine?.isDraining ?? false
        isGuest = engine?.isGuest ?? false
        python = engine?.python
        supportsPartitions = engine?.supportsPartitions ?? true
        freeBytes = engine?.freeBytes ?? .max
        disks = engine?.disks
        reachability = engine?.reachability
        protocolNumber = engine?.protocolNumber ?? Release.currentProtocol
    }
}

/// All nodes, ourselves among them, as this node sees them at a moment.
public struct PeerView: Equatable, Sendable {
    /// This node.
    public let me: NodeID
    /// Everyone, sorted by id.
    public let peers: [Peer]
    /// The time of each node's last message about any job.
    private var lastMessageTimes: [NodeID: Instant] = [:]
    /// The speeds of this node's links, which are measured while it coordinates a job.
    var linkRates = LinkRates()
    /// Whether some connection between present nodes is known to fail.
    let hasNetworkFaults: Bool

    /// Sorts the peers; `me` must be one of them.
    public init(me: NodeID, peers: [Peer]) {
        self.me = me
        var sorted = peers.sorted { $0.id < $1.id }
        let hasRegularNode = sorted.contains { !$0.isGuest && $0.status.isPresent }
        for at in sorted.indices { sorted[at].isRenderOnlyGuest = hasRegularNode && sorted[at].isGuest }
        self.peers = sorted
        hasNetworkFaults = sorted.contains { $0.status.isPresent && $0.reachability?.hasFaults == true }
        invariant(
            peers.contains { $0.id == me }, "node \(me) is missing in its own view of \(peers.count) peers")
    }

    /// Records a message from `id`, which shows that its process is alive.
    mutating func noteMessage(from id: NodeID, now: Instant) { lastMessageTimes[id] = now }

    /// Returns this view with the last-heard times and link rates of `older`, except for restarted nodes.
    func keepingMessageTimes(of older: PeerView) -> PeerView {
        var view = self
        view.lastMessageTimes = older.lastMessageTimes.filter { id, _ in
            self[id].map { $0.start == older[id]?.start } ?? false
        }
        view.linkRates = older.linkRates
        view.linkRates.keep { id in older[id].map { isSameStart(id, $0.start) } ?? false }
        return view
    }

    /// Returns the last sign of life of `id` for a job that it last named at `lastMention`. Messages about
    /// other jobs count too, but only for a limited time.
    func lastSign(of id: NodeID, speaking lastMention: Instant) -> Instant {
        max(lastMention, min(lastMessageTimes[id] ?? lastMention, lastMention + Self.maxJobSilence))
    }

    /// Messages about other jobs count as signs of life only this long, since a live process may lose a job.
    static let maxJobSilence = Span.seconds(9)

    /// The entry of `id`, if it is known.
    public subscript(id: NodeID) -> Peer? {
        var (low, high) = (0, peers.count)
        while low < high {
            let middle = (low + high) / 2
            if peers[middle].id < id { low = middle + 1 } else { high = middle }
        }
        return low < peers.count && peers[low].id == id ? peers[low] : nil
    }

    /// In a cluster of more nodes, not every node can afford to deal with every other.
    static let maxSmallCluster = 16

    var isLarge: Bool { peers.count > Self.maxSmallCluster }

    /// In a large cluster, a heartbeat without news waits this much longer for each further node.
    static let slackPerNode = Span.milliseconds(100)
    /// With this limit, the tasks of a dead node are still free within 7 s.
    static let maxSlack = Span.seconds(4)

    /// How much later than usual a worker sends a heartbeat that would repeat the last one, and so how much
    /// longer claims last. It grows slowly, so nodes that count a few members more or less still agree well
    /// enough.
    var heartbeatSlack: Span {
        min(Self.maxSlack, Self.slackPerNode * max(0, peers.count - Self.maxSmallCluster))
    }

    /// This node's own entry.
    public var localPeer: Peer {
        guard let peer = self[me] else { violated("node \(me) is missing in its own view") }
        return peer
    }

    /// Returns whether `id` is this node, or is alive and not suspect.
    public func isAlive(_ id: NodeID) -> Bool { id == me || self[id]?.status == .alive }

    /// Returns whether a node is alive or suspect, since a suspect may still answer.
    public func isAliveOrSuspect(_ id: NodeID) -> Bool {
        guard let status = self[id]?.status else { return false }
        return id == me || status == .alive || status == .suspect
    }

    /// Returns whether the same process of a node is still alive or suspect, so that its reports are valid.
    public func isSameStart(_ id: NodeID, _ start: UInt64) -> Bool {
        isAliveOrSuspect(id) && self[id]?.start == start
    }

    /// Returns whether the blobs that a process has reported can be read. A read from a hung cache would
    /// block, so its blobs are computed again.
    func canServeBlobs(_ id: NodeID, _ start: UInt64) -> Bool {
        isSameStart(id, start) && (id == me || self[id]?.state(of: .cache) != .hung && isConnected(id))
    }

    /// Returns whether a node has said that it stops. A node that has restarted since counts as having
    /// crashed.
    func hasStopped(_ id: NodeID) -> Bool { self[id].map { $0.hasShutDown || $0.status == .left } ?? false }

    /// Returns whether a replica on a node counts: it is alive or suspect, and does not only render.
    func isReliable(_ id: NodeID) -> Bool { isAliveOrSuspect(id) && self[id]?.isRenderOnlyGuest == false }

    /// The other live nodes to which this one is connected, sorted.
    public var others: [Peer] { peers.filter { $0.id != me && $0.status == .alive && isConnected($0.id) } }

    /// In a large cluster, the next nodes by id that can store replicas and are not known to be slow. A node
    /// prefers them for replicas, so that it needs no new links for each job.
    var neighbours: [NodeID] {
        guard isLarge, let position = peers.firstIndex(where: { $0.id == me }) else { return [] }
        var nodes: [NodeID] = []
        for step in 1..<peers.count where nodes.count < Self.neighbourCount {
            let peer = peers[(position + step) % peers.count]
            if peer.status == .alive, peer.canCoordinateAndStore, !isSlow(peer.id) || isBeingMeasured(peer.id)
            {
                nodes.append(peer.id)
            }
        }
        return nodes
    }

    private static let neighbourCount = 2

    /// The `others` in the order of the rendezvous hash of `job`: the same order on every node.
    public func ranked(for job: JobID) -> [Peer] {
        func score(_ peer: Peer) -> UInt64 {
            scrambled(job.high ^ scrambled(job.low ^ scrambled(peer.id.short)))
        }
        // Peers are large values, so their positions are sorted instead.
        let others = others
        let scores = others.map(score)
        return others.indices.sorted { (scores[$0], $0) < (scores[$1], $1) }.map { others[$0] }
    }

    /// The live nodes that jobs can rely on. Guests and draining nodes count only if there are no others.
    private var lastingPeers: [Peer] {
        let alive = peers.filter { isAlive($0.id) && !$0.isRenderOnlyGuest }
        // If all regular nodes are suspect, a guest waits for them.
        let live = alive.isEmpty ? peers.filter { isReliable($0.id) } : alive
        return live.allSatisfy(\.isDraining) ? live : live.filter { !$0.isDraining }
    }

    /// Returns whether a node that is expected to stay has the engine.
    func offers(_ engine: Digest) -> Bool {
        peers.contains { isAlive($0.id) && !$0.isTransient && $0.fingerprint == engine }
            || lastingPeers.contains { $0.fingerprint == engine }
    }

    /// The fingerprint with the most slots on lasting nodes, if any. The lower digest wins a tie.
    public var commonestFingerprint: Digest? {
        var slots: [Digest: Int] = [:]
        for peer in lastingPeers {
            if let fingerprint = peer.fingerprint { slots[fingerprint, default: 0] += max(1, peer.slots) }
        }
        return slots.min { ($1.value, $0.key) < ($0.value, $1.key) }?.key
    }
}
