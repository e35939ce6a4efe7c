// The record of a job at its coordinator: the header as it is now, the nodes that keep a copy, and what of it
// is on this node's own disk. Whatever changes the header goes through here, and so to all these disks
// (Jobs.md, The record, Keepers).

/// One job's record under one term, at the coordinator. It outlasts the runs.
struct KeptRecord: Sendable {
    static let beatEvery = Span.seconds(1)

    /// The header as this coordinator has it; the book has the same.
    private(set) var header: JobHeader
    let me: NodeID
    let start: UInt64
    let hasObjectStore: Bool
    /// The protocol fault that is switched on: for tests only.
    var fault: DeliberateFault? { didSet { keepers.fault = fault } }
    private(set) var keepers: Keepers
    private var beatAt: Instant
    /// After a take-over the request may be missing here, until a keeper gives it: a worker has none.
    private var lacksContent: Bool
    private var hasFetched = false
    /// How often it was asked of nodes that cannot be keepers.
    private var outsideFetches = 0
    /// When a header that the disk did not take is written again.
    private(set) var storeAgain: Instant?

    /// The record of a job that was accepted here.
    init(of new: JobHeader, start: UInt64, hasObjectStore: Bool, now: Instant) {
        header = new
        (me, self.start, self.hasObjectStore) = (new.term.node, start, hasObjectStore)
        keepers = Keepers(job: new.id, now: now)
        beatAt = now
        lacksContent = false
    }

    /// The record of a job that is taken over under a new term; its keepers are to be heard again.
    ///
    /// - Parameter plan: the plan whose content is here.
    init(
        takingOver old: JobHeader, knowing plan: Digest?, me: NodeID, start: UInt64, hasObjectStore: Bool,
        now: Instant
    ) {
        var new = old
        new.reign = Reign(term: old.term.next(for: me, start: start))
        new.reign.keepers = old.reign.keepers.filter { $0 != me }
        // A plan that was still on its way to the keepers may have died with the coordinator; no task has
        // begun, so it is made anew where it is not known.
        let isShared = old.reign.phase != .planning || plan != nil && plan == old.reign.plan
        new.reign.plan = isShared ? old.reign.plan : nil
        new.reign.fingerprint = old.reign.fingerprint
        new.reign.deaths = old.reign.deaths
        new.reign.sheets = isShared ? old.reign.sheets : nil
        self.init(of: new, start: start, hasObjectStore: hasObjectStore, now: now)
        keepers = Keepers(job: new.id, known: new.reign.keepers, now: now)
        lacksContent = true
    }

    /// When there is a sign of life to give, or a keeper to look for.
    var nextDeadline: Instant { min(beatAt, keepers.nextDeadline ?? beatAt) }

    /// Live nodes whose engine can do this job.
    func able(_ view: PeerView) -> [NodeID] {
        view.peers.filter { view.isAlive($0.id) && $0.fingerprint == header.reign.fingerprint }.map(\.id)
    }

    // MARK: Messages

    /// A message of this coordinator.
    func message(_ body: JobMessage.Body) -> JobMessage {
        JobMessage(job: header.id, run: header.state.run, term: header.term, body: body)
    }

    /// Sends `body` to `peer`.
    func send(_ body: JobMessage.Body, to peer: NodeID) -> JobAction { .send(message(body), to: peer) }

    // MARK: The header

    /// Changes the header: to our disk, to the keepers' disks, to the book and its rumours.
    mutating func change(_ edit: (inout JobHeader) -> Void) -> [JobAction] {
        let before = header
        edit(&header)
        guard header != before else { return [] }
        header.reign.revision += 1
        keepers.headerChanged()
        // Nothing is said under a term that is not on our disk.
        if !keepers.isStoredHere { return [.persist(header, contentFrom: nil)] }
        return [.persist(header, contentFrom: nil), .changed(header)]
            + keepers.ids.map { send(.order(.keep(header)), to: $0) }
    }

    /// Says what happens now.
    mutating func enter(_ phase: JobPhase) -> [JobAction] {
        header.reign.phase == phase ? [] : change { $0.reign.phase = phase }
    }

    /// Gives the run its manifest; blobs may go. If a lower term published a higher one meanwhile, that one
    /// stays, under our name.
    mutating func end(_ manifest: Manifest, note: JobReason, holders: [NodeID] = []) -> [JobAction] {
        let mine = RunState(run: header.state.run, manifest: manifest, author: header.term)
        let actions = change {
            if mine > $0.state {
                ($0.state, $0.note) = (mine, note.forHeader)
                ($0.outputHolders, $0.holderChanges) = (holders, 0)
            } else {
                $0.state = RunState(run: mine.run, manifest: $0.state.manifest, author: $0.term)
            }
            $0.reign.phase = .ended
        }
        return actions + unpin()
    }

    /// Nothing more is done with the blobs of the present plan.
    func unpin() -> [JobAction] { header.reign.plan.map { [.pin(header.id, plan: $0, false)] } ?? [] }

