// What jobs and stealing may know of membership: a small value, copied in, sorted, never asked back.

/// One node as this node sees it at a moment.
public struct Peer: Hashable, Sendable {
    /// Which node.
    public var id: NodeID
    /// Its start id: what a restarted node said before says nothing any more.
    public var start: UInt64
    /// What membership thinks of it.
    public var standing: Standing
    /// Its engine fingerprint; nil while unknown.
    public var fingerprint: Digest?
    /// How many tasks it runs at a time.
    public var slots: Int
    /// False: it takes no new role and claims nothing.
    public var hasRoom: Bool
    /// Bytes that a task may need there; a costlier one is not offered to it.
    public var memory: Int
    /// It leaves for good: what it holds does not count as a copy.
    public var isDraining = false
    /// It runs release 0.3.0 or an earlier one (`EngineState.isLegacy`).
    public var isLegacy = false
    /// It may vanish at any time (`EngineState.isGuest`).
    public var isGuest = false
    /// False: it takes guests for ordinary nodes, so they cannot leave their roles to it.
    public var knowsGuests = true
    /// False: it forgets old jobs (`EngineState.keepsJobs`).
    public var keepsJobs = true
    /// See `EngineState.supportsPartitions`.
    public var supportsPartitions = true
    /// See `EngineState.freeBytes`.
    public var freeBytes = Int.max
    /// It is dead, and announced that itself.
    var hasShutDown = false
    /// It is a guest, and the view has a node that is none.
    public internal(set) var onlyRenders = false

    /// Whether it may be made a coordinator, a keeper or a holder.
    public var takesRoles: Bool { hasRoom && !onlyRenders }

    /// Whether it may keep the record of a job that is pinned to this engine; nil: to none yet.
    func canKeep(for engine: Digest?) -> Bool { takesRoles && (engine == nil || fingerprint == engine) }

    /// Whether what it holds is to be copied to other nodes.
    var isTransient: Bool { isDraining || onlyRenders }

    /// A node as membership describes it.
    public init(
        id: NodeID, start: UInt64, standing: Standing = .alive, fingerprint: Digest? = nil, slots: Int = 1,
        hasRoom: Bool = true, memory: Int = .max
    ) {
        self.id = id
        self.start = start
        self.standing = standing
        self.fingerprint = fingerprint
        self.slots = slots
        self.hasRoom = hasRoom
        self.memory = memory
    }

    init(id: NodeID, start: StartID, standing: Standing, engine: EngineState?) {
        self.init(
            id: id, start: start.bits, standing: standing, fingerprint: engine?.fingerprint,
            slots: engine?.slots ?? 1, hasRoom: engine?.takesWork ?? true, memory: engine?.memory ?? .max)
        (isDraining, isLegacy) = (engine?.isDraining ?? false, engine?.isLegacy ?? false)
        (isGuest, knowsGuests) = (engine?.isGuest ?? false, engine?.knowsGuests ?? true)
        keepsJobs = engine?.keepsJobs ?? true
        (supportsPartitions, freeBytes) = (engine?.supportsPartitions ?? true, engine?.freeBytes ?? .max)
    }
}

/// All nodes, ourselves among them, as this node sees them at a moment.
public struct PeerView: Equatable, Sendable {
    /// This node.
    public let me: NodeID
    /// Everyone, sorted by id.
    public let peers: [Peer]
    /// When each was last heard, with whatever message about jobs.
    private var heard: [NodeID: Instant] = [:]

    /// Sorts the peers; `me` must be one of them.
    public init(me: NodeID, peers: [Peer]) {
        self.me = me
        var sorted = peers.sorted { $0.id < $1.id }
        let hasHost = sorted.contains { !$0.isGuest && $0.knowsGuests && $0.standing.isPresent }
        for at in sorted.indices { sorted[at].onlyRenders = hasHost && sorted[at].isGuest }
        self.peers = sorted
        precondition(
            peers.contains { $0.id == me }, "node \(me) is missing in its own view of \(peers.count) peers")
    }

