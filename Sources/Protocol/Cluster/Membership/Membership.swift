/// One node's membership protocol: SWIM with Lifeguard, TCP links, anti-entropy and reconnection
/// (Members.md). The member table changes only through signed records, others' suspicions and local probes.
/// This type drives the small state machines in this folder and collects their effects.
public struct Membership: Sendable {
    /// The life of the process: starting → running → leaving → ended.
    enum Phase: Equatable, Sendable {
        /// The epoch (restart counter) is being written to disk, and nothing may be sent yet.
        case starting
        case running
        /// The node announces its shutdown until the deadline.
        case leaving(Farewell, until: Instant)
        case ended
    }

    /// The identity of this process.
    public struct Identity: Equatable, Sendable {
        public let id: NodeID
        public let start: StartID
        /// The configured address; empty to use the one that peers observe.
        public let address: Address
        /// The node's rendering engine and capacity, or nil if it runs no jobs.
        public let engine: EngineState?
        public let name: String

        public init(
            id: NodeID, start: StartID, address: Address, engine: EngineState? = nil, name: String = ""
        ) {
            self.id = id
            self.start = start
            self.address = address
            self.engine = engine
            self.name = name
        }
    }

    let configuration: Configuration
    let me: NodeID
    let start: StartID
    let name: String
    var address: Address
    /// This is set if the node is configured to advertise another node's address.
    public internal(set) var addressConflict: MistakenAddress?
    /// The address at which a peer last observed this node.
    var seenAt: Address?
    var engine: EngineState?
    var phase = Phase.starting
    var now = Instant.zero
    var generator: SeededGenerator
    var outbox: [Effect] = []

    // The state of this node itself.
    /// When the process started.
    var begun = Instant.zero
    /// The epoch and incarnation that our next or newest record carries.
    var version: Version
    /// The newest record that we signed; nil until the first.
    public internal(set) var record: AliveRecord?
    /// The epoch that is being written to disk, and the ticket of that write.
    var pendingEpoch: (epoch: UInt32, ticket: UInt64)?
    var retryEpochAt = Instant.never
    /// The keys that are on disk. Our record lists only these.
    var keysOnDisk: [KeyID]
    /// The keys that are being written to disk, and the ticket of that write.
    var pendingKeys: (held: [KeyID], ticket: UInt64)?
    var retryKeysAt = Instant.never
    var lastTicket: UInt64 = 0
    /// Rounds for which our own record is still gossiped.
    var ownRounds = 0
    var saidReady = false

    // The other members.
    public internal(set) var table: MemberTable
    var tombstones: [Rumour] = []
    /// Peers from before our start that we have not met again: they still count when a key is to be retired.
    var remembered: [AliveRecord]
    /// The nodes that are no members because their release is too old.
    var outdated: [NodeID: OutdatedNode] = [:]
    var queue = RumourQueue()
    /// Whether a large table is being merged. Its sender has gossiped it, so we need not.
    var isMergingLargeTable = false
    var prober: Prober
    var probeRelay: ProbeRelay
    var suspicions: Suspicions
    var falseSuspicions = FalseSuspicions()
    public internal(set) var health: LocalHealth
    var fastPath: FastPath
    var reconnector: Reconnector
    var dials = DialChecks()
    var cloneDetector: CloneDetector
    public internal(set) var keys: KeyRing
    /// The connection attempts that this node makes as a witness for others.
    var witnessing: [(target: NodeID, asker: NodeID, address: Address, nonce: UInt64)] = []

    /// Peers that we dialled by their address alone and that have not said hello yet.
    var peersAwaitingHello: [NodeID] = []

    /// What the jobs of this node should hear of.
    var notes: [Note] = []
    /// Counts published changes.
    var changes = 0