    /// Another header of the job came: a state above ours is adopted. The caller has seen that our term still
    /// leads. Nil: it says nothing new.
    mutating func adopt(_ other: JobHeader) -> [JobAction]? {
        var merged = header.merged(with: other)
        merged.reign = header.reign
        guard merged != header else { return nil }
        header = merged
        if !header.isLive { header.reign.phase = .ended }
        header.reign.revision += 1
        let stored = JobAction.persist(header, contentFrom: nil)
        return keepers.isStoredHere ? [stored, .changed(header)] : [stored]
    }

    // MARK: Our own disk

    /// Our disk has the term: from now on it may be used. Those who obeyed another are told.
    mutating func stored(isInherited: Bool, _ view: PeerView, now: Instant) -> [JobAction] {
        var actions: [JobAction] = [.changed(header)]
        if isInherited { actions += view.others.map { send(.talk(.header(header)), to: $0.id) } }
        let steps = keepers.storedHere(view, needing: header.reign.fingerprint, now: now)
        return actions + take(steps)
    }

    /// Our disk did not take a header: it is full for now.
    mutating func persistFailed(now: Instant) {
        storeAgain = now + Self.beatEvery
        lacksContent = lacksContent || hasFetched
    }

    /// Writes the header again that the disk did not take.
    mutating func storeAgainIfDue(now: Instant) -> [JobAction] {
        guard let due = storeAgain, due <= now else { return [] }
        storeAgain = nil
        return [.persist(header, contentFrom: nil)]
    }

    // MARK: Keepers

    /// Nil, or why nobody can have what a node says to have on its disk (S11).
    func flaw(_ term: Term, _ revision: UInt32, _ logged: TaskSet) -> String? {
        if term == header.term, revision > header.reign.revision {
            return "says that it keeps revision \(revision) of \(term), which is at \(header.reign.revision)"
        }
        if !term.isPlausible { return "says that it keeps a term that cannot be" }
        return logged.upper > JobPlan.maxTasks ? "a log of task \(logged.upper - 1), beyond any plan" : nil
    }

    /// A keeper or candidate has the whole record on disk; if this node lacked it, it is fetched from there.
    mutating func kept(
        by peer: NodeID, isNewest: Bool, plan: Digest?, done: TaskSet?, _ view: PeerView, now: Instant
    ) -> [JobAction] {
        let steps = keepers.confirmed(
            by: peer, isNewest: isNewest, plan: plan, done: done, view, needing: header.reign.fingerprint,
            now: now)
        let actions = take(steps)
        guard lacksContent, keepers.ids.contains(peer) else { return actions }
        return actions + [fetchContent(from: peer)]
    }

    /// A candidate or keeper refuses the record. Perhaps neither it nor this node has the request: the last
    /// copy may be on a node that cannot be a keeper, so one of those is asked at each refusal.
    mutating func notKept(by peer: NodeID, _ view: PeerView, now: Instant) -> [JobAction] {
        let engine = header.reign.fingerprint
        let actions = take(keepers.refused(by: peer, view, needing: engine, now: now))
        guard lacksContent else { return actions }
        let outsiders = view.ranked(for: header.id).filter { !$0.canKeep(for: engine) }
        guard !outsiders.isEmpty else { return actions }
        let source = outsiders[outsideFetches % outsiders.count].id
        outsideFetches += 1
        return actions + [fetchContent(from: source)]
    }

    private mutating func fetchContent(from peer: NodeID) -> JobAction {
        (lacksContent, hasFetched) = (false, true)
        return .persist(header, contentFrom: peer)
    }

    /// Finds keepers and, each second, gives them a sign of life and whatever of the record they miss.
    mutating func advance(_ view: PeerView, done: DoneLog?, now: Instant) -> [JobAction] {
        let actions = take(keepers.advance(view, needing: header.reign.fingerprint, now: now))
        guard beatAt <= now else { return actions }
        beatAt = now + Self.beatEvery
        let behind = keepers.ids.filter { keepers.remind($0, now: now) }
        return actions
            + keepers.confirmed.flatMap { keeper -> [JobAction] in
                var actions = [send(.order(.beat(revision: header.reign.revision)), to: keeper.id)]
                if behind.contains(keeper.id) { actions.append(send(.order(.keep(header)), to: keeper.id)) }
                guard let done else { return actions }
                let missing = done.done.subtracting(keeper.done)
                if keeper.plan == done.plan, !missing.isEmpty {
                    let results = done.results(of: missing, limit: JobMessage.resultLimit)
                    actions.append(send(.talk(.results(plan: done.plan, results)), to: keeper.id))
                }
                return actions
            }
    }

    /// Our own stall extends every deadline.
    mutating func stalled(_ length: Span) { keepers.stalled(length) }

    /// What `Keepers` decided.
    private mutating func take(_ steps: [Keepers.Action]) -> [JobAction] {
        steps.flatMap { step -> [JobAction] in
            switch step {
            case .ask(let peer): [send(.order(.keep(header)), to: peer)]
            case .changed(let ids): change { $0.reign.keepers = ids }
            case .acknowledged(let copies):
                [.acknowledged(header.id, request: header.request, copies: copies)]
            }
        }
    }
}
