// This extension starts the updates that are due, and deletes old versions (Names.md, Updates).

extension Node {
    /// After its start, a node waits this long to hear of removals, of running updates and of the other
    /// clocks.
    static let scheduleGrace = Span.seconds(15)
    /// A node asks for the clocks of other nodes until it knows this many.
    private static let minClocks = 4

    mutating func reviewNames(_ now: Instant) {
        for name in nameLayer.unsaved.sorted() {
            if let record = names[name] { membership.outbox.append(.name(.persist(record))) }
        }
        reviewAttempts(now)
        let all = names.names.compactMap(status(ofName:))
        for status in all where status.record != names[status.record.name] { store(status.record, now) }
        jobLayer.jobs?.jobTable.namedJobs = Set(all.compactMap(\.target))
        let scheduled = all.filter { $0.record.schedule != nil }
        if !scheduled.isEmpty, membership.isRunning { run(scheduled, now) }
        let isIdle = all.isEmpty && nameLayer.unsaved.isEmpty && nameLayer.turns.attempts.isEmpty
        nameLayer.nextReview = isIdle ? .never : now + NameLayer.reviewEvery
    }

    /// Ends the attempts that no longer count, and tells the other nodes what the rest wait for.
    private mutating func reviewAttempts(_ now: Instant) {
        for (name, update) in nameLayer.turns.attempts.sorted(by: { $0.key < $1.key }) {
            if let began = nameLayer.turns.submissions[name] {
                guard now - began >= UpdateTurns.submissionTimeout else { continue }
                finish(update, error: "node \(membership.me) cannot store the job; check its disk", now)
            } else if status(ofName: name).map({ nameLayer.turns.isWanted(update, $0) }) != true {
                nameLayer.turns.end(update)
                membership.outbox.append(.name(.cancel(update)))
            }
        }
        guard nameLayer.turns.reasons != nameLayer.waits[membership.me] ?? [:] else { return }
        nameLayer.waits[membership.me] = nameLayer.turns.reasons
        for row in membership.table.rows { sendSummary(to: row.id, answer: false, now) }
    }

    /// Says what a node's check of a name is waiting for, if anything.
    public func wait(ofCheck name: String) -> String? {
        nameLayer.waits.filter { $0.key == membership.me || membership.table[$0.key]?.status == .alive }
            .compactMap { $0.value[name] }.min()
    }

    private mutating func run(_ scheduled: [NameStatus], _ now: Instant) {
        let view = membership.view
        nameLayer.time.expire(keeping: view.me, now: now)
        let others = view.ranked(for: JobID(high: view.me.short, low: 0)).map(\.id)
        let unknown = others.filter { nameLayer.time.clock(of: $0, now: now) == nil }
        for node in unknown.prefix(max(0, Self.minClocks - (others.count - unknown.count))) {
            sendSummary(to: node, answer: true, now)
        }
        guard let time = clusterTime(now: now) else { return }
        let isInformed = nameLayer.firstHeard.map { now - $0 >= Self.scheduleGrace } ?? true
        let states = states(of: scheduled.map(\.record.name), at: time)
        for status in scheduled {
            let state = states[status.record.name]
            // A user who has just asked for an update is waiting for it.
            let isAwaited =
                status.record.trigger.number > status.record.check.trigger && unknown.count < others.count
            guard isInformed || isAwaited else { continue }
            if let state, let update = nameLayer.turns.begin(state, view, jobs: jobTable, now: now) {
                membership.outbox.append(.name(.check(update)))
            }
            let obsolete = status.obsoleteJobs(view)
            guard !obsolete.isEmpty, UpdateTurns.runners(of: status, view).first == view.me else { continue }
            deleteUnlessInUse(obsolete)
        }
    }

    /// Submits the job of an update, unless its inputs are those of the current version or have lost scenes.
    mutating func checked(_ update: ScheduledUpdate, _ result: CheckResult, _ now: Instant) {
        guard let status = status(ofName: update.name), nameLayer.turns.isWanted(update, status),
            status.running == nil || status.running?.id == update.job
        else { return nameLayer.turns.end(update) }
        let known = jobTable[update.job]
        let fault: DeliberateFault? = membership.configuration.fault
        let isStale = result.isStale && !fault.isInjected.otherSnapshotAccepted
        guard known?.isDeleted != true, isStale || !status.isUpToDate(with: result.inputs, membership.view)
        else { return finish(update, error: nil, now) }
        guard result.gone.isEmpty || confirms(status.record.check, update, gone: result.gone) else {
            let error =
                "the update is held back, because \(result.warning). If the next check finds the same, it is "
                + "published; to check now, run arbutus schedule run \(update.name)"
            return finish(update, error: error, gone: result.gone, now)
        }
        // The version is listed first, so that a crash leaves no job that nobody would delete.
        var record = status.record
        let inputs = known == nil ? result.inputs : 0
        var version = NameVersion(job: update.job, due: update.due, inputs: inputs, isScheduled: true)
        version.warning = result.warning.cut(toBytes: NameVersion.warningLimit)
        record.add(version)
        publish(record, now)
        if known == nil {
            nameLayer.turns.submissions[update.name] = now
            membership.outbox.append(.name(.submit(update, request: result.request)))
        } else {
            finish(update, error: nil, now)
        }
    }

    /// Returns whether an earlier check has missed the same scenes. A retry does not count. As many more may
    /// be gone since, because a folder may lose its oldest scenes regularly.
    private func confirms(_ check: UpdateCheck, _ update: ScheduledUpdate, gone: [UInt64]) -> Bool {
        (check.due, check.trigger) != (update.due, update.trigger) && gone.count <= 2 * check.goneCount
            && gone.prefix(check.goneCount).reduce(0, &+) == check.goneSum
    }

    /// Records that a due time is served, or that the attempt has failed.
    mutating func finish(_ update: ScheduledUpdate, error: String?, gone: [UInt64] = [], _ now: Instant) {
        if error != nil, membership.configuration.fault.isInjected.failedChecksForgotten {
            return nameLayer.turns.end(update)
        }
        defer { nameLayer.turns.end(update) }
        guard let status = status(ofName: update.name), nameLayer.turns.isWanted(update, status) else {
            return
        }
        var record = status.record
        record.noteCheck(due: update.due, trigger: update.trigger, error: error, gone: gone)
        // In a large cluster, a routine check is not worth a link to every node.
        let (view, last) = (membership.view, status.record.check)
        let isRoutine = view.isLarge && last.error == record.check.error && last.trigger == update.trigger
        publish(record, to: isRoutine ? UpdateTurns.runners(of: status, view) : nil, now)
    }
}
