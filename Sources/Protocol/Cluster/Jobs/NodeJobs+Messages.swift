// This extension handles job messages from other nodes. A sender with an outdated coordinator term is sent
// the current header, and its commands are ignored. A sender with a newer term is asked for its header
// (Invariants.md, S8).

extension NodeJobs {
    /// Handles a message. `link` is the measured speed to `peer`, which matters if it asks for work.
    public mutating func received(
        _ message: JobMessage, from peer: NodeID,
        link: LinkMeasure = LinkMeasure(roundTrip: .zero, bytesPerSecond: 0), now: Instant
    ) -> [JobAction] {
        if peer != me {
            view.noteMessage(from: peer, now: now)
            backoff.heard(peer, start: view[peer]?.start, now: now)
        }
        var actions: [JobAction] = []
        if let carried = message.body.header {
            guard carried.id == message.job else { return [.drop(peer, reason: "a header of another job")] }
            let steps = jobTable.received(
                AgedHeader(header: carried, finishedFor: .zero), from: peer, now: now)
            if case .drop? = steps.first { return applyTableActions(steps, now) }
            actions += applyTableActions(steps, areReceived: true, now)
        }
        guard let header = jobTable[message.job] else {
            return actions
                + (peer == me ? [] : applyTableActions(jobTable.wants(message.job, of: peer, now: now), now))
        }
        if header.isDeleted { return actions + refuse(message, header, from: peer, now: now) }
        if message.term < header.term {
            if peer != me { actions.append(.send(self.message(header, .peer(.header(header))), to: peer)) }
            if case .order = message.body, !fault.isInjected.lowerTermObeyed { return actions }
        } else if message.term > header.term, peer != me {
            actions += applyTableActions(jobTable.wants(message.job, of: peer, now: now), now)
        }
        switch message.body {
        case .report(let report): return actions + handleReport(report, message, from: peer, now: now)
        case .order(let order):
            return actions + deliverLocally(obey(order, message, header, from: peer, now: now), now)
        case .peer(let payload):
            return actions
                + deliverLocally(
                    handlePayload(payload, message, header, from: peer, link: link, now: now), now)
        }
    }

    /// Handles a message that synchronises job tables.
    public mutating func received(_ exchange: JobTableMessage, from peer: NodeID, now: Instant) -> [JobAction]
    {
        applyTableActions(jobTable.received(exchange, from: peer, now: now), areReceived: true, now)
    }

    /// Handles a rumour about a changed header.
    public mutating func heard(_ rumour: JobRumour, from peer: NodeID, now: Instant) -> [JobAction] {
        applyTableActions(jobTable.heard(rumour, from: peer, now: now), now)
    }

    /// Starts the comparison of job tables, which happens every 10 s with a random member.
    public mutating func compareJobTables(with peer: NodeID, now: Instant) -> [JobAction] {
        applyTableActions(jobTable.compare(with: peer), now)
    }

    // MARK: To the coordinator

    private mutating func handleReport(
        _ report: JobMessage.Report, _ message: JobMessage, from peer: NodeID, now: Instant
    ) -> [JobAction] {
        let id = message.job
        if case .heartbeat = report, let header = jobTable[id], message.run < header.state.run {
            return peer == me ? [] : [.send(self.message(header, .peer(.header(header))), to: peer)]
        }
        return coordinate(id, now) { coordinator, view in
            switch report {
            case .kept(let term, let revision, let plan, let done, let checksum):
                if let flaw = coordinator.record.flaw(term, revision, done) {
                    return [.drop(peer, reason: flaw)]
                }
                let isNewest =
                    term == coordinator.header.term && revision == coordinator.header.termState.revision
                return coordinator.kept(
                    by: peer, isNewest: isNewest, plan: plan, done: done, checksum: checksum, view, now: now)
            case .notKept: return coordinator.notKept(by: peer, view, now: now)
            case .knows(let plan, let tasks, let checksum):
                return coordinator.knows(tasks, checksum: checksum, plan: plan, from: peer)
            case .heartbeat(let plan, let beat):
                return coordinator.handleHeartbeat(beat, plan: plan, from: peer, view, now: now)
            case .finished(let plan, let result, let took, let start, let sequence):
                return coordinator.finished(
                    result, took: took, plan: plan, from: peer, start: start, sequence: sequence, view,
                    now: now)
            case .failed(let plan, let task, let kind):
                return coordinator.failed(task, kind, plan: plan, from: peer, view, now: now)
            case .holdings(let plan, let held, let start, let sequence):
                return coordinator.holdings(
                    held, plan: plan, from: peer, start: start, sequence: sequence, view, now: now)
            case .outputsKept(let outputs):
                return coordinator.work { $0.replicated(outputs, by: peer, &$1, view, now: now) }
            case .partition(let key, let failure):
                return coordinator.work { $0.partitionReported(key, failure, by: peer, &$1, view, now: now) }
            }
        }
    }

