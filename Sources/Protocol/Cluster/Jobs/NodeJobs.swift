/// All job state of one node: the job table, the jobs that it coordinates, replicates or monitors, its tasks
/// and its work stealing. It routes each event to the right state machine, and delivers messages to itself
/// directly (Jobs.md, Stealing.md).
///
/// Call one method per event, then `advance` with the same time, and perform the actions of both in order.
/// Time must never go back, and queued inputs come before timers. Also call `advance` at `nextDeadline`.
public struct NodeJobs: Sendable {
    /// A user's request is resent to the coordinator at this interval, until `requestFor` has passed.
    static let requestEvery = Span.seconds(1)
    /// A user's request is repeated for long enough to outlast a takeover.
    static let requestFor = Span.seconds(30)
    /// Limits the unanswered requests of users, so that they cannot fill the memory.
    static let requestLimit = 1000
    static let answerLimit = 256
    /// The maximum number of passes over the timers in one `advance`.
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

    /// The id of this process (`StartID`).
    public let start: UInt64
    let hasObjectStore: Bool
    /// The injected protocol bug, for tests only.
    let fault: DeliberateFault?
    /// The latest snapshot of the membership.
    public internal(set) var view: PeerView
    /// All headers.
    @Indirect public internal(set) var jobTable = JobTable()
    /// Jobs that this node coordinates.
    public internal(set) var coordinators: [JobID: Coordinator] = [:]
    /// Runs this node's tasks.
    @Indirect public internal(set) var worker: Worker
    /// Monitors the coordinator of each running job that is not coordinated here.
    var takeoverMonitors: [JobID: TakeOver] = [:]
    /// The keys of `takeoverMonitors` that may have a deadline. A node has no part in most sheets of a large
    /// mosaic, and does not visit them at every step.
    var timedMonitors: Set<JobID> = []
    /// How long silent coordinators are waited for.
    var backoff = TakeoverBackoff()
    /// Whether membership has changed, so that the next `advance` reviews every job.
    private var isViewNew = false
    /// Jobs whose header changed since the last `advance`.
    var changedJobIDs: Set<JobID> = []
    /// Whether a header or the membership has changed since the needs of jobs were last reviewed.
    var hasNewsForNeeds = false
    var records: [JobID: JobRecord] = [:]
    @Indirect var reconciler: ReplicaReconciler
    /// Keeps this node from confirming replicas soon after its start or a fault of its disk.
    var diskProbation: DiskProbation
    /// The jobs whose latest run has ended worse than an earlier one, whose outputs this node still stores.
    var jobsToRepublish: Set<JobID> = []
    var contentReplicator = ContentReplicator()
    var headerRelay = HeaderRelay()
    /// The partitions that this node is assembling.
    var assemblies: [ChildOrigin: PartitionOrder] = [:]
    /// The state of the drain, while this node is being decommissioned.
    public internal(set) var drain: Drain?
    var thief = Thief()
    /// The last measured speed of transfers to this node, and its time.
    var measured: (link: LinkMeasure, at: Instant)?
    var requests: [UInt64: Request] = [:]
    var answers: [Answer] = []

    public init(
        view: PeerView, slots: Int, memory: Int = .max, hasObjectStore: Bool = false,
        diskProbation: Span = Configuration().diskProbation, fault: DeliberateFault? = nil
    ) {
        self.view = view
        start = view.localPeer.start
        reconciler = ReplicaReconciler(start: start)
        self.diskProbation = DiskProbation(afterFault: diskProbation)
        self.hasObjectStore = hasObjectStore
        self.fault = fault
        worker = Worker(of: view.me, slots: slots, memory: memory)
        jobTable.fault = fault
        thief.fault = fault
    }

    /// This node.
    public var me: NodeID { view.me }

    /// Blobs that this node holds of a job's present plan.
    public func held(of job: JobID) -> TaskSet { records[job]?.holdings?.held ?? TaskSet() }

