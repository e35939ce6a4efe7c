/// Connects a node's job state machines (`NodeJobs`) to the links and gossip of the membership layer.
/// Messages to a peer without a link are queued briefly while the peer is dialled.
struct JobLayer: Sendable {
    /// The job state is created with the first job event, so a node without jobs has no work for it.
    @Indirect var jobs: NodeJobs?
    /// All times of this layer are readings of this clock.
    var clock = JobClock()
    var generator: SeededGenerator
    var rumours = JobGossip()
    var nextGossip = Instant.never
    var nextComparison = Instant.never
    /// The links of a coordinator are next checked for outdated rates with the first step after this time.
    var nextRating = Instant.zero
    /// Frames that wait for a link.
    var waiting: [NodeID: [Frame]] = [:]
    /// The number of membership changes that `jobs` has seen.
    var seenChanges = -1

    /// The maximum number of queued frames per peer. The oldest are dropped, since senders repeat what
    /// matters.
    static let maxWaiting = 256
    static let compareEvery = Span.seconds(10)
    /// The shorter interval between job table comparisons after the gossip queue has overflowed.
    static let compareSoon = Span.seconds(1)
    /// While a large cluster makes sheets, only one in so many comparisons takes place.
    static let thinningForSheets = 6

    init(generator: SeededGenerator) { self.generator = generator }

    /// The next deadline of the jobs. It is cached, because computing it visits every job.
    private(set) var due = Instant.never

    /// The time of the process at which the layer needs a timer.
    var nextDeadline: Instant { clock.processTime(of: min(due, nextGossip, nextComparison)) }

    /// The time of the first event since the jobs last advanced.
    private var firstPendingEvent: Instant?

    /// Handles a time in which this process was paused or too slow to hear the others.
    mutating func stopClock(for length: Span) {
        guard jobs != nil else { return }
        clock.stop(for: length)
        jobs?.clockStopped(for: length)
        due = min(jobs?.nextDeadline ?? .never, firstPendingEvent ?? .never)
    }

    /// Makes the timer due, so that the jobs advance once for a whole batch of events.
    mutating func scheduleAdvance(_ now: Instant) {
        firstPendingEvent = firstPendingEvent ?? now
        due = min(due, now)
    }

    /// Fires the jobs' timers.
    mutating func advance(_ now: Instant) -> [JobAction] {
        // An access to `jobs` covers all of `self`, so it would overlap with that to `generator`.
        let outcome = _jobs.wrappedValue?.advanceWithDeadline(now: now, using: &generator)
        firstPendingEvent = nil
        due = outcome?.deadline ?? .never
        return outcome?.actions ?? []
    }
}

extension Node {
    /// The jobs of this node; nil while it knows none.
    public var jobs: NodeJobs? { jobLayer.jobs }

    /// Returns the time that the methods of `jobs` expect, for a time of the process.
    public func jobTime(at now: Instant) -> Instant { jobLayer.clock.time(at: now) }

    /// Passes an event, membership's notifications and the time to the jobs, and performs their actions.
    mutating func stepJobs(_ event: JobEvent?, isTimer: Bool) {
        let now = jobLayer.clock.read(at: membership.now)
        let notes = membership.notes
        membership.notes = []
        if jobLayer.jobs == nil {
            let isAboutJobs = event != nil || notes.contains { $0.isAboutJobs }
            guard isAboutJobs else { return }
            let engine = membership.engine
            jobLayer.jobs = NodeJobs(
                view: membership.view, slots: engine?.slots ?? 1, memory: engine?.memory ?? .max,
                diskProbation: membership.configuration.diskProbation, fault: membership.configuration.fault)
            jobLayer.seenChanges = membership.changes
            jobLayer.nextComparison = now + JobLayer.compareEvery
        }
        var actions: [JobAction] = []
        if case .engineChanged(let engine)? = event { publishEngine(engine) }
        let viewChanged = jobLayer.seenChanges != membership.changes
        if viewChanged {
            jobLayer.seenChanges = membership.changes
            actions += jobLayer.jobs?.viewChanged(membership.view, now: now) ?? []
        }
        for note in notes { actions += dispatch(note, now) }
        if let event { actions += dispatch(event, now) }
        if case .drain? = event, let engine = membership.engine, engine.isDraining != isDraining {
            publishEngine(engine)
            jobLayer.seenChanges = membership.changes
            actions += jobLayer.jobs?.viewChanged(membership.view, now: now) ?? []
        }
        // Progress is the most frequent event, and only postpones deadlines.
        let isProgress = if case .progressed? = event { true } else { false }
        if event != nil && !isProgress || viewChanged || !actions.isEmpty || notes.contains(where: \.isWork) {
            jobLayer.scheduleAdvance(now)
        }
        // Timeouts are checked only on the timer, after all queued input. A node that is behind thus advances
        // its jobs once for many messages.
        if isTimer, jobLayer.due <= now {
            jobLayer.jobs?.backoff.healthScore = membership.health.score
            jobLayer.jobs?.backoff.overload = membership.falseSuspicions.level
            actions += jobLayer.advance(now)
        }
        for action in actions { perform(action, now) }
        if isTimer { gossipAndCompareTables(now) }
        if viewChanged || now >= jobLayer.nextRating { rateLinks(now) }
    }

