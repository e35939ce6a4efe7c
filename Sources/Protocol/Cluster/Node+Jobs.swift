// The jobs of a node: its events go in, what they want done comes out. Messages about jobs travel on links; a
// link that is missing is dialled, and the message waits for it a little.

/// The part of a node that carries `NodeJobs` on membership's links and gossip.
struct JobsPort: Sendable {
    /// Created with the first event about a job: a node without jobs pays nothing for them.
    var jobs: NodeJobs?
    var generator: SeededGenerator
    var rumours = JobGossip()
    var nextGossip = Instant.never
    var nextComparison = Instant.never
    /// Frames that wait for a link.
    var waiting: [NodeID: [Frame]] = [:]
    /// The membership changes that `jobs` has seen.
    var seenChanges = -1

    /// Frames that wait for one link, at most; the oldest go first.
    static let maxWaiting = 256
    static let compareEvery = Span.seconds(10)
    /// The same while rumours were too many to be told.
    static let compareSoon = Span.seconds(1)

    init(generator: SeededGenerator) { self.generator = generator }

    /// When the jobs have something to do; kept, because finding it out looks at every job.
    private(set) var due = Instant.never

    var nextDeadline: Instant { min(due, min(nextGossip, nextComparison)) }

    /// Since when something has happened that the jobs have not been looked at for.
    private var stirred: Instant?

    /// The jobs changed.
    mutating func refreshDue() { due = min(jobs?.nextDeadline ?? .never, stirred ?? .never) }

    /// Something happened: what follows from it is found out with the next timer, once for all that waited.
    mutating func stir(_ now: Instant) {
        stirred = stirred ?? now
        due = min(due, now)
    }

    /// The jobs are looked at now.
    mutating func settled() {
        stirred = nil
        refreshDue()
    }
}

extension Node {
    /// The jobs of this node; nil while it knows none.
    public var jobs: NodeJobs? { port.jobs }

    /// Feeds an event, what membership noted, and time to the jobs, and carries out what they want.
    mutating func stepJobs(_ event: JobEvent?, isTimer: Bool, at now: Instant) {
        let notes = membership.notes
        membership.notes = []
        if port.jobs == nil {
            let concerns = event != nil || notes.contains { $0.isAboutJobs }
            guard concerns else { return }
            let engine = membership.engine
            port.jobs = NodeJobs(
                view: membership.view, slots: engine?.slots ?? 1, memory: engine?.memory ?? .max,
                fault: membership.configuration.fault)
            port.seenChanges = membership.changes
            port.nextComparison = now + JobsPort.compareEvery
        }
        var actions: [JobAction] = []
        if case .engineChanged(let engine)? = event { offer(engine) }
        let viewChanged = port.seenChanges != membership.changes
        if viewChanged {
            port.seenChanges = membership.changes
            actions += port.jobs?.viewChanged(membership.view, now: now) ?? []
        }
        for note in notes { actions += take(note, now) }
        if let event { actions += take(event, now) }
        if case .drain? = event, let engine = membership.engine, engine.isDraining != isDraining {
            offer(engine)
            port.seenChanges = membership.changes
            actions += port.jobs?.viewChanged(membership.view, now: now) ?? []
        }
        if event != nil || viewChanged || !actions.isEmpty || notes.contains(where: \.isWork) {
            port.stir(now)
        }
        // All that waited was heard before the timer: only now is anybody judged for silence, and a node that
        // is behind looks at its jobs once for many messages.
        if isTimer, port.due <= now {
            port.jobs?.backoff.healthScore = membership.health.score
            actions += port.jobs?.advance(now: now, using: &port.generator) ?? []
            port.settled()
        }
        for action in actions { perform(action, now) }
        if isTimer { tick(now) }
    }

    /// An operator drains this node.
    public var isDraining: Bool { port.jobs?.drain != nil }

    /// Signs anew what this node offers to jobs.
    private mutating func offer(_ engine: EngineState) {
        var engine = engine
        engine.isDraining = isDraining
        membership.engine = engine
        membership.raiseIncarnation(above: membership.version.incarnation)
        port.seenChanges = -1
    }

