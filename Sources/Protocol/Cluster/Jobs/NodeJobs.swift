// All that one node does for jobs: the book of headers, the jobs that it coordinates, keeps or watches, its
// own work and its thefts. Each event goes to the machine that it concerns; messages to ourselves never leave
// (Jobs.md, Stealing.md).
//
// Contract: call one method an event with the instant at which the shell saw it, then `advance` with the same
// instant (it fires timers and lets an idle node ask for work), and perform the actions of both in order.
// Time never goes back. Drain inputs before timers. `nextDeadline` tells when `advance` is to be called
// without an event.

/// The jobs part of a node.
public struct NodeJobs: Sendable {
    static let requestEvery = Span.seconds(1)
    static let requestFor = Span.seconds(30)
    static let requestLimit = 1000
    static let answerLimit = 256
    static let roundLimit = 4

    /// A user's request made here, until it is answered.
    struct Request: Sendable {
        let job: JobID
        let run: RunID
        let kind: UserRequest
        let since: Instant
        var next: Instant
    }

    /// An answer given, so that a repeated request gets the same.
    struct Answer: Sendable {
        let job: JobID
        let node: NodeID
        let number: UInt64
        let answer: UserAnswer
    }

    /// This start of the node.
    public let start: UInt64
    let hasObjectStore: Bool
    /// The protocol fault that is switched on: for tests only.
    let fault: DeliberateFault?
    /// Membership as it was told last.
    public internal(set) var view: PeerView
    /// All headers.
    public internal(set) var book = JobTable()
    /// Jobs that this node coordinates.
    public internal(set) var coordinators: [JobID: Coordinator] = [:]
    /// Its own work.
    public internal(set) var worker: Worker
    var watches: [JobID: TakeOver] = [:]
    /// How long silent coordinators are waited for.
    var backoff = TakeoverBackoff()
    /// The view changed: every job is looked at with the next `advance`.
    private var isViewNew = false
    /// Jobs whose header changed since the last `advance`.
    var stirred: Set<JobID> = []
    var records: [JobID: JobRecord] = [:]
    var outputCopies = OutputCopies()
    var contentCopies = ContentCopies()
    /// The partitions that this node is assembling.
    var assemblies: [SheetOrigin: PartitionOrder] = [:]
    /// This node leaves for good.
    public internal(set) var drain: Drain?
    var thief = Thief()
    /// What transfers to this node got last, and when.
    var measured: (link: LinkMeasure, at: Instant)?
    var requests: [UInt64: Request] = [:]
    var answers: [Answer] = []

    /// A node that knows no job yet.
    public init(
        view: PeerView, slots: Int, memory: Int = .max, hasObjectStore: Bool = false,
        fault: DeliberateFault? = nil
    ) {
        self.view = view
        start = view.own.start
        self.hasObjectStore = hasObjectStore
        self.fault = fault
        book.fault = fault
        thief.fault = fault
        worker = Worker(of: view.me, slots: slots, memory: memory)
    }

    /// This node.
    public var me: NodeID { view.me }

    /// Blobs that this node holds of a job's present plan.
    public func held(of job: JobID) -> TaskSet { records[job]?.holdings?.held ?? TaskSet() }

    /// The results that this node knows of a job, as its coordinator or keeper.
    public func done(of job: JobID) -> DoneLog? { coordinators[job]?.done ?? records[job]?.done }

    /// Running jobs whose record this node keeps for their coordinators.
    public var keptCount: Int { watches.keys.count { book[$0]?.reign.keepers.contains(me) == true } }

    /// When `advance` has something to do.
    public var nextDeadline: Instant? {
        var times: [Instant?] = [
            worker.nextDeadline, book.nextDeadline, thief.nextDeadline, outputCopies.nextDeadline,
            contentCopies.nextDeadline, drain?.nextLook,
        ]
        times += coordinators.values.map(\.nextDeadline)
        times += liveJobs.map { records[$0]?.nextDeadline }
        times += requests.values.map(\.next)
        times += watches.map { deadline(of: $0.value, $0.key) }
        return times.compactMap { $0 }.min()
    }

