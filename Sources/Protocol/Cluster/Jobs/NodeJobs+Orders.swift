// This extension carries out the commands of a job's coordinator, such as storing a replica or running tasks.
// `received` has already rejected commands with an outdated term (Invariants.md, S8).

extension NodeJobs {
    /// Whether `peer` is the coordinator under the highest term that we know now.
    func isFromCoordinator(_ message: JobMessage, _ header: JobHeader, _ peer: NodeID) -> Bool {
        let highestTerm = fault.isInjected.lowerTermObeyed ? message.term : max(message.term, header.term)
        return peer == highestTerm.node
    }

    /// Carries out an order.
    mutating func obey(
        _ order: JobMessage.Order, _ message: JobMessage, _ header: JobHeader, from peer: NodeID, now: Instant
    ) -> [JobAction] {
        let id = message.job
        let isFromCoordinator = isFromCoordinator(message, header, peer)
        guard isFromCoordinator || order.mayComeFromOthers else { return [] }
        switch order {
        case .keep(let new): return keep(new, from: peer, now: now)
        case .beat:
            takeoverMonitors[id]?.heard(message.term, now: now)
            let report = view.localPeer.isRenderOnlyGuest ? .notKept(reason: "a guest") : replicaReport(id)
            return [.send(self.message(header, .report(report)), to: peer)]
        case .handOver(let new):
            let canTakeOver =
                new.term == header.term && coordinators[id] == nil && view.localPeer.canCoordinateAndStore
            return peer != me && canTakeOver ? takeOver(header, contentFrom: peer, now) : []
        case .wantResults(let plan, let tasks): return sendResults(tasks, of: plan, header, to: peer)
        case .reply(let reply):
            if reply.wantsHoldings { reportBlobs(of: id, now) }
            return applyWorkerActions(worker.replied(reply, of: id, now: now), now)
        case .victim(let victim, let request):
            guard victim != me else {
                thief.refused(request, byVictim: true, now: now)
                return []
            }
            return thief.pointed(at: victim, request: request, now: now).flatMap { ask($0, now) }
        case .grant(let grant): return granted(grant, message, from: peer, now: now)
        case .holdingsSeen(let sequence):
            if records[id]?.holdings?.sequence ?? 0 == sequence { records[id]?.holdingsSeen = true }
            return []
        case .fetch(let plan, let result, let source):
            guard header.isLive, records[id]?.holdings?.plan == plan, source != me,
                view.localPeer.canCoordinateAndStore
            else { return [] }
            return [.pull(id, plan: plan, result, from: [source])]
        case .assemble(let order): return assemble(order, of: header, now: now)
        case .damaged(let plan, let task):
            lostBlob(id, plan: plan, task, now: now)
            return [.discard(id, plan: plan, task)]
        case .keepOutputs(let name):
            let matchesHeader = name == header.state.outcome.outputs ?? header.request
            return peer != me && (isFromCoordinator || matchesHeader)
                ? storeReplica(name, header, from: peer, now: now) : []
        case .takeSheet(let job, let sheet, let plan):
            let origin = ChildOrigin(
                parent: id, number: sheet.number, key: .sheet(sheet.key), run: message.run)
            return take(origin, as: job, plan: plan, from: peer)
        }
    }

    /// Stores a replica of a job's record for its coordinator.
    mutating func keep(_ new: JobHeader, from peer: NodeID, now: Instant) -> [JobAction] {
        guard let header = jobTable[new.id], peer != me else { return [] }
        guard view.localPeer.canCoordinateAndStore else {
            let reason = view.localPeer.hasRoom ? "a guest" : "no room"
            return [.send(message(header, .report(.notKept(reason: reason))), to: peer)]
        }
        let wanted = JobRecord.Stored(term: new.term, revision: new.termState.revision)
        if let stored = records[new.id]?.stored, stored == wanted || stored.isNewer(than: wanted) {
            return [.send(message(header, .report(replicaReport(new.id))), to: peer)]
        }
        if records[new.id]?.storing == wanted { return [] }
        var record = records[new.id] ?? JobRecord()
        record.storing = wanted
        record.sources = new.termState.recordReplicas.filter { [me] in $0 != me && $0 != peer }
        records[new.id] = record
        return [.persist(header, contentFrom: peer)]
    }

    /// Returns a record replica's answer to the coordinator's heartbeat.
    func replicaReport(_ id: JobID) -> JobMessage.Report {
        guard let record = records[id], let stored = record.stored else {
            return .notKept(reason: "no record here")
        }
        let done = record.done?.done ?? TaskSet()
        return .kept(
            stored.term, revision: stored.revision, plan: record.plan?.digest, done: done,
            checksum: record.done?.checksum(of: done) ?? 0)
    }

    /// Handles the coordinator's request for result digests, or its confirmation that it knows ours.
    private mutating func sendResults(
        _ tasks: TaskSet, of plan: Digest, _ header: JobHeader, to peer: NodeID
    ) -> [JobAction] {
        guard let record = records[header.id], record.plan?.digest == plan || record.holdings?.plan == plan
        else {
            return []
        }
        if tasks.isEmpty {
            records[header.id]?.knowsSeen = true
            return []
        }
        var results = record.done?.plan == plan ? record.done?.results(of: tasks) ?? [] : []
        let loggedTasks = TaskSet(results.map(\.task))
        if let holdings = record.holdings, holdings.plan == plan {
            results += holdings.results(of: tasks.subtracting(loggedTasks), limit: .max)
        }
        return stride(from: 0, to: results.count, by: JobMessage.resultLimit).map { at in
            let part = Array(results[at..<min(at + JobMessage.resultLimit, results.count)])
            return .send(message(header, .peer(.results(plan: plan, part))), to: peer)
        }
    }

    private mutating func granted(
        _ grant: Grant, _ message: JobMessage, from peer: NodeID, now: Instant
    ) -> [JobAction] {
        guard let header = jobTable[message.job], header.isLive, message.run == header.state.run else {
            return []
        }
        guard grant.tasks.upper <= JobPlan.maxTasks else {
            return [.drop(peer, reason: "grants task \(grant.tasks.upper - 1), beyond any plan")]
        }
        if let request = grant.request {
            guard thief.granted(request, now: now) else { return [] }
        } else if peer != max(message.term, header.term).node {
            return [.drop(peer, reason: "offers tasks of a job that it does not coordinate")]
        }
        let record = records[header.id]
        let plan = record?.plan.flatMap { $0.digest == grant.plan ? $0 : nil }
        let held = record?.holdings.flatMap { $0.plan == grant.plan ? $0 : nil }
        if let plan, grant.tasks.upper > plan.count {
            return [.drop(peer, reason: "grants task \(grant.tasks.upper - 1) of \(plan.count)")]
        }
        return applyWorkerActions(
            worker.granted(
                grant, of: header.id, owner: header.owner, run: message.run, plan: plan,
                held: held, now: now),
            now)
    }
}

extension JobRecord.Stored {
    func isNewer(than other: Self) -> Bool {
        term == other.term ? revision > other.revision : term > other.term
    }
}

extension JobMessage.Order {
    /// Whether nodes other than the coordinator may send the order: victims grant tasks, replica nodes
    /// replicate the outputs of ended jobs, and any node may lack results.
    fileprivate var mayComeFromOthers: Bool {
        switch self {
        case .grant, .wantResults, .keepOutputs: true
        case .keep, .beat, .handOver, .reply, .victim, .holdingsSeen, .fetch, .assemble, .damaged, .takeSheet:
            false
        }
    }
}