    /// The results that this node knows of a job, as its coordinator or record replica.
    public func done(of job: JobID) -> DoneLog? { coordinators[job]?.done ?? records[job]?.done }

    /// Running jobs whose record this node keeps for their coordinators.
    public var replicatedRecordCount: Int {
        takeoverMonitors.keys.count { jobTable[$0]?.termState.recordReplicas.contains(me) == true }
    }

    /// The headers of the cluster's running jobs, by id. The many ended jobs are not visited.
    public var runningJobs: [JobHeader] {
        Set(liveJobs).sorted().compactMap { jobTable[$0] }.filter(\.isLive)
    }

    /// The time at which `advance` must next be called.
    public var nextDeadline: Instant? {
        var copy = self
        return copy.findDeadline()
    }

    /// Computes `nextDeadline`. It changes nothing, but only a mutating method reads the state without
    /// copying it.
    private mutating func findDeadline() -> Instant? {
        var earliest: Instant?
        func note(_ time: Instant?) { if let time { earliest = min(earliest ?? time, time) } }
        note(worker.nextDeadline)
        note(jobTable.nextDeadline)
        note(thief.nextDeadline)
        note(reconciler.nextDeadline)
        note(contentReplicator.nextDeadline)
        note(drain?.nextCheck)
        note(headerRelay.nextDeadline)
        for (_, time) in coordinators.readInPlace({ $0.nextDeadline }) { note(time) }
        for id in jobsWithTimers { note(records[id]?.nextDeadline) }
        for request in requests.values { note(request.next) }
        for id in timedMonitors { note(watchDeadline(id)) }
        return earliest
    }

    /// The running jobs. The many ended jobs are left out to keep each step cheap.
    var liveJobs: [JobID] { Array(takeoverMonitors.keys) + coordinators.keys }

    /// The running jobs that may have something to report.
    private var jobsWithTimers: [JobID] {
        timedMonitors.filter { takeoverMonitors[$0] != nil } + coordinators.keys
    }

    private func watchDeadline(_ id: JobID) -> Instant? {
        guard let watch = takeoverMonitors[id], let header = jobTable[id] else { return nil }
        let isRecordReplica = header.term.node == me || header.termState.recordReplicas.contains(me)
        return watch.nextDeadline(isRecordReplica: isRecordReplica, after: silence(for: header))
    }

    // MARK: Time and membership

    /// Fires what is due, and lets an idle node ask for work. Call it after every other event too.
    public mutating func advance(now: Instant, using generator: inout some RandomNumberGenerator)
        -> [JobAction]
    {
        advanceWithDeadline(now: now, using: &generator).actions
    }

    /// Does the work of `advance`, and also returns `nextDeadline`, which is costly to compute again.
    mutating func advanceWithDeadline(now: Instant, using generator: inout some RandomNumberGenerator) -> (
        actions: [JobAction], deadline: Instant?
    ) {
        var actions: [JobAction] = []
        var deadline: Instant?
        // A timer may set another that is due at once, because messages to this node itself take no time.
        for _ in 0..<Self.roundLimit {
            actions += advanceOnce(now, using: &generator)
            deadline = findDeadline()
            guard isDue(deadline, now) else { break }
        }
        return (actions, deadline)
    }

