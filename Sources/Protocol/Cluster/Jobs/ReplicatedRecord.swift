/// The coordinator's primary copy of a job's record, for all runs of one term. Every change of the header
/// goes through this type, which writes it to disk and sends it to the replica nodes (Jobs.md, The record).
struct ReplicatedRecord: Sendable {
    static let beatEvery = Span.seconds(1)

    /// The coordinator's copy of the header, which equals the one in the job table.
    @Indirect private(set) var header: JobHeader
    let me: NodeID
    let start: UInt64
    let hasObjectStore: Bool
    /// The injected protocol bug, for tests only.
    var fault: DeliberateFault? { didSet { recordReplicas.fault = fault } }
    @Indirect private(set) var recordReplicas: RecordReplicas
    var nextHeartbeat: Instant
    /// After a takeover by a plain worker, the request is missing until a replica node supplies it.
    private var lacksContent: Bool
    private var hasFetched = false
    /// Counts the attempts to fetch the request from nodes that are not eligible for a replica.
    private var outsideFetches = 0
    /// When a failed write of the header is retried.
    private(set) var storeAgain: Instant?

    /// The run whose outputs were offline when the present run began.
    var offlineRun: RunID?

    /// The record of a job that was accepted here.
    init(of new: JobHeader, start: UInt64, hasObjectStore: Bool, now: Instant) {
        header = new
        me = new.term.node
        self.start = start
        self.hasObjectStore = hasObjectStore
        recordReplicas = RecordReplicas(job: new.id, now: now)
        nextHeartbeat = now
        lacksContent = false
    }

    /// Takes a job over under a new term. The replica nodes have to confirm again.
    ///
    /// - Parameter plan: the digest of the plan that this node has, if any.
    init(
        takingOver old: JobHeader, knowing plan: Digest?, me: NodeID, start: UInt64, hasObjectStore: Bool,
        now: Instant
    ) {
        var new = old
        new.termState = TermState(term: old.term.next(for: me, start: start))
        new.termState.recordReplicas = old.termState.recordReplicas.filter { $0 != me }
        // A plan that was not yet replicated may have been lost with the coordinator. No task has begun in
        // that case, so the job is planned again unless this node has the plan.
        let isShared = old.termState.phase != .planning || plan != nil && plan == old.termState.plan
        new.termState.plan = isShared ? old.termState.plan : nil
        new.termState.fingerprint = old.termState.fingerprint
        new.termState.deaths = old.termState.deaths
        new.termState.sheets = isShared ? old.termState.sheets : nil
        new.termState.requirements = isShared ? old.termState.requirements : nil
        self.init(of: new, start: start, hasObjectStore: hasObjectStore, now: now)
        recordReplicas = RecordReplicas(job: new.id, known: new.termState.recordReplicas, now: now)
        lacksContent = true
    }

    /// When the next heartbeat or search for a replica node is due.
    var nextDeadline: Instant { min(nextHeartbeat, recordReplicas.nextDeadline ?? nextHeartbeat) }

    /// The live nodes whose engine can do this job, and to which this one is connected.
    func nodesWithEngine(_ view: PeerView) -> [NodeID] {
        view.peers.filter { hasEngine($0, view) }.map(\.id)
    }

    /// Returns whether a node is one of `nodesWithEngine`.
    func hasEngine(_ peer: Peer, _ view: PeerView) -> Bool {
        view.isAlive(peer.id) && peer.fingerprint == header.termState.fingerprint && view.isConnected(peer.id)
    }

    // MARK: Messages

    /// A message of this coordinator.
    func message(_ body: JobMessage.Body) -> JobMessage {
        JobMessage(job: header.id, run: header.state.run, term: header.term, body: body)
    }

    /// Sends `body` to `peer`.
    func send(_ body: JobMessage.Body, to peer: NodeID) -> JobAction { .send(message(body), to: peer) }

    // MARK: The header