    /// The jobs that may have something to report. Ended ones, which are many, cost a step nothing.
    private var liveJobs: [JobID] { Array(watches.keys) + coordinators.keys }

    private func deadline(of watch: TakeOver, _ id: JobID) -> Instant? {
        guard let header = book[id] else { return nil }
        let isConcerned = header.term.node == me || header.reign.keepers.contains(me)
        return watch.nextDeadline(isKeeper: isConcerned, after: backoff.silence)
    }

    // MARK: Time and membership

    /// Fires what is due, and lets an idle node ask for work. Call it after every other event too.
    public mutating func advance(now: Instant, using generator: inout some RandomNumberGenerator)
        -> [JobAction]
    {
        var actions: [JobAction] = []
        // One timer may set another for this very moment: our own messages to ourselves take no time.
        for _ in 0..<Self.roundLimit {
            actions += advanceOnce(now, using: &generator)
            guard isDue(nextDeadline, now) else { break }
        }
        return actions
    }

    private mutating func advanceOnce(
        _ now: Instant, using generator: inout some RandomNumberGenerator
    ) -> [JobAction] {
        var actions = map(book.advance(now: now, view: view), now)
        backoff.decay(now)
        let (isViewNew, stirred) = (isViewNew, stirred)
        (self.isViewNew, self.stirred) = (false, [])
        for id in coordinators.filter({ isViewNew || isDue($0.value.nextDeadline, now) }).keys.sorted() {
            actions += coordinate(id, now) { $0.advance($1, now: now) }
        }
        let watched = watches.filter { id, watch in
            isViewNew || stirred.contains(id) || isDue(deadline(of: watch, id), now)
        }
        for id in watched.keys.sorted() { actions += watch(id, now) }
        actions += reviewChildren(changed: stirred, now)
        actions += giveTurns(now)
        actions += repeatRequests(now)
        actions += work(worker.advance(now: now), now)
        for id in liveJobs.sorted() where isDue(records[id]?.nextDeadline, now) {
            actions += report(id, now)
        }
        return actions + advanceDrain(now) + copyFiles(now) + steal(now, using: &generator)
    }

    /// Membership, a fingerprint, slots or room changed. `advance` tells what follows for the jobs.
    public mutating func viewChanged(_ new: PeerView, now: Instant) -> [JobAction] {
        precondition(new.me == me, "the view of \(me) became the view of \(new.me)")
        view = new.hearing(view)
        isViewNew = true
        let own = new.own
        let actions = work(
            worker.resized(slots: own.slots, memory: own.memory, hasRoom: own.hasRoom, now: now), now)
        if !fault.is.outputsNeverCopiedAgain { outputCopies.viewChanged(book, view, now: now) }
        contentCopies.viewChanged(now: now)
        return actions
    }

    /// We stalled: every deadline of ours moves by `length`; nobody was silent meanwhile.
    public mutating func stalled(_ length: Span) {
        for id in coordinators.keys.sorted() { coordinators[id]?.stalled(length) }
        for id in watches.keys.sorted() { watches[id]?.stalled(length) }
        worker.stalled(length)
        thief.stalled(length)
        outputCopies.stalled(length)
        if let since = drain?.since { drain?.since = since + length }
    }

    /// The link to `peer` ended and a redial was refused: its process is gone.
    public mutating func linkRefused(by peer: NodeID, now: Instant) -> [JobAction] {
        var actions: [JobAction] = []
        for id in watches.keys.sorted() {
            guard let header = book[id], header.term.node == peer, header.reign.keepers.contains(me) else {
                continue
            }
            let steps = watches[id]?.linkRefused(header, view, now: now) ?? []
            actions += steps.flatMap { follow($0, header, now) }
        }
        return actions
    }

    // MARK: Users