    /// A user's request that `peer` passes on. The same request again gets the same answer.
    private mutating func userRequest(
        _ kind: UserRequest, _ number: UInt64, _ message: JobMessage, from peer: NodeID, now: Instant
    ) -> [JobAction] {
        let id = message.job
        guard let header = jobTable[id],
            header.term.node == me || coordinators[id] != nil || peer == me && !header.isLive
        else { return [] }
        var actions: [JobAction] = []
        let known = answers.first { $0.job == id && $0.node == peer && $0.number == number }
        var answer = known?.answer
        let hasGaps = kind == .resume && lacksChildren(header)
        // A refusal needs no new term, and a new term would make a partial run look alive.
        if answer == nil, coordinators[id] == nil {
            answer = header.answer(to: kind, of: message.run)
            if answer == nil, kind == .resume {
                answer = header.nothingToResume(view, hasObjectStore: hasObjectStore, lacksChildren: hasGaps)
            }
        }
        if answer == nil {
            let isAtWork = (coordinators[id]?.header ?? header).isLive
            // An ended job has no coordinator any more, so this node begins a new term.
            if coordinators[id] == nil { actions += takeOver(header, now) }
            // A run cannot end until the term is on disk. The sender repeats the request every second.
            if kind == .cancel, coordinators[id]?.isStored == false { return actions }
            actions += coordinate(id, now) { coordinator, view in
                let (outcome, steps) =
                    kind == .cancel
                    ? coordinator.cancel(message.run)
                    : coordinator.resume(
                        message.run, isAtWork: isAtWork, lacksChildren: hasGaps, view, now: now)
                answer = outcome
                return steps
            }
        }
        guard let answer else { return actions }
        if known == nil {
            answers =
                answers.suffix(Self.answerLimit - 1)
                + [Answer(job: id, node: peer, number: number, answer: answer)]
        }
        return actions
            + deliverLocally(
                [.send(self.message(header, .peer(.answer(answer, number: number))), to: peer)], now)
    }

    // MARK: Messages for a node in any role

    private mutating func handlePayload(
        _ payload: JobMessage.PeerMessage, _ message: JobMessage, _ header: JobHeader, from peer: NodeID,
        link: LinkMeasure, now: Instant
    ) -> [JobAction] {
        let id = message.job
        switch payload {
        case .header: return []  // `received` has merged it
        case .probe(let origin): return probed(header, message, origin: origin, from: peer)
        case .coordinating(let origin):
            if origin == me {
                takeoverMonitors[id]?.heard(message.term, now: now)
                return []
            }
            return isFromCoordinator(message, header, peer) ? [.send(message, to: origin)] : []
        case .results(let plan, let results):
            return mergeResults(results, plan: plan, id, from: peer, now: now)
        case .ask(let ask, asVictim: false):
            guard coordinators[id] != nil else {
                let answer = JobMessage.PeerMessage.nothing(request: ask.request, byVictim: false)
                return [.send(self.message(header, .peer(answer)), to: peer)]
            }
            return coordinate(id, now) { $0.asked(ask, by: peer, $1, now: now) }
        case .ask(let ask, asVictim: true): return asked(ask, header, by: peer, link, now: now)
        case .nothing(let request, let byVictim):
            // At the end of a mosaic, nearly all nodes poll its last sheets.
            let isUnhurried = view.isLarge && header.origin != nil && peer != me
            thief.refused(request, byVictim: byVictim, isUnhurried: isUnhurried, now: now)
            return []
        case .request(let kind, let number):
            return userRequest(kind, number, message, from: peer, now: now)
        case .answer(let answer, let number):
            guard requests.removeValue(forKey: number) != nil else { return [] }
            return [.answered(id, number: number, answer)]
        case .leaving(let name, let missing, let number):
            return promise(name, missing: missing, drain: number, header, to: peer, now: now)
        case .staying(let name, let number):
            promised(name, drain: number, header, by: peer)
            return []
        case .outputsNotKept(let name):
            reconciler.copyFailed(id, name: name, on: peer, now: now)
            return []
        case .confirmReplica(let name, let round):
            return check(
                ReplicaQuestion(asker: peer, name: name, purpose: .trim(round: round)), about: id, now: now)
        case .replicaConfirmed(let name, let round):
            guard let confirmer = view[peer] else { return [] }
            promised(name, drain: round, header, by: peer, isConfirmation: true)
            return applyReconcilerActions(
                reconciler.confirmed(id, name: name, by: confirmer, round: round), now)
        }
    }