    /// Changes the header, then stores, replicates and announces it.
    mutating func change(_ edit: (inout JobHeader) -> Void) -> [JobAction] {
        let before = header
        edit(&header)
        guard header != before else { return [] }
        invariant(
            header.term == before.term, "job \(header.id) changes its term from \(before.term) in place")
        invariant(
            header.state >= before.state, "job \(header.id) falls from \(before.state) to \(header.state)")
        header.termState.revision &+= 1
        recordReplicas.headerChanged()
        // No message may use a term until it is on the local disk.
        if !recordReplicas.isStoredHere { return [.persist(header, contentFrom: nil)] }
        return [.persist(header, contentFrom: nil), .changed(header)]
            + recordReplicas.ids.map { send(.order(.keep(header)), to: $0) }
    }

    /// Sets the job's phase.
    mutating func enter(_ phase: JobPhase) -> [JobAction] {
        header.termState.phase == phase ? [] : change { $0.termState.phase = phase }
    }

    /// Ends the run and unpins its blobs. A better outcome from a lower term is kept, with this term as its
    /// author.
    mutating func end(_ outcome: RunOutcome, note: JobReason, replicas: [NodeID] = []) -> [JobAction] {
        let proposed = RunState(run: header.state.run, outcome: outcome, author: header.term)
        invariant(outcome != .running, "job \(header.id) ends as running")
        var note = note
        if let offlineRun, outcome.outputs == nil, !note.isEmpty {
            note = JobReason(
                note.cut(toBytes: JobHeader.noteLimit - 150).text
                    + ". The files of \(offlineRun) are offline, and return with any node that stores them",
                code: note.code, tally: note.tally, nodes: note.nodes)
        }
        let actions = change {
            if proposed > $0.state {
                $0.state = proposed
                $0.note = note.forHeader
                $0.outputReplicas = replicas
                $0.replicaRemovals = 0
            } else {
                $0.state = RunState(run: proposed.run, outcome: $0.state.outcome, author: $0.term)
            }
            $0.termState.phase = .ended
        }
        return actions + unpin()
    }

    /// Allows the blobs of the current plan to be evicted.
    func unpin() -> [JobAction] { header.termState.plan.map { [.pin(header.id, plan: $0, false)] } ?? [] }

    /// Adopts the run state of a received header if it is higher than ours, and returns nil if nothing is
    /// new. The caller has checked that our term is still the highest.
    mutating func adopt(_ other: JobHeader) -> [JobAction]? {
        var merged = header.merged(with: other)
        merged.termState = header.termState
        guard merged != header else { return nil }
        header = merged
        if !header.isLive { header.termState.phase = .ended }
        header.termState.revision &+= 1
        let stored = JobAction.persist(header, contentFrom: nil)
        return recordReplicas.isStoredHere ? [stored, .changed(header)] : [stored]
    }

    // MARK: Our own disk

    /// The term is on disk and may be used. After a takeover, all peers are told.
    mutating func stored(isInherited: Bool, _ view: PeerView, now: Instant) -> [JobAction] {
        var actions: [JobAction] = [.changed(header)]
        if isInherited { actions += view.others.map { send(.peer(.header(header)), to: $0.id) } }
        let steps = recordReplicas.storedHere(view, needing: header.termState.fingerprint, now: now)
        return actions + translate(steps)
    }

    /// Schedules a retry after the header could not be written, as on a full disk.
    mutating func persistFailed(now: Instant) {
        storeAgain = now + Self.beatEvery
        lacksContent = lacksContent || hasFetched
    }

    /// Retries a failed write of the header when it is due.
    mutating func storeAgainIfDue(now: Instant) -> [JobAction] {
        guard let due = storeAgain, due <= now else { return [] }
        storeAgain = nil
        return [.persist(header, contentFrom: nil)]
    }

    // MARK: Record replicas

    /// Returns why a replica node's report is impossible, or nil if it is valid (S11).
    func flaw(_ term: Term, _ revision: UInt32, _ logged: TaskSet) -> String? {
        if term == header.term, revision > header.termState.revision {
            return
                "says that it keeps revision \(revision) of \(term), which is at \(header.termState.revision)"
        }
        if !term.isPlausible { return "says that it keeps a term that cannot be" }
        return logged.upper > JobPlan.maxTasks ? "a log of task \(logged.upper - 1), beyond any plan" : nil
    }