    private mutating func advanceOnce(
        _ now: Instant, using generator: inout some RandomNumberGenerator
    ) -> [JobAction] {
        var actions = applyTableActions(jobTable.advance(now: now, view: view), now)
        backoff.decay(now)
        diskProbation.note(view.localPeer, now: now)
        let isViewNew = isViewNew
        let changedJobs = changedJobIDs
        self.isViewNew = false
        self.changedJobIDs = []
        for (id, deadline) in coordinators.readInPlace({ $0.nextDeadline })
        where isViewNew || isDue(deadline, now) {
            actions += coordinate(id, now) { $0.advance($1, now: now) }
        }
        if isViewNew { timedMonitors.formUnion(takeoverMonitors.keys) }
        let watched = timedMonitors.filter {
            isViewNew || changedJobs.contains($0) || isDue(watchDeadline($0), now)
        }
        for id in watched.sorted() { actions += watch(id, now) }
        actions += reviewChildren(changed: changedJobs, now) + reviewNeeds(now)
        if isDue(headerRelay.nextDeadline, now) { actions += relayHeaders(now) }
        actions += admitWaitingJobs(now)
        actions += repeatRequests(now)
        actions += applyWorkerActions(worker.advance(now: now), now)
        for id in jobsWithTimers.sorted() where isDue(records[id]?.nextDeadline, now) {
            actions += report(id, now)
        }
        timedMonitors = timedMonitors.filter {
            changedJobIDs.contains($0) || watchDeadline($0) != nil
                || takeoverMonitors[$0] != nil && records[$0]?.nextDeadline != nil
        }
        return actions + advanceDrain(now) + replicateFiles(now) + steal(now, using: &generator)
    }

    /// Records a change of membership, engines, slots or disk space. `advance` applies it to the jobs.
    public mutating func viewChanged(_ new: PeerView, now: Instant) -> [JobAction] {
        invariant(new.me == me, "the view of \(me) became the view of \(new.me)")
        view = new.keepingMessageTimes(of: view)
        (isViewNew, hasNewsForNeeds) = (true, true)
        let local = new.localPeer
        diskProbation.note(local, now: now)
        var actions = applyWorkerActions(
            worker.resized(slots: local.slots, memory: local.memory, hasRoom: local.hasRoom, now: now), now)
        if local.state(of: .cache) == .hung {
            actions += applyWorkerActions(worker.abandonTasks(now: now), now)
        }
        if reconciler.viewChanged(view, now: now) {
            for id in reconciler.jobs.sorted() {
                // A replica that is not listed is needed again when the listed ones have gone.
                guard let header = jobTable[id], !header.outputReplicas.contains(me) else {
                    reconcile(id, now)
                    continue
                }
                actions += reviewLocalReplica(header, now)
            }
        }
        contentReplicator.viewChanged(now: now)
        return actions + reviewJobsToRepublish(now)
    }

    /// Keeps up what has to follow real time, after the clock of the jobs has stood still for `length`: other
    /// nodes expect heartbeats, their confirmations and grants have aged, and so have the ended jobs.
    mutating func clockStopped(for length: Span) {
        for id in coordinators.keys.sorted() { coordinators[id]?.hastenHeartbeat(by: length) }
        worker.hastenHeartbeats(by: length)
        reconciler.voidConfirmations()
        thief.voidRequests()
        jobTable.clockLag = jobTable.clockLag + length
    }

    /// The link to `peer` ended and a redial was refused: its process is gone.
    public mutating func linkRefused(by peer: NodeID, now: Instant) -> [JobAction] {
        var actions: [JobAction] = []
        for id in takeoverMonitors.keys.sorted() {
            guard let header = jobTable[id], header.term.node == peer,
                header.termState.recordReplicas.contains(me)
            else {
                continue
            }
            let steps = takeoverMonitors[id]?.linkRefused(header, view, now: now) ?? []
            actions += steps.flatMap { follow($0, header, now) }
        }
        return actions
    }

    // MARK: Users