    // The state of the periodic probes, gossip and comparisons.
    var probeOrder: [Int32] = []
    var probeOrderIndex = 0
    /// The rounds of probes that have gone without a random member since the last one with it.
    var calmRounds = 0
    var successor: (slot: Int?, presenceChanges: Int) = (nil, -1)
    var nextSuccessorDial = Instant.zero
    var nextProbe = Instant.never
    var nextGossip = Instant.never
    var lastGossip = Instant(nanoseconds: .min / 2)
    var nextComparison = Instant.never
    var nextSweep = Instant.never
    /// The number of gossip rounds left in which a change of our keys is announced.
    var keyRounds = 0

    public init(
        _ identity: Identity, persisted: Persisted, seeds: [Address], configuration: Configuration,
        generator: SeededGenerator
    ) {
        self.configuration = configuration
        self.generator = generator
        me = identity.id
        start = identity.start
        name = identity.name
        address = identity.address
        engine = identity.engine
        let reused = configuration.fault.isInjected.epochReused && persisted.epoch > 0
        let epoch = reused ? persisted.epoch : min(persisted.epoch, Version.highest - 1) + 1
        version = Version(epoch: epoch, incarnation: 0)
        table = MemberTable(me: me)
        prober = Prober(configuration)
        probeRelay = ProbeRelay(configuration)
        suspicions = Suspicions(configuration)
        health = LocalHealth(worst: configuration.worstHealth)
        fastPath = FastPath(configuration)
        reconnector = Reconnector(configuration)
        cloneDetector = CloneDetector(configuration)
        dials.local.isAddressObserved = identity.address.text.isEmpty
        dials.announced = dials.local
        keysOnDisk = persisted.keys.held
        remembered = persisted.peers.filter { $0.id != identity.id }
        keys = KeyRing(me: me, table: persisted.keys, fault: configuration.fault)
        for seed in seeds {
            reconnector.want(.seed(seed), urgently: true, at: .zero, &self.generator)
        }
        for peer in persisted.peers where peer.id != me && !seeds.contains(peer.address) {
            reconnector.want(.member(peer.id, peer.address), urgently: true, at: .zero, &self.generator)
        }
    }

    /// Whether the process has ended and wants no more input.
    public var hasEnded: Bool { phase == .ended }

    /// The earliest moment at which `.timer` has something to do.
    public var nextDeadline: Instant {
        switch phase {
        case .ended: return .never
        case .starting: return retryEpochAt
        case .leaving(_, let until): return min(until, nextGossip)
        case .running: break
        }
        var next = min(nextProbe, nextGossip)
        next = min(next, min(nextComparison, nextSweep))
        next = min(next, min(prober.nextDeadline, probeRelay.nextDeadline))
        next = min(next, min(suspicions.nextDeadline, fastPath.nextDeadline))
        next = min(next, min(reconnector.nextDeadline, cloneDetector.nextDeadline))
        return min(next, min(retryEpochAt, retryKeysAt))
    }

    /// Probes of our own in flight, for checkers and metrics.
    public var probesInFlight: Int { prober.probes.count }
    /// Probes in flight for others.
    public var relayedProbes: Int { probeRelay.count }
    /// Entries in the rumour queue, void ones included.
    public var queuedRumours: Int { queue.count }
    /// Members under suspicion.
    public var suspicionCount: Int { suspicions.entries.count }
    /// Whether the node takes part: its epoch is on disk and it has not said farewell.
    public var isRunning: Bool { phase == .running }

    /// Hands out the effects since the last call.
    mutating func drain(into effects: inout [Effect]) {
        if effects.isEmpty {
            swap(&effects, &outbox)
            return
        }
        effects.append(contentsOf: outbox)
        outbox.removeAll(keepingCapacity: true)
    }

    // MARK: Life of the process

    mutating func begin() {
        begun = now
        if keys.table.isDenied(me) { return end(.denied) }
        nextSweep = now + .seconds(60)
        raiseEpoch(to: version.epoch)
    }

    mutating func persisted(_ ticket: UInt64) {
        if let pending = pendingKeys, pending.ticket == ticket { keysWritten(pending.held) }
        guard let pending = pendingEpoch, pending.ticket == ticket else { return }
        pendingEpoch = nil
        version = Version(epoch: pending.epoch, incarnation: 0)
        sign()
    }

