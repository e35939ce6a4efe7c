// This extension replicates the names of results, and applies the changes of users (Names.md).

/// The state of names and schedules on one node.
struct NameLayer: Sendable {
    static let reviewEvery = Span.seconds(5)

    var table = NameTable()
    var time = ClusterTime()
    var turns = UpdateTurns()
    var inputs: [String: NameInputs] = [:]
    /// What the checks of each node wait for, as it has last announced.
    var waits: [NodeID: [String: String]] = [:]
    /// The names whose record or request is not on disk yet.
    var unsaved: Set<String> = []
    var nextReview = Instant.never
    /// When this process got its first name from its disk or from a peer, unless a user was earlier.
    var firstHeard: Instant?

    /// Brings the next review forward, unless there is nothing to review.
    mutating func reviewSoon(_ now: Instant) {
        if !table.isEmpty { nextReview = min(nextReview, now + .milliseconds(100)) }
    }
}

extension Node {
    /// The records of all names.
    public var names: NameTable { nameLayer.table }

    /// Returns the status of a name, or nil if it is unknown or removed.
    public func status(ofName name: String) -> NameStatus? {
        guard let record = names[name], !record.isRemoved else { return nil }
        return NameStatus(record, jobTable, membership.keys.table)
    }

    /// Returns whether a name's record and request are on this node's disk.
    public func hasStored(name: String) -> Bool { !nameLayer.unsaved.contains(name) }

    /// Returns the seconds since 1970 by which schedules run.
    public func clusterTime(now: Instant) -> Int? { nameLayer.time.seconds(now: now) }

    var jobTable: JobTable { jobLayer.jobs?.jobTable ?? JobTable() }

    /// Passes an input and membership's notifications to the names.
    mutating func stepNames(_ input: Input, at now: Instant) {
        if case .name(let event) = input { handle(event, now) }
        for note in membership.notes {
            switch note {
            case .frame(.names(let message), let peer): received(message, from: peer, now)
            // Names are compared along with the job tables, which needs no further links.
            case .linkUp(let peer), .frame(.jobTable(.root), let peer):
                if !names.isEmpty { sendSummary(to: peer, answer: true, now) }
            case .frame, .rumour, .refused, .linkFailed: break
            }
        }
        if case .timer = input, nameLayer.nextReview <= now { reviewNames(now) }
    }

    private mutating func handle(_ event: NameEvent, _ now: Instant) {
        switch event {
        case .clock(let seconds): nameLayer.time.note(seconds, of: membership.me, now: now)
        case .restored(let records): adopt(records, now)
        case .persisted(let name, let digest):
            if names[name]?.digest == digest { nameLayer.unsaved.remove(name) }
        case .change(let name, let change, let number):
            let answer = apply(change, to: name, now).map { UserAnswer.refused(reason: $0) } ?? .accepted
            membership.outbox.append(.name(.answered(number: number, answer)))
        case .reads(let name, let inputs):
            if names[name]?.schedule?.request == inputs.request { nameLayer.inputs[name] = inputs }
        case .checkWaits(let update, let reason):
            guard nameLayer.turns.attempts[update.name] == update else { return }
            nameLayer.turns.reasons[update.name] = reason?.cut(toBytes: NameMessage.waitLimit)
            nameLayer.nextReview = min(nameLayer.nextReview, now + .seconds(1))
        case .checked(let update, let result): checked(update, result, now)
        case .submitted(let update): finish(update, error: nil, now)
        case .failed(let update, let reason): finish(update, error: reason, now)
        }
    }

    /// Applies a user's change, or returns why it is refused.
    private mutating func apply(_ change: NameChange, to name: String, _ now: Instant) -> String? {
        if case .add(let version, let schedule, let owner) = change {
            return add(version, schedule, to: name, owner: owner, now)
        }
        guard let status = status(ofName: name) else { return "there is no name \(name)" }
        var record = status.record
        guard record.schedule != nil || change == .remove else {
            return "\(name) has no schedule; to give it one, submit its request again with an interval"
        }
        switch change {
        case .add: break
        case .pause:
            record.schedule?.isPaused = true
            record.schedule?.note(\.pause)
        case .resume(let token):
            record.schedule?.isPaused = false
            record.schedule?.note(\.pause)
            if let token {
                record.schedule?.token = token
                record.schedule?.note(\.token)
            }
        case .setInterval(let seconds, let calendar):
            record.schedule?.interval = seconds
            record.schedule?.anchor = status.record.check.due
            record.schedule?.calendar = calendar
            record.schedule?.note(\.timing)
        case .runNow:
            if status.isRevoked { return "the token of \(name) was revoked; resume it with a new one" }
            // A script that updates an input and then its reader must not fail because the reader was faster.
            if let job = status.running, inputs(ofName: name)?.names.isEmpty != false {
                return "an update of \(name) is still running, as job \(job.id)"
            }
            record.trigger = UpdateTrigger(
                number: max(record.trigger.number, record.check.trigger) + 1,
                time: clusterTime(now: now) ?? record.check.due)
        case .remove:
            record = NameRecord(name: name, generation: record.generation, isRemoved: true, owner: "")
        }
        publish(record, now)
        return nil
    }