    /// A client hands in a job, and is answered with `.acknowledged` or `.refused`. The id is the client's,
    /// so that a retry is the same job.
    ///
    /// Nodes do not consult each other, so two may accept one id at once, and the higher term wins. When its
    /// header arrives, the other node tells its client that the job is stored, or that the id belongs to
    /// another request. A client that was answered earlier finds the other request's job.
    public mutating func submit(
        _ id: JobID, title: String, request: Digest, owner: String = "", inputs: [JobID] = [], now: Instant
    ) -> [JobAction] {
        if jobTable[id] != nil || coordinators[id] != nil { return answer(request, under: id) }
        if jobTable.isFull {
            return [.refused(id, request: request, .other("too many jobs; wait for some to end"))]
        }
        if drain?.isOver == true {
            return [.refused(id, request: request, .other("this node is leaving; use another node"))]
        }
        let term = Term(counter: 1, node: me, start: start)
        var header = JobHeader(id: id, title: title, request: request, term: term)
        header.owner = owner
        header.inputs = inputs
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

    /// Answers a submission with a known id, unless the local coordinator is still storing the job.
    func answer(_ request: Digest, under id: JobID) -> [JobAction] {
        guard let known = coordinators[id]?.header ?? jobTable[id] else { return [] }
        if known.isDeleted { return [.refused(id, request: request, .deleted(id))] }
        guard known.request == request else { return [.refused(id, request: request, .idTaken(id))] }
        let copies = coordinators[id]?.diskCount ?? 1 + known.termState.recordReplicas.count
        return copies > 0 ? [.acknowledged(id, request: request, copies: copies)] : []
    }

    /// Handles a user's request about a run of a job. `.answered` follows with the same number within 30 s.
    public mutating func request(
        _ kind: UserRequest, _ job: JobID, run: RunID, number: UInt64, now: Instant
    ) -> [JobAction] {
        guard let header = jobTable[job], !header.isDeleted else {
            let reason =
                jobTable[job] == nil ? "this node does not know job \(job)" : "job \(job) was deleted"
            return [.answered(job, number: number, .refused(reason: reason))]
        }
        if kind == .cancel || header.origin?.kind == .partition,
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

    /// Restores a job from its header and other data on this node's disk. Call it before any other method.
    ///
    /// - Parameter hasOutputs: whether the outputs that the header names are on the disk.
    public mutating func restore(
        _ header: JobHeader, plan: JobPlan?, done: [TaskResult], blobs: [TaskResult], hasOutputs: Bool,
        finishedFor: Span, now: Instant
    ) -> [JobAction] {
        if let known = jobTable[header.id], known.isDeleted { return [.erase(known)] }
        if fault.isInjected.oldJobsForgotten, finishedFor >= .seconds(90 * 86_400) { return [] }
        var record = JobRecord()
        if hasOutputs, let outputs = header.state.outcome.outputs { record.addOutputs(outputs) }
        let isListedWithoutOutputs =
            !hasOutputs && header.state.outcome.outputs != nil && header.outputReplicas.contains(me)
        let header = isListedWithoutOutputs ? header.removingReplicaNode(me) : header
        record.stored = JobRecord.Stored(term: header.term, revision: header.termState.revision)
        if let plan, plan.digest == header.termState.plan {
            record.adopt(plan)
            var log = DoneLog(plan: plan.digest, count: plan.count)
            _ = log.unite(done)
            record.done = log
            if !blobs.isEmpty { record.holdings = StoredBlobs(plan: plan.digest) }
            for blob in blobs { record.holdings?.add(blob) }
        }
        records[header.id] = record
        return applyTableActions(jobTable.update(header, finishedFor: finishedFor, now: now), now)
    }

    /// Restores the number of times that each task of a plan crashed this node. Call it after `restore`. The
    /// coordinator counts crashes too, but loses the counts if it runs on the node that crashes.
    public mutating func restoreCrashes(_ id: JobID, plan: Digest, _ deaths: [TaskID: Int]) {
        let crashingTasks = deaths.filter { $0.value >= Failures.crashesBeforeIsolation }.keys
        worker.isolate(TaskSet(crashingTasks), of: plan)
    }

    // MARK: Helpers

    private func isDue(_ deadline: Instant?, _ now: Instant) -> Bool { deadline.map { $0 <= now } ?? false }

    /// Delivers the messages addressed to this node, and returns the other actions for the runtime.
    mutating func deliverLocally(_ actions: [JobAction], _ now: Instant) -> [JobAction] {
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

    /// Translates the worker's actions into job actions.
    mutating func applyWorkerActions(_ steps: [Worker.Action], _ now: Instant) -> [JobAction] {
        var actions: [JobAction] = []
        for step in steps {
            switch step {
            case .start(let id, let task, let plan, let isolated):
                // The counts die with the coordinator, so it runs a task itself only while no crash is known.
                let isSuspect =
                    coordinators[id].map {
                        $0.header.termState.deaths.isolatesTasks
                            || $0.failures.needsIsolation(task, assumed: 1)
                    } ?? false
                actions.append(.start(id, task, plan: plan, isolated: isolated || isSuspect))
            case .stop(let id, let task): actions.append(.stop(id, task))
            case .failed(let id, let task, let plan, let reason):
                guard let header = jobTable[id] else { continue }
                let body = JobMessage.Body.report(.failed(plan: plan, task, .error(reason: reason)))
                actions.append(.send(message(header, body), to: header.term.node))
            case .fetchPlan(let id, let digest):
                actions.append(
                    .fetchPlan(id, digest, from: jobTable[id].map(planSources) ?? []))
            case .beat(let id):
                let sequence = records[id]?.holdings?.sequence ?? 0
                guard let header = jobTable[id], let share = worker.claimedWork[id] else { continue }
                guard
                    let beat = worker.heartbeat(
                        of: id, start: start, holdSequence: sequence, slack: view.heartbeatSlack, now: now)
                else { continue }
                actions.append(
                    .send(
                        message(header, .report(.heartbeat(plan: share.digest, beat))), to: header.term.node))
            }
        }
        return deliverLocally(actions, now)
    }

    /// Returns the nodes that have a job's plan. In a large cluster, each of them is asked first by a part of
    /// the nodes.
    func planSources(of header: JobHeader) -> [NodeID] {
        let sources = [header.term.node] + header.termState.recordReplicas
        let first = view.isLarge ? Int(me.short % UInt64(sources.count)) : 0
        return Array(sources[first...] + sources[..<first])
    }

    /// Returns a message with the run and term that this node knows for the job.
    func message(_ header: JobHeader, _ body: JobMessage.Body) -> JobMessage {
        JobMessage(job: header.id, run: header.state.run, term: header.term, body: body)
    }

    private mutating func report(_ id: JobID, _ now: Instant) -> [JobAction] {
        guard let header = jobTable[id] else { return [] }
        let reports = records[id]?.report(header, start: start, now: now) ?? []
        return deliverLocally(reports.map { .send(message(header, .report($0)), to: header.term.node) }, now)
    }

    private mutating func repeatRequests(_ now: Instant) -> [JobAction] {
        var actions: [JobAction] = []
        for number in requests.keys.sorted() {
            guard let request = requests[number], request.next <= now else { continue }
            guard now - request.since < Self.requestFor, let header = jobTable[request.job] else {
                requests[number] = nil
                let reason = "the coordinator of job \(request.job) did not answer within 30 s; try again"
                actions.append(.answered(request.job, number: number, .refused(reason: reason)))
                continue
            }
            requests[number]?.next = now + Self.requestEvery
            let coordinator = header.term.node
            // An ended job whose coordinator is gone or cannot store a term is answered here, where its next
            // run begins.
            let isUsable =
                view.isAliveOrSuspect(coordinator) && view[coordinator]?.state(of: .journal).keepsData == true
                && view.isConnected(coordinator)
            let isOrphan = !isUsable && !header.isLive
            let target = isOrphan || coordinators[request.job] != nil ? me : coordinator
            let body = JobMessage.Body.peer(.request(request.kind, number: number))
            let message = JobMessage(job: request.job, run: request.run, term: header.term, body: body)
            actions += deliverLocally([.send(message, to: target)], now)
        }
        return actions
    }

    /// Schedules a new report of a job's stored blobs to its coordinator.
    mutating func reportBlobs(of id: JobID, _ now: Instant) {
        records[id]?.changed(now: now)
        timedMonitors.insert(id)
    }
}