    /// A record replica or candidate has the whole record on disk; if this node lacked it, it is fetched from
    /// there.
    mutating func kept(
        by peer: NodeID, isNewest: Bool, plan: Digest?, done: TaskSet?, _ view: PeerView, now: Instant
    ) -> [JobAction] {
        let steps = recordReplicas.confirmed(
            by: peer, isNewest: isNewest, plan: plan, done: done, view, needing: header.termState.fingerprint,
            now: now)
        let actions = translate(steps)
        guard lacksContent, recordReplicas.ids.contains(peer) else { return actions }
        return actions + [fetchContent(from: peer)]
    }

    /// A candidate or record replica refuses the record. Perhaps neither it nor this node has the request:
    /// the last copy may be on a node that cannot be a record replica, so one of those is asked at each
    /// refusal.
    mutating func notKept(by peer: NodeID, _ view: PeerView, now: Instant) -> [JobAction] {
        let engine = header.termState.fingerprint
        let actions = translate(recordReplicas.refused(by: peer, view, needing: engine, now: now))
        guard lacksContent else { return actions }
        let ineligibleNodes = view.ranked(for: header.id).filter { !$0.canStoreRecord(for: engine) }
        guard !ineligibleNodes.isEmpty else { return actions }
        let source = ineligibleNodes[outsideFetches % ineligibleNodes.count].id
        outsideFetches += 1
        return actions + [fetchContent(from: source)]
    }

    private mutating func fetchContent(from peer: NodeID) -> JobAction {
        lacksContent = false
        hasFetched = true
        return .persist(header, contentFrom: peer)
    }

    /// Finds record replicas, and sends each a heartbeat and any missing part of the record every second.
    mutating func advance(_ view: PeerView, done: DoneLog?, now: Instant) -> [JobAction] {
        recordReplicas.slack = view.recordSlack(of: header)
        let actions = translate(recordReplicas.advance(view, needing: header.termState.fingerprint, now: now))
        guard nextHeartbeat <= now else { return actions }
        let isSettled =
            recordReplicas.confirmed.count == RecordReplicas.wanted && header.termState.phase == .running
            && recordReplicas.confirmed.allSatisfy(\.isNewest)
        nextHeartbeat = now + Self.beatEvery + (isSettled ? recordReplicas.slack : .zero)
        let behind = recordReplicas.ids.filter { recordReplicas.remind($0, now: now) }
        return actions
            + recordReplicas.confirmed.flatMap { replica -> [JobAction] in
                var actions = [send(.order(.beat(revision: header.termState.revision)), to: replica.id)]
                if behind.contains(replica.id) { actions.append(send(.order(.keep(header)), to: replica.id)) }
                return actions + (done.map { missingResults(of: replica.id, in: $0) } ?? [])
            }
    }

    /// Sends a record replica the results that it has not confirmed.
    func missingResults(of node: NodeID, in done: DoneLog) -> [JobAction] {
        guard let replica = recordReplicas.confirmed.first(where: { $0.id == node }),
            replica.plan == done.plan
        else { return [] }
        let results = done.results(of: done.done.subtracting(replica.done), limit: JobMessage.resultLimit)
        return results.isEmpty ? [] : [send(.peer(.results(plan: done.plan, results)), to: node)]
    }

    /// Translates the actions of `RecordReplicas` into job actions.
    private mutating func translate(_ steps: [RecordReplicas.Action]) -> [JobAction] {
        steps.flatMap { step -> [JobAction] in
            switch step {
            case .ask(let peer): [send(.order(.keep(header)), to: peer)]
            case .changed(let ids): change { $0.termState.recordReplicas = ids }
            case .acknowledged(let copies):
                [.acknowledged(header.id, request: header.request, copies: copies)]
            }
        }
    }
}

extension PeerView {
    /// Returns how much later a coordinator may send heartbeats to the replicas of a record. Only child jobs
    /// have slack, because each node of a large cluster coordinates one.
    func recordSlack(of job: JobHeader) -> Span { job.origin == nil ? .zero : heartbeatSlack }
}