    /// Retries a failed write after a second. The node cannot start until its epoch is on disk.
    mutating func persistFailed(_ ticket: UInt64) {
        if pendingKeys?.ticket == ticket { retryKeysAt = now + .seconds(1) }
        guard pendingEpoch?.ticket == ticket else { return }
        retryEpochAt = now + .seconds(1)
    }

    /// Our record came back from the signer.
    mutating func signed(_ fresh: AliveRecord) {
        guard fresh.id == me, fresh.start == start, phase != .ended else { return }
        if let record, record.version > fresh.version { return }
        record = fresh
        if phase == .starting { run() }
        ownRounds = gossipRounds
        scheduleGossip()
        for slot in linkedSlots(most: 32) { send(.gossip, [.alive(fresh)], overLinkTo: slot) }
    }

    private mutating func run() {
        phase = .running
        nextProbe = now + generator.span(from: .zero, to: configuration.probePeriod)
        nextComparison = now + generator.span(from: .zero, to: configuration.antiEntropyInterval)
        sayReady()
    }

    mutating func shutDown(_ farewell: Farewell) {
        guard phase == .running, let record else {
            end(.farewellSaid)
            return
        }
        phase = .leaving(farewell, until: now + configuration.farewellSpan)
        nextGossip = now + configuration.gossipInterval
        sayFarewell(farewell, record)
        for slot in linkedSlots(most: .max) {
            send(.gossip, [farewellRumour(farewell, record)], overLinkTo: slot)
        }
    }

    func farewellRumour(_ farewell: Farewell, _ record: AliveRecord) -> Rumour {
        let gone = farewell == .left || configuration.fault.isInjected.restartSaysLeft
        return gone ? .left(me, record.version) : .dead(me, record.version, hasShutDown: true)
    }

    mutating func sayFarewell(_ farewell: Farewell, _ record: AliveRecord) {
        for slot in chooseConnected(32) {
            send(.gossip, [farewellRumour(farewell, record)], to: slot)
        }
    }

    mutating func end(_ reason: ExitReason) {
        for slot in linkedSlots(most: .max) { close(slot) }
        phase = .ended
        outbox.append(.exit(reason))
    }

    // MARK: Timer

    mutating func timer() {
        if case .leaving(let farewell, let until) = phase {
            if now >= until { return end(.farewellSaid) }
            if now >= nextGossip, let record {
                nextGossip = now + configuration.gossipInterval
                sayFarewell(farewell, record)
            }
            return
        }
        if now >= retryEpochAt, let pending = pendingEpoch { raiseEpoch(to: pending.epoch) }
        guard phase == .running else { return }
        if now >= retryKeysAt { writeKeys() }
        if now >= prober.nextDeadline { run(prober.timer(now)) }
        if now >= probeRelay.nextDeadline { run(probeRelay.timer(now)) }
        if now >= suspicions.nextDeadline { expireSuspicions() }
        fastPath.timer(now)
        if now >= cloneDetector.nextDeadline { run(cloneDetector.timer(now)) }
        if now >= nextProbe { probeRound() }
        if now >= reconnector.nextDeadline { reconnect() }
        if now >= nextComparison { compareTables() }
        if now >= nextSweep { sweep() }
        if now >= nextGossip { gossipRound() }
    }

    /// Handles a pause of this process by `lateness`, in which silence from others proves nothing
    /// (Members.md).
    mutating func resumed(after lateness: Span) {
        prober.voidAll()
        suspicions.extend(by: lateness)
        health.wasLate()
        guard phase == .running, lateness >= configuration.suspendThreshold else { return }
        for slot in 0..<table.count where !table.rows[slot].status.isPresent {
            table.updateLocalFields(slot) {
                $0.since = $0.since + lateness
                $0.silentSince = $0.silentSince + lateness
            }
        }
        raiseIncarnation(above: version.incarnation)
    }

    /// Postpones failure detection, because more input arrives than this node can handle in time.
    mutating func lagged(_ lateness: Span) {
        prober.lagged(lateness)
        suspicions.extend(by: lateness)
        health.wasLate()
    }
}
