// These are the rules for sheets: which job counts for a sheet, and which node makes the next one. Nodes get
// the sheets of a mosaic a few at a time (ChildJobs.md, Sheets).

extension ChildAssigner {
    /// A node has at most this many sheets at a time: it renders one, assembles one and replicates one.
    static let maxSheetsPerNode = 3
    /// A node that has not begun a sheet after so long is passed over.
    static let sheetTimeout = Span.seconds(5)
    /// In a large cluster, the nodes queue up for the parent's plan.
    static let longSheetTimeout = Span.seconds(15)
    /// One node in so many of a large cluster begins a sheet at a time. Otherwise all would search, download
    /// and replicate at the same moments.
    static let nodesPerStart = 6
    /// The maximum number of attempts at a sheet that fails after its coordinator died.
    static let maxSheetAttempts = 3

    /// Returns the sheet with the job that counts for it, or nil if it has to be handed out.
    func findSheet(_ index: Int, among variants: [JobHeader], _ run: RunID, _ view: PeerView) -> Child? {
        let usable = variants.filter {
            $0.origin?.key == .sheet(plan.sheets[index].key) && Self.counts($0, in: run, view)
        }
        return Self.isLost(usable) ? nil : Child(job: usable.bestSheet(in: view))
    }

    /// Returns whether a sheet has to be handed out, given its jobs that count for this run.
    static func isLost(_ usable: [JobHeader]) -> Bool {
        usable.count < maxSheetAttempts && usable.allSatisfy(diedWithItsCoordinator)
    }

    /// Returns why the order for a sheet is withdrawn, or nil if its node may still begin it.
    static func withdrawal(ofSheet assignment: Assignment, _ view: PeerView, _ now: Instant) -> Withdrawal? {
        now - (assignment.sent ?? now) < (view.isLarge ? longSheetTimeout : sheetTimeout) ? nil : .homeFailed
    }

    /// Gives a sheet to each suitable node that renders none. Nodes that store the scenes come first.
    mutating func placeSheets(
        _ ready: [Int], of parent: JobHeader, _ jobTable: JobTable, _ view: PeerView, _ now: Instant
    ) {
        let assemblers = view.assemblers(with: plan.fingerprint, plan.sheetNeed).map(\.id)
        let homes = view.withoutSlowNodes(assemblers, for: plan)
        var free = vacancies(on: homes)
        let starting = children.flatMap(\.assignments).count { now - ($0.sent ?? now) < Self.sheetTimeout }
        var starts = view.isLarge ? view.peers.count / Self.nodesPerStart - starting : .max
        // A node gets a sheet with remote scenes only when none with its own scenes is left.
        for needsLocalScenes in [true, false] {
            for index in ready where starts > 0 && !free.isEmpty && children[index].assignments.isEmpty {
                let sheet = plan.sheets[index]
                var failures = children[index].failures
                let suitable = view.withAccess(homes, to: sheet)
                if suitable.allSatisfy({ failures[$0] != nil }) { failures = [:] }
                let position = free.firstIndex {
                    failures[$0] == nil && (!needsLocalScenes || sheet.readers.contains($0))
                        && suitable.contains($0)
                }
                guard let home = position.map({ free.remove(at: $0) }) else { continue }
                let origin = ChildOrigin(
                    parent: parent.id, number: sheet.number, key: .sheet(sheet.key), run: parent.state.run)
                let order = Order.sheet(origin.unusedID(in: jobTable), sheet)
                starts -= 1
                children[index].failures = failures
                children[index].assignments = [Assignment(order, to: home, view, now: now)]
            }
        }
    }

    /// What the first running sheet waits for, if all of them wait or it waits for an input.
    var sheetWait: JobReason? {
        let reasons = children.lazy.compactMap(\.job).filter(\.isLive).map(\.reason)
        return reasons.allSatisfy(\.code.isWait)
            ? reasons.first : reasons.first { $0.code == .waitingForRead }
    }

    /// Returns each node as many times as it can take further sheets.
    private func vacancies(on homes: [NodeID]) -> [NodeID] {
        let live = Dictionary(grouping: children.compactMap(\.job).filter(\.isLive), by: \.term.node)
        let pending = children.flatMap(\.assignments)
        return Offers.preference(homes, holdingInputs: plan.inputProviders).flatMap { node in
            let active = live[node] ?? []
            // A single node has nobody to steal from while its next sheet is prepared.
            let wanted = min(
                (homes.count == 1 ? 2 : 1) - active.count(where: \.isRendering),
                Self.maxSheetsPerNode - active.count)
            return repeatElement(node, count: max(0, wanted - pending.count { $0.home == node }))
        }
    }

    /// Returns whether the job of a sheet counts for this run. A job of an earlier run counts if it is
    /// complete.
    static func counts(_ job: JobHeader, in run: RunID, _ view: PeerView) -> Bool {
        guard let origin = job.origin else { return false }
        if job.isLive { return origin.run >= run || job.state.run > .first }
        switch job.state.outcome {
        case .complete: return view.canReadOutputs(of: job)
        case .partial: return origin.run >= run
        case .running, .cancelled: return false
        }
    }

    /// Returns whether a job failed after a takeover, perhaps because only the dead node had its plan.
    private static func diedWithItsCoordinator(_ job: JobHeader) -> Bool {
        guard case .partial(_, nil) = job.state.outcome else { return false }
        return job.term.counter > 1
    }

}

extension ChildOrigin {
    /// Returns the first id for the child that no job has. Every coordinator of the run computes the same
    /// one.
    func unusedID(in jobTable: JobTable) -> JobID {
        var attempt = 0
        while jobTable[id(attempt: attempt)] != nil { attempt += 1 }
        return id(attempt: attempt)
    }
}