    private mutating func take(_ note: Membership.Note, _ now: Instant) -> [JobAction] {
        switch note {
        case .frame(.job(let message), let peer):
            let link = port.jobs?.measured?.link ?? membership.configuration.link
            return port.jobs?.received(message, from: peer, link: link, now: now) ?? []
        case .frame(.book(let message), let peer):
            return port.jobs?.received(message, from: peer, now: now) ?? []
        case .frame: return []
        case .rumour(let rumour, let peer):
            port.rumours.heardAgain(rumour)
            return port.jobs?.heard(rumour, from: peer, now: now) ?? []
        case .refused(let peer): return port.jobs?.linkRefused(by: peer, now: now) ?? []
        case .linkFailed(let peer):
            port.waiting[peer] = nil
            return []
        case .linkUp(let peer):
            for frame in port.waiting.removeValue(forKey: peer) ?? [] {
                _ = membership.sendFrame(frame, to: peer)
            }
            return port.jobs?.compareBooks(with: peer, now: now) ?? []
        }
    }

    private mutating func take(_ event: JobEvent, _ now: Instant) -> [JobAction] {
        guard var jobs = port.jobs else { return [] }
        port.jobs = nil
        defer { port.jobs = jobs }
        // What still comes of a deleted job's work changes nothing.
        if let id = event.workedOn, jobs.book[id]?.isDeleted == true { return [] }
        return jobs.happened(event, now: now)
    }

    private mutating func perform(_ action: JobAction, _ now: Instant) {
        switch action {
        case .send(let message, let peer): sendOrWait(.job(message), to: peer)
        case .exchange(let message, let peer): sendOrWait(.book(message), to: peer)
        case .rumour(let rumour):
            port.rumours.add(rumour, rounds: membership.gossipRounds)
            if port.rumours.missing > 0 {
                port.nextComparison = min(port.nextComparison, now + JobsPort.compareSoon)
            }
            if port.nextGossip == .never { port.nextGossip = now + .milliseconds(5) }
        case .persist(let header, let source, _):
            // A header changes after the job's end, too: when the mosaic is copied to another node.
            let age = port.jobs?.book.age(ofEnded: header.id, now: now) ?? .zero
            membership.outbox.append(.job(.persist(header, contentFrom: source, finishedFor: age)))
        case .persistResults, .plan, .fetchPlan, .start, .stop, .pull, .discard, .assemble,
            .assemblePartition, .copyOutputs,
            .keepContents, .prepareSheet, .drained, .pin,
            .acknowledged, .refused, .answered, .changed, .erase, .conflict, .drop:
            membership.outbox.append(.job(action))
        }
    }

    private mutating func sendOrWait(_ frame: Frame, to peer: NodeID) {
        guard !membership.sendFrame(frame, to: peer), membership.table[peer]?.standing.isPresent == true
        else { return }
        port.waiting[peer, default: []].append(frame)
        if let count = port.waiting[peer]?.count, count > JobsPort.maxWaiting {
            port.waiting[peer]?.removeFirst()
        }
    }

    /// Gossip of headers, and the comparison of books with one member each ten seconds.
    private mutating func tick(_ now: Instant) {
        if now >= port.nextGossip {
            for (rumour, isNew) in port.rumours.round() { membership.gossip(rumour, isNew: isNew) }
            let interval = membership.configuration.gossipInterval
            port.nextGossip = port.rumours.isEmpty ? .never : now + interval
        }
        guard now >= port.nextComparison else { return }
        port.rumours.compared()
        port.nextComparison =
            now + (port.rumours.missing > 0 ? JobsPort.compareSoon : JobsPort.compareEvery)
        for slot in membership.table.choose(1, excluding: nil, &port.generator) {
            let peer = membership.table.rows[slot].id
            for action in port.jobs?.compareBooks(with: peer, now: now) ?? [] { perform(action, now) }
        }
    }
}

extension Membership.Note {
    /// Whether a node that knows no job yet has to look at it.
    var isAboutJobs: Bool {
        switch self {
        case .frame, .rumour: true
        case .refused, .linkUp, .linkFailed: false
        }
    }

    /// Whether it may change when the jobs have something to do. Most rumours are told to those who know
    /// them.
    var isWork: Bool {
        switch self {
        case .frame, .refused, .linkUp: true
        case .rumour, .linkFailed: false
        }
    }
}