    private mutating func mergeResults(
        _ results: [TaskResult], plan: Digest, _ id: JobID, from peer: NodeID, now: Instant
    ) -> [JobAction] {
        guard results.count <= JobMessage.resultLimit else {
            return [.drop(peer, reason: "\(results.count) results at once")]
        }
        if coordinators[id] != nil {
            return coordinate(id, now) { $0.mergeResults(results, plan: plan, from: peer, $1, now: now) }
        }
        guard let known = records[id]?.plan, known.digest == plan, peer != me else { return [] }
        let incoming = fault.isInjected.digestLostInMerge ? Array(results.dropFirst()) : results
        guard let (new, conflicts) = records[id]?.unite(incoming, of: known) else { return [] }
        let conflictActions = conflicts.compactMap { conflict in
            records[id]?.done?[conflict.task].map {
                JobAction.conflict(id, conflict.task, $0, conflict.digest)
            }
        }
        return conflictActions + (new.isEmpty ? [] : [.persistResults(id, plan: plan, new)])
    }

    /// Whether a node has the Python environment that this worker's tasks of a job need, and can get their
    /// inputs.
    func canRun(_ job: JobID, on node: NodeID) -> Bool {
        guard let work = worker.claimedWork[job], let plan = work.plan else { return true }
        return plan.canRun(on: view[node])
            && view.tasksOutOfReach(of: node, in: plan).intersection(work.claimedTasks).isEmpty
    }

    /// Handles an idle node's request to steal tasks from this one.
    private mutating func asked(
        _ ask: AskForWork, _ header: JobHeader, by thief: NodeID, _ link: LinkMeasure, now: Instant
    ) -> [JobAction] {
        guard canRun(header.id, on: thief) else {
            return [.send(message(header, .peer(.nothing(request: ask.request, byVictim: true))), to: thief)]
        }
        let (given, steps) = worker.asked(
            ask, of: header.id, by: thief, over: link, assemblesHere: gathersResults(of: header.id), now: now)
        guard !given.isEmpty, let share = worker.claimedWork[header.id] else {
            return [.send(message(header, .peer(.nothing(request: ask.request, byVictim: true))), to: thief)]
        }
        let speed = worker.secondsPerCost(of: header.id)
        let grant = Grant(
            plan: share.digest, request: ask.request, tasks: given, isolated: share.isolated(of: given),
            secondsPerCost: speed)
        return [.send(message(header, .order(.grant(grant))), to: thief)] + applyWorkerActions(steps, now)
    }

    /// Handles a probe from a node that cannot hear the coordinator. The coordinator answers, and any other
    /// node relays the probe.
    private func probed(
        _ header: JobHeader, _ message: JobMessage, origin: NodeID, from peer: NodeID
    ) -> [JobAction] {
        if let coordinator = coordinators[header.id] {
            guard coordinator.isStored, coordinator.header.term >= message.term else { return [] }
            return [.send(coordinator.record.message(.peer(.coordinating(origin: origin))), to: peer)]
        }
        guard origin == peer, message.term >= header.term else { return [] }
        return [.send(message, to: message.term.node)]
    }
}