    private mutating func add(
        _ version: NameVersion, _ schedule: Schedule?, to name: String, owner: String, _ now: Instant
    ) -> String? {
        var record =
            status(ofName: name)?.record
            ?? NameRecord(name: name, generation: names[name].map { $0.generation + 1 } ?? 0, owner: owner)
        // A client repeats its request if the answer is lost.
        guard !record.versions.contains(where: { $0.job == version.job }) else { return nil }
        if let refusal = names.refusal(toAddTo: name, isScheduled: schedule != nil) { return refusal }
        record.add(version)
        if var schedule {
            schedule.revision = 1
            if let former = record.schedule {
                (schedule.revision, schedule.changes) = (former.revision, former.changes)
                schedule.isPaused = former.isPaused
                schedule.note(\.request)
                schedule.note(\.timing)
            }
            record.schedule = schedule
            record.noteCheck(due: version.due, trigger: record.trigger.number)
        }
        publish(record, now)
        return nil
    }

    // MARK: Replication

    /// Stores a record that this node has changed, and sends it to the given nodes or to all. Those without a
    /// link get it when the link is up.
    mutating func publish(_ record: NameRecord, to nodes: [NodeID]? = nil, _ now: Instant) {
        guard store(record, now), let merged = names[record.name] else { return }
        for node in nodes ?? membership.table.rows.map(\.id) { send(.records([merged]), to: node) }
    }

    /// Merges a record, and returns whether anything has changed.
    @discardableResult
    mutating func store(_ record: NameRecord, _ now: Instant) -> Bool {
        guard nameLayer.table.merge(record, jobs: jobTable), let merged = names[record.name] else {
            return false
        }
        nameLayer.unsaved.insert(record.name)
        nameLayer.reviewSoon(now)
        if merged.schedule == nil { nameLayer.inputs[record.name] = nil }
        membership.outbox.append(.name(.persist(merged)))
        return true
    }

    private mutating func adopt(_ records: [NameRecord], _ now: Instant) {
        if names.isEmpty, !records.isEmpty { nameLayer.firstHeard = now }
        for record in records { store(record, now) }
    }

    private mutating func received(_ message: NameMessage, from peer: NodeID, _ now: Instant) {
        switch message {
        case .summary(let clock, let root, let answer, let waits):
            nameLayer.waits[peer] = waits.isEmpty ? nil : waits
            nameLayer.time.note(clock, of: peer, now: now)
            if answer { sendSummary(to: peer, answer: false, now) }
            if root != names.root { send(.digests(names.digests), to: peer) }
        case .digests(let digests):
            // The rest follows with the next comparisons, so that the link's queue cannot overflow.
            let lacking = names.records(besides: digests).prefix(5 * NameMessage.maxRecords)
            for start in stride(from: 0, to: lacking.count, by: NameMessage.maxRecords) {
                send(.records(Array(lacking[start...].prefix(NameMessage.maxRecords))), to: peer)
            }
        case .records(let records):
            guard records.allSatisfy(\.isPlausible) else {
                return membership.outbox.append(.dropped(peer, .implausible))
            }
            adopt(records, now)
        }
    }

    mutating func sendSummary(to peer: NodeID, answer: Bool, _ now: Instant) {
        guard let clock = nameLayer.time.clock(of: membership.me, now: now) else { return }
        let waits = nameLayer.waits[membership.me] ?? [:]
        send(.summary(clock: clock, root: names.root, answer: answer, waits: waits), to: peer)
    }

    private mutating func send(_ message: NameMessage, to peer: NodeID) {
        guard membership.table[peer]?.status.isPresent == true else { return }
        _ = membership.sendFrame(.names(message), to: peer)
    }
}