    /// A client hands in a job, and is answered with `.acknowledged` or `.refused`. The id is the client's,
    /// so that a retry is the same job.
    ///
    /// No node asks the others first, so two may take one id at the same time. The higher term goes on. At
    /// the other node the client is answered as soon as the header with that term comes: its job is safe, or
    /// its id stands for another request. A client that was answered before finds the other request's job.
    public mutating func submit(
        _ id: JobID, title: String, request: Digest, owner: String = "", now: Instant
    ) -> [JobAction] {
        if book[id] != nil || coordinators[id] != nil { return answer(request, under: id) }
        if book.isFull {
            return [.refused(id, request: request, .other("too many jobs; wait for some to end"))]
        }
        if drain?.isOver == true {
            return [.refused(id, request: request, .other("this node is leaving; ask another one"))]
        }
        let term = Term(counter: 1, node: me, start: start)
        var header = JobHeader(id: id, title: title, request: request, term: term)
        header.owner = owner
        return accept(header, now)
    }

    /// Begins to coordinate a new job.
    mutating func accept(_ header: JobHeader, _ now: Instant) -> [JobAction] {
        if let flaw = header.flaw { return [.refused(header.id, request: header.request, .other(flaw))] }
        var new = Coordinator(accepting: header, hasObjectStore: hasObjectStore, now: now)
        new.fault = fault
        let actions = new.begin(contentFrom: nil)
        coordinators[header.id] = new
        return actions + useEarly(header.id, now)
    }

    /// What a client is told whose job's id is known; nothing yet while its coordinator here waits for disks.
    func answer(_ request: Digest, under id: JobID) -> [JobAction] {
        guard let known = coordinators[id]?.header ?? book[id] else { return [] }
        if known.isDeleted { return [.refused(id, request: request, .deleted(id))] }
        guard known.request == request else { return [.refused(id, request: request, .idTaken(id))] }
        let copies = coordinators[id]?.diskCount ?? 1 + known.reign.keepers.count
        return copies > 0 ? [.acknowledged(id, request: request, copies: copies)] : []
    }

    /// A user asks for something about a run of a job; `.answered` comes with the same number, after 30 s at
    /// the latest.
    public mutating func request(
        _ kind: UserRequest, _ job: JobID, run: RunID, number: UInt64, now: Instant
    ) -> [JobAction] {
        guard let header = book[job], !header.isDeleted else {
            let reason = book[job] == nil ? "this node does not know job \(job)" : "job \(job) was deleted"
            return [.answered(job, number: number, .refused(reason: reason))]
        }
        if kind == .cancel || header.sheet?.isPartition == true,
            let refusal = refusal(toTouch: header, verb: "\(kind)")
        {
            return [.answered(job, number: number, refusal)]
        }
        guard requests.count < Self.requestLimit else {
            return [.answered(job, number: number, .refused(reason: "too many requests"))]
        }
        requests[number] = Request(job: job, run: run, kind: kind, since: now, next: now)
        return repeatRequests(now)
    }

    // MARK: Restart

    /// A header as this node's disk had it, with what else was there. Call before anything else.
    ///
    /// - Parameter hasOutputs: whether the outputs that the header names are on the disk.
    public mutating func restore(
        _ header: JobHeader, plan: JobPlan?, done: [TaskResult], blobs: [TaskResult], hasOutputs: Bool,
        finishedFor: Span, now: Instant
    ) -> [JobAction] {
        if let known = book[header.id], known.isDeleted { return [.erase(known)] }
        if fault.is.oldJobsForgotten, finishedFor >= JobTable.formerLifetime { return [] }
        var record = JobRecord()
        if hasOutputs { record.outputs = header.state.manifest.outputs }
        let isWrong = !hasOutputs && header.state.manifest.outputs != nil && header.outputHolders.contains(me)
        let header = isWrong ? header.unnaming(me) : header
        record.stored = JobRecord.Stored(term: header.term, revision: header.reign.revision)
        if let plan, plan.digest == header.reign.plan {
            record.adopt(plan)
            var log = DoneLog(plan: plan.digest, count: plan.count)
            _ = log.unite(done)
            record.done = log
            if !blobs.isEmpty { record.holdings = Holdings(plan: plan.digest) }
            for blob in blobs { record.holdings?.add(blob) }
        }
        records[header.id] = record
        return map(book.update(header, finishedFor: finishedFor, now: now), now)
    }