    /// Has the links measured whose rates a coordinator lacks. Nodes on the same machine need no measurement.
    private mutating func rateLinks(_ now: Instant) {
        guard jobLayer.jobs?.coordinators.isEmpty == false, membership.engine?.reachability != nil else {
            return
        }
        jobLayer.nextRating = now + .seconds(1)
        // In an overloaded cluster, every link would seem slow.
        guard membership.falseSuspicions.level == 0 else { return }
        for row in (jobLayer.jobs?.nodesToRate ?? []).compactMap({ membership.table[$0] })
        where row.status == .alive && !row.record.address.isLoopback
            && !row.record.address.text.isEmpty && membership.isConnected(to: row.id)
        {
            guard jobLayer.jobs?.view.linkRates.beginMeasuring(row.id, now: now) == true else { continue }
            membership.outbox.append(.rateLink(row.id))
        }
    }

    /// Deletes the old versions of a schedule, except those that a running job reads or another name points
    /// to.
    mutating func deleteUnlessInUse(_ ids: [JobID]) {
        let now = jobLayer.clock.read(at: membership.now)
        let inUse = jobTable.namedJobs.union(jobLayer.jobs?.runningJobs.flatMap(\.inputs) ?? [])
        for id in ids where !inUse.contains(id) {
            let steps = jobLayer.jobs?.jobTable.delete(id, now: now) ?? []
            for action in jobLayer.jobs?.applyTableActions(steps, now) ?? [] { perform(action, now) }
            jobLayer.scheduleAdvance(now)
        }
    }

    /// Whether an operator is draining this node.
    public var isDraining: Bool { jobLayer.jobs?.drain != nil }

    /// Publishes this node's engine and capacity in a newly signed record.
    private mutating func publishEngine(_ engine: EngineState) {
        var engine = engine
        engine.isDraining = isDraining
        membership.engine = engine
        membership.raiseIncarnation(above: membership.version.incarnation)
        jobLayer.seenChanges = -1
    }

    private mutating func dispatch(_ note: Membership.Note, _ now: Instant) -> [JobAction] {
        switch note {
        case .frame(.job(let message), let peer):
            let link = jobLayer.jobs?.measured?.link ?? membership.configuration.link
            return jobLayer.jobs?.received(message, from: peer, link: link, now: now) ?? []
        case .frame(.jobTable(let message), let peer):
            return jobLayer.jobs?.received(message, from: peer, now: now) ?? []
        case .frame: return []
        case .rumour(let rumour, let peer):
            jobLayer.rumours.heardAgain(rumour)
            return jobLayer.jobs?.heard(rumour, from: peer, now: now) ?? []
        case .refused(let peer): return jobLayer.jobs?.linkRefused(by: peer, now: now) ?? []
        case .linkFailed(let peer):
            jobLayer.waiting[peer] = nil
            return []
        case .linkUp(let peer):
            for frame in jobLayer.waiting.removeValue(forKey: peer) ?? [] {
                _ = membership.sendFrame(frame, to: peer)
            }
            // Nodes of a large cluster open links all the time, and most lead to a node that has missed
            // nothing.
            let hasJustCome = membership.table[peer].map {
                $0.status != .alive || membership.now - $0.since < JobLayer.compareEvery
            }
            guard hasJustCome != false || jobLayer.jobs?.view.isLarge == false else { return [] }
            return jobLayer.jobs?.compareJobTables(with: peer, now: now) ?? []
        }
    }

    private mutating func dispatch(_ event: JobEvent, _ now: Instant) -> [JobAction] {
        // Late events of a deleted job are ignored.
        if let id = event.workedOn, jobLayer.jobs?.jobTable[id]?.isDeleted == true { return [] }
        return jobLayer.jobs?.handle(event, now: now) ?? []
    }

