// This extension chooses the jobs in which an idle node looks for work (Stealing.md, How an idle node finds
// work).

extension NodeJobs {
    /// In a large cluster, an idle node polls at most this many sheets of one mosaic.
    static let maxPolledSheets = 3
    /// It chooses other sheets after this time.
    static let sheetTurn = Span.seconds(5)
    /// A node that is about to get a sheet of its own polls those of others in one of this many seconds.
    private static let pollingOddsOfHomes: UInt64 = 8

    /// Asks for work of a matching job if this node is idle. A busy node asks only for the jobs of users who
    /// would otherwise miss their fair share.
    mutating func steal(_ now: Instant, using generator: inout some RandomNumberGenerator) -> [JobAction] {
        let underservedJobs =
            worker.needsWork || jobTable.counts.runningByOwner.count < 2
            ? [] : stealTargets(now).filter { worker.lacksWork(of: $0.owner) }
        guard worker.needsWork || !underservedJobs.isEmpty else {
            thief.becameBusy()
            return []
        }
        if let deadline = thief.nextDeadline, deadline > now { return [] }
        let steps = thief.becameIdle(
            worker.needsWork ? stealTargets(now) : underservedJobs, now: now, using: &generator)
        if steps.isEmpty, view.isLarge {
            // The next second may have other sheets to poll, except in a mosaic whose sheet waits here.
            let stalled = coordinators.keys.filter(worker.isStalled).compactMap(jobTable.parentID)
            if liveJobs.contains(where: { jobTable.parentID(of: $0).map(stalled.contains) == false }) {
                thief.rest(now: now)
            }
        }
        return deliverLocally(steps.flatMap { ask($0, now) }, now)
    }

    mutating func ask(_ step: Thief.Action, _ now: Instant) -> [JobAction] {
        guard case .ask(let id, let node, let request, let asVictim) = step, let header = jobTable[id] else {
            return []
        }
        var ask = question(about: id, now: now)
        ask.request = request
        return [.send(message(header, .peer(.ask(ask, asVictim: asVictim))), to: node)]
    }

    /// Returns the jobs that this node asks for work when it is idle, sorted.
    public func polledJobs(now: Instant) -> [JobID] {
        guard let fingerprint = view.localPeer.fingerprint else { return [] }
        func mayHaveWork(_ header: JobHeader) -> Bool {
            header.isLive && [.running, .waitingForInput].contains(header.termState.phase)
                && header.termState.fingerprint == fingerprint && !header.waitsForSheets
                && !worker.isStalled(header.id)
                && (!view.isAlive(header.term.node) || view.isConnected(header.term.node))
        }
        // Each node has its own order of the sheets, so that idle nodes spread over all of them.
        let turn = scrambled(
            me.short &+ UInt64(truncatingIfNeeded: now.nanoseconds / Self.sheetTurn.nanoseconds))
        var polledSheets = Dictionary(
            uniqueKeysWithValues: awaitedMosaics(now).map { ($0, Self.maxPolledSheets) })
        return liveJobs.map { (scrambled(turn ^ $0.high), $0) }.sorted { $0 < $1 }.map(\.1).filter { id in
            let parent = view.isLarge && coordinators[id] == nil ? jobTable.parentID(of: id) : nil
            if let parent, polledSheets[parent] == Self.maxPolledSheets { return false }
            guard let header = jobTable[id], mayHaveWork(header) else { return false }
            if let parent { polledSheets[parent, default: 0] += 1 }
            return !isBusyAtHome(with: header)
        }.sorted()
    }

    /// Returns the mosaics whose sheets this node does not poll now, because it expects one of its own. It
    /// still polls now and then, since it may be unfit as a home, and goes on once it has got work that way.
    private func awaitedMosaics(_ now: Instant) -> [JobID] {
        let second = UInt64(truncatingIfNeeded: now.nanoseconds / Span.seconds(1).nanoseconds)
        guard view.isLarge, view.localPeer.canCoordinateAndStore,
            !scrambled(me.short &+ second).isMultiple(of: Self.pollingOddsOfHomes),
            worker.claimedWork.keys.allSatisfy({ coordinators[$0] != nil })
        else { return [] }
        let running = Dictionary(
            liveJobs.compactMap { jobTable.parentID(of: $0) }.map { ($0, 1) }, uniquingKeysWith: +)
        return running.filter { parent, count in
            jobTable[parent]?.termState.sheets.map { $0.ended + count < $0.count } == true
        }.keys.sorted()
    }

    private func stealTargets(_ now: Instant) -> [Thief.Target] {
        polledJobs(now: now).compactMap { jobTable[$0] }.map { header in
            let coordinator = header.term.node
            let liveCoordinator = view.isAliveOrSuspect(coordinator) ? coordinator : nil
            let needsWorkers = liveCoordinator == nil || thief.silent == coordinator
            let workers =
                needsWorkers
                ? view.others.filter {
                    $0.fingerprint == header.termState.fingerprint && $0.id != coordinator
                } : []
            return Thief.Target(
                job: header.id, coordinator: liveCoordinator, workers: workers.map(\.id), owner: header.owner)
        }
    }
}