    /// How many processes of this node died while they ran which task of a plan. Call it after `restore`. The
    /// coordinator counts deaths too, but where a node is alone, or coordinates itself, it forgets them with
    /// its own death.
    public mutating func died(_ id: JobID, plan: Digest, _ deaths: [TaskID: Int]) {
        let deadly = deaths.filter { $0.value >= Failures.crashesBeforeIsolation }.keys
        worker.isolate(TaskSet(deadly), of: plan)
    }

    // MARK: Helpers

    private func isDue(_ deadline: Instant?, _ now: Instant) -> Bool { deadline.map { $0 <= now } ?? false }

    /// Lets the coordinator of `id` act, and follows what came of it.
    mutating func coordinate(
        _ id: JobID, _ now: Instant, _ event: (inout Coordinator, PeerView) -> [JobAction]
    ) -> [JobAction] {
        let waited = coordinators[id]?.waitsForTurn ?? false
        let actions = coordinators[id]?.handle(event, view) ?? []
        var result: [JobAction] = []
        for action in actions {
            switch action {
            case .changed(let header): result += map(book.update(header, now: now), now)
            case .pin(let id, let plan, let isPinned): result += pin(id, plan, isPinned)
            case .plan: result += remakeRequest(ofSheet: id) + [action]
            case .send, .exchange, .rumour, .persist, .persistResults, .fetchPlan, .start, .stop,
                .pull, .discard, .assemble, .assemblePartition, .copyOutputs, .keepContents, .prepareSheet,
                .drained,
                .acknowledged, .refused, .answered,
                .erase, .conflict, .drop:
                result += settle([action], now)
            }
        }
        if !waited, coordinators[id]?.waitsForTurn == true { result += giveTurns(now) }
        return result
    }

    /// Messages to ourselves are delivered; the rest is for the shell.
    mutating func settle(_ actions: [JobAction], _ now: Instant) -> [JobAction] {
        var result: [JobAction] = []
        for action in actions {
            if case .send(let message, to: me) = action {
                result += received(message, from: me, now: now)
            } else {
                result.append(action)
            }
        }
        return result
    }

    mutating func pin(_ id: JobID, _ plan: Digest, _ isPinned: Bool) -> [JobAction] {
        let before = records[id]?.pinned
        guard isPinned ? before != plan : before == plan else { return [] }
        records[id, default: JobRecord()].pinned = isPinned ? plan : nil
        let old = isPinned ? before.map { [JobAction.pin(id, plan: $0, false)] } ?? [] : []
        return old + [.pin(id, plan: plan, isPinned)]
    }

    /// What the worker wants.
    mutating func work(_ steps: [Worker.Action], _ now: Instant) -> [JobAction] {
        var actions: [JobAction] = []
        for step in steps {
            switch step {
            case .start(let id, let task, let plan, let isolated):
                let isDeadly = coordinators[id]?.header.reign.deaths.isolates(.running) == true
                actions.append(.start(id, task, plan: plan, isolated: isolated || isDeadly))
            case .stop(let id, let task): actions.append(.stop(id, task))
            case .failed(let id, let task, let plan, let reason):
                guard let header = book[id] else { continue }
                let body = JobMessage.Body.report(.failed(plan: plan, task, .error(reason: reason)))
                actions.append(.send(message(header, body), to: header.term.node))
            case .fetchPlan(let id, let digest):
                actions.append(
                    .fetchPlan(id, digest, from: book[id].map { [$0.term.node] + $0.reign.keepers } ?? []))
            case .beat(let id):
                let sequence = records[id]?.holdings?.sequence ?? 0
                guard let header = book[id], let share = worker.shares[id],
                    let beat = worker.heartbeat(of: id, start: start, holdSequence: sequence, now: now)
                else { continue }
                actions.append(
                    .send(
                        message(header, .report(.heartbeat(plan: share.digest, beat))), to: header.term.node))
            }
        }
        return settle(actions, now)
    }