    /// `id` sent something: its process lives, and what it says about each single job may come later.
    mutating func hears(_ id: NodeID, now: Instant) { heard[id] = now }

    /// This view with what `older` heard of the same starts.
    func hearing(_ older: PeerView) -> PeerView {
        var view = self
        view.heard = older.heard.filter { id, _ in self[id].map { $0.start == older[id]?.start } ?? false }
        return view
    }

    /// The last sign of life of `id` that counts for a job of which it last spoke at `spoke`: other messages
    /// of a node that is slow speak for it, but not for ever.
    func lastSign(of id: NodeID, speaking spoke: Instant) -> Instant {
        max(spoke, min(heard[id] ?? spoke, spoke + Self.mute))
    }

    /// How long a node may say nothing about a job that it has a part in, while it says other things.
    static let mute = Span.seconds(9)

    /// The entry of `id`, if it is known.
    public subscript(id: NodeID) -> Peer? {
        var (low, high) = (0, peers.count)
        while low < high {
            let middle = (low + high) / 2
            if peers[middle].id < id { low = middle + 1 } else { high = middle }
        }
        return low < peers.count && peers[low].id == id ? peers[low] : nil
    }

    /// This node's own entry.
    public var own: Peer {
        guard let own = self[me] else { preconditionFailure("node \(me) is missing in its own view") }
        return own
    }

    /// True for ourselves and for those that we see alive, not even suspect.
    public func isAlive(_ id: NodeID) -> Bool { id == me || self[id]?.standing == .alive }

    /// True until membership is sure of the end: a suspect may still answer.
    public func mayAnswer(_ id: NodeID) -> Bool {
        guard let standing = self[id]?.standing else { return false }
        return id == me || standing == .alive || standing == .suspect
    }

    /// The same start of the node may still answer: what it held, it holds.
    public func isSameStart(_ id: NodeID, _ start: UInt64) -> Bool {
        mayAnswer(id) && self[id]?.start == start
    }

    /// Returns whether a node has said that it stops. A node that has restarted since counts as having
    /// crashed.
    func hasStopped(_ id: NodeID) -> Bool { self[id].map { $0.hasShutDown || $0.standing == .left } ?? false }

    /// Whether a copy there counts: the node may answer, and is no guest beside other nodes.
    func isReliable(_ id: NodeID) -> Bool { mayAnswer(id) && self[id]?.onlyRenders == false }

    /// Others that are alive, sorted.
    public var others: [Peer] { peers.filter { $0.id != me && $0.standing == .alive } }

    /// Others that are alive, in the order of the rendezvous hash of `job`: the same order on every node.
    public func ranked(for job: JobID) -> [Peer] {
        func score(_ peer: Peer) -> UInt64 {
            scrambled(job.high ^ scrambled(job.low ^ scrambled(peer.id.short)))
        }
        return others.sorted { (score($0), $0.id.short) < (score($1), $1.id.short) }
    }

    /// The live nodes on which jobs can count: guests, and those that leave, only when there are no others.
    private var lasting: [Peer] {
        let alive = peers.filter { isAlive($0.id) && !$0.onlyRenders }
        // A guest whose other nodes are all suspect waits for them.
        let live = alive.isEmpty ? peers.filter { isReliable($0.id) } : alive
        return live.allSatisfy(\.isDraining) ? live : live.filter { !$0.isDraining }
    }

    /// Whether one of these has the engine.
    func offers(_ engine: Digest) -> Bool {
        peers.contains { isAlive($0.id) && !$0.isTransient && $0.fingerprint == engine }
            || lasting.contains { $0.fingerprint == engine }
    }

    /// The fingerprint with the most slots among them; equal ones, the lower digest. Nil: none is known.
    public var commonestFingerprint: Digest? {
        var slots: [Digest: Int] = [:]
        for peer in lasting {
            if let print = peer.fingerprint { slots[print, default: 0] += max(1, peer.slots) }
        }
        return slots.min { ($1.value, $0.key) < ($0.value, $1.key) }?.key
    }
}