    private mutating func perform(_ action: JobAction, _ now: Instant) {
        switch action {
        case .send(let message, let peer): sendOrWait(.job(message), to: peer)
        case .exchange(let message, let peer): sendOrWait(.jobTable(message), to: peer)
        case .rumour(let rumour):
            jobLayer.rumours.add(rumour, rounds: membership.gossipRounds)
            if jobLayer.rumours.missing > 0 {
                jobLayer.nextComparison = min(jobLayer.nextComparison, now + JobLayer.compareSoon)
            }
            if jobLayer.nextGossip == .never { jobLayer.nextGossip = now + .milliseconds(5) }
        case .persist(let header, let source, _):
            // A header changes after the job's end, too: when the mosaic is copied to another node.
            let age = jobLayer.jobs?.jobTable.age(ofEnded: header.id, now: membership.now) ?? .zero
            membership.outbox.append(.job(.persist(header, contentFrom: source, finishedFor: age)))
        case .changed(let header):
            // The end of a job may move a name, and make the schedules due that read it.
            if !header.isLive, header.origin == nil { nameLayer.reviewSoon(membership.now) }
            membership.outbox.append(.job(action))
        case .persistResults, .plan, .fetchPlan, .start, .stop, .pull, .discard, .assemble,
            .assemblePartition, .replicateOutputs, .checkOutputs, .removeOutputs, .keepContents,
            .prepareSheet, .prepareStage, .drained, .pin,
            .acknowledged, .refused, .answered, .progress, .erase, .conflict, .drop:
            membership.outbox.append(.job(action))
        }
    }

    private mutating func sendOrWait(_ frame: Frame, to peer: NodeID) {
        guard !membership.sendFrame(frame, to: peer), membership.table[peer]?.status.isPresent == true
        else { return }
        jobLayer.waiting[peer, default: []].append(frame)
        if let count = jobLayer.waiting[peer]?.count, count > JobLayer.maxWaiting {
            jobLayer.waiting[peer]?.removeFirst()
        }
    }

    /// Gossip of headers, and the comparison of job tables with one member each ten seconds.
    private mutating func gossipAndCompareTables(_ now: Instant) {
        if now >= jobLayer.nextGossip {
            for (rumour, isNew) in jobLayer.rumours.round() { membership.gossip(rumour, isNew: isNew) }
            let interval = membership.configuration.gossipInterval
            jobLayer.nextGossip = jobLayer.rumours.isEmpty ? .never : now + interval
        }
        guard now >= jobLayer.nextComparison else { return }
        jobLayer.rumours.compared()
        jobLayer.nextComparison =
            now + (jobLayer.rumours.missing > 0 ? JobLayer.compareSoon : JobLayer.compareEvery)
        if jobLayer.rumours.missing == 0, !membership.dials.hasFaults,
            jobLayer.jobs?.lagsBehindSheets == true,
            Int.random(in: 0..<JobLayer.thinningForSheets, using: &jobLayer.generator) > 0
        {
            return
        }
        let slots =
            membership.dials.hasFaults
            ? membership.chooseConnected(1) : membership.table.choose(1, excluding: nil, &jobLayer.generator)
        for slot in slots {
            let peer = membership.table.rows[slot].id
            for action in jobLayer.jobs?.compareJobTables(with: peer, now: now) ?? [] { perform(action, now) }
        }
    }
}

extension Membership.Note {
    /// Whether the note matters even to a node that knows no job yet.
    var isAboutJobs: Bool {
        switch self {
        case .frame, .rumour: true
        case .refused, .linkUp, .linkFailed: false
        }
    }

    /// Whether the note may change the jobs' deadline. Most rumours repeat what is already known.
    var isWork: Bool {
        switch self {
        case .frame, .refused, .linkUp: true
        case .rumour, .linkFailed: false
        }
    }
}

extension Node {
    /// The live nodes with this node's engine that run functions, grouped by their Python environment. The
    /// group with the most slots comes first.
    public var pythonGroups: [[NodeID]] {
        let view = membership.view
        let withPython = view.peers.filter {
            view.isAlive($0.id) && $0.python != nil && $0.fingerprint == view.localPeer.fingerprint
        }
        let groups = Dictionary(grouping: withPython) { $0.python ?? 0 }.map { python, peers in
            (
                slots: peers.reduce(0) { $0 + ($1.hasRoom ? $1.slots : 0) }, python: python,
                nodes: peers.map(\.id).sorted()
            )
        }
        return groups.sorted { ($1.slots, $0.python) < ($0.slots, $1.python) }.map(\.nodes)
    }
}