    /// A message that says what this node knows of the job.
    func message(_ header: JobHeader, _ body: JobMessage.Body) -> JobMessage {
        JobMessage(job: header.id, run: header.state.run, term: header.term, body: body)
    }

    private mutating func report(_ id: JobID, _ now: Instant) -> [JobAction] {
        guard let header = book[id] else { return [] }
        let reports = records[id]?.report(header, start: start, now: now) ?? []
        return settle(reports.map { .send(message(header, .report($0)), to: header.term.node) }, now)
    }

    private mutating func repeatRequests(_ now: Instant) -> [JobAction] {
        var actions: [JobAction] = []
        for number in requests.keys.sorted() {
            guard let request = requests[number], request.next <= now else { continue }
            guard now - request.since < Self.requestFor, let header = book[request.job] else {
                requests[number] = nil
                let reason = "the coordinator of job \(request.job) did not answer within 30 s; try again"
                actions.append(.answered(request.job, number: number, .refused(reason: reason)))
                continue
            }
            requests[number]?.next = now + Self.requestEvery
            let coordinator = header.term.node
            // An ended job whose coordinator is gone is answered here, where its next run begins.
            let isOrphan = !view.mayAnswer(coordinator) && !header.isLive
            let target = isOrphan || coordinators[request.job] != nil ? me : coordinator
            let body = JobMessage.Body.talk(.request(request.kind, number: number))
            let message = JobMessage(job: request.job, run: request.run, term: header.term, body: body)
            actions += settle([.send(message, to: target)], now)
        }
        return actions
    }

    /// An idle node asks for work of a live job that its engine can do. A busy one asks for the owners whose
    /// turns it would miss.
    private mutating func steal(
        _ now: Instant, using generator: inout some RandomNumberGenerator
    ) -> [JobAction] {
        let owners = Set(liveJobs.compactMap { book[$0]?.owner })
        let missed = worker.isDry || owners.count < 2 ? [] : targets.filter { worker.lacksWork(of: $0.owner) }
        guard worker.isDry || !missed.isEmpty else {
            thief.isBusy()
            return []
        }
        if let deadline = thief.nextDeadline, deadline > now { return [] }
        let steps = thief.ranDry(worker.isDry ? targets : missed, now: now, using: &generator)
        return settle(steps.flatMap { ask($0, now) }, now)
    }

    mutating func ask(_ step: Thief.Action, _ now: Instant) -> [JobAction] {
        guard case .ask(let id, let node, let request, let asVictim) = step, let header = book[id] else {
            return []
        }
        var ask = question(about: id, now: now)
        ask.request = request
        return [.send(message(header, .talk(.ask(ask, asVictim: asVictim))), to: node)]
    }

    private var targets: [Thief.Target] {
        guard let print = view.own.fingerprint else { return [] }
        let working: [JobPhase] = [.running, .waitingForInput]
        let jobs = watches.keys.sorted() + coordinators.keys.sorted()
        return jobs.sorted().compactMap { id in
            guard let header = book[id], header.isLive, header.reign.fingerprint == print,
                working.contains(header.reign.phase), !header.waitsForSheets, !isBusyAtHome(with: header),
                !worker.isStalled(id)
            else { return nil }
            let coordinator = header.term.node
            let answers = view.mayAnswer(coordinator) ? coordinator : nil
            let isNeeded = answers == nil || thief.silent == coordinator
            let workers =
                isNeeded ? view.others.filter { $0.fingerprint == print && $0.id != coordinator } : []
            return Thief.Target(
                job: id, coordinator: answers, workers: workers.map(\.id), owner: header.owner)
        }
    }
}
