/// Assigns the sheets (sub-jobs) of a tiled mosaic to nodes, a few at a time, at the parent job's
/// coordinator. The sheets are fixed by the plan, which is replicated first so that a successor continues
/// with it. Their states are in the job table, so only pending assignments are tracked here (Jobs.md,
/// Sheets).
struct SheetAssigner: Sendable {
    /// A node gets its next sheet while it assembles the last one, but has at most this many at a time.
    static let maxPerNode = 3
    /// A node that has not begun a sheet after so long is passed over.
    static let timeout = Span.seconds(5)

    /// The maximum number of attempts at a sheet that fails after its coordinator died.
    static let maxAttempts = 3

    /// The state of the sheets, and what to do next.
    struct Verdict {
        var tally: SheetTally
        /// Sheets to hand out now.
        var orders: [(id: JobID, sheet: PlannedSheet, node: NodeID)] = []
        /// The sheets that ended with gaps or without outputs.
        var faulty: [JobHeader] = []
        /// The sheets that have outputs.
        var finished: [JobHeader] = []
        /// The obsolete sub-jobs of earlier runs. They are listed once all sheets have ended.
        var replaced: [JobID] = []
    }

    /// For each sheet number, the time of the last assignment and all nodes that were tried.
    private var assignments: [Int: (at: Instant, nodes: [NodeID])] = [:]

    /// Compares the plan's sheets with the job table.
    mutating func review(
        sheetsOf plan: JobPlan, of parent: JobHeader, _ jobTable: JobTable, _ view: PeerView, now: Instant
    ) -> Verdict {
        let sheets = plan.sheets
        let jobs = Dictionary(grouping: jobTable.children(of: parent.id)) { $0.origin?.number ?? 0 }
        var chosen: [Int: JobHeader] = [:]
        for sheet in sheets {
            let usableJobs = jobs[sheet.number, default: []].filter {
                Self.providesSheet($0, sheet, parent.state.run, view)
            }
            let isLost =
                usableJobs.count < Self.maxAttempts && usableJobs.allSatisfy(Self.diedWithItsCoordinator)
            chosen[sheet.number] = isLost ? nil : usableJobs.bestSheet(in: view)
        }
        let ended = sheets.compactMap { chosen[$0.number] }.filter { !$0.isLive }
        var verdict = Verdict(tally: SheetTally(ended: ended.count, count: sheets.count))
        verdict.faulty = ended.filter { !$0.isComplete }
        verdict.finished = ended.filter { $0.state.outcome.outputs != nil }
        if ended.count == sheets.count {
            verdict.replaced = jobs.values.joined().filter { job in
                Self.isReplaced(job, by: chosen[job.origin?.number ?? 0], parent.state.run)
            }.map(\.id).sorted()
        }
        assignments = assignments.filter { chosen[$0.key] == nil }
        verdict.orders = assignSheets(plan, beside: chosen, view, now: now).map {
            (Self.id(of: $0, parent, jobTable, view), $0, $1)
        }
        return verdict
    }

    /// Gives a sheet to each suitable node that renders none. Nodes that store the scenes come first.
    private mutating func assignSheets(
        _ plan: JobPlan, beside begun: [Int: JobHeader], _ view: PeerView, now: Instant
    ) -> [(PlannedSheet, NodeID)] {
        let homes = view.assemblers(with: plan.fingerprint, plan.sheetNeed).map(\.id)
        let live = Dictionary(grouping: begun.values.filter(\.isLive), by: \.term.node)
        let pending = assignments.filter { now - $0.value.at < Self.timeout }
        var free = Offers.preference(homes, holdingInputs: plan.inputProviders).flatMap { node in
            let (active, coming) = (live[node] ?? [], pending.values.count { $0.nodes.last == node })
            // A single node has nobody to steal from while its next sheet is prepared.
            let wanted = min(
                (homes.count == 1 ? 2 : 1) - active.count(where: \.isRendering),
                Self.maxPerNode - active.count)
            return repeatElement(node, count: max(0, wanted - coming))
        }
        var orders: [(PlannedSheet, NodeID)] = []
        // A node gets a sheet with remote scenes only when none with its own scenes is left.
        for needsLocalScenes in [true, false] {
            for sheet in plan.sheets
            where !free.isEmpty && begun[sheet.number] == nil && pending[sheet.number] == nil
                && assignments[sheet.number]?.at != now
            {
                var tried = assignments[sheet.number]?.nodes ?? []
                if homes.allSatisfy(tried.contains) { tried = [] }
                let place = free.firstIndex {
                    !tried.contains($0) && (!needsLocalScenes || sheet.readers.contains($0))
                }
                guard let node = place.map({ free.remove(at: $0) }) else { continue }
                assignments[sheet.number] = (now, tried + [node])
                orders.append((sheet, node))
            }
        }
        return orders
    }

    /// Returns whether a job provides a sheet for this run. A job of an earlier run counts if it is complete.
    private static func providesSheet(
        _ job: JobHeader, _ sheet: PlannedSheet, _ run: RunID, _ view: PeerView
    ) -> Bool {
        guard let origin = job.origin, origin.key == sheet.key else { return false }
        if job.isLive { return origin.run >= run || job.state.run > .first }
        switch job.state.outcome {
        case .complete: return job.isServed(in: view)
        case .partial: return origin.run >= run
        case .running, .cancelled: return false
        }
    }

    /// Returns whether a job failed after a takeover, perhaps because only the dead node had its plan.
    private static func diedWithItsCoordinator(_ job: JobHeader) -> Bool {
        guard case .partial(_, nil) = job.state.outcome else { return false }
        return job.term.counter > 1
    }

    /// Returns whether a job of an earlier run may be deleted. Outputs are not deleted in favour of worse
    /// ones.
    private static func isReplaced(_ job: JobHeader, by replacement: JobHeader?, _ run: RunID) -> Bool {
        guard let origin = job.origin, origin.run < run, job.id != replacement?.id else { return false }
        guard let replacement, job.state.outcome.outputs != nil else { return true }
        return replacement.isComplete || !job.isComplete && replacement.state.outcome.outputs != nil
    }

    /// Returns the first unused job id for a sheet. Every coordinator of the run computes the same one.
    private static func id(
        of sheet: PlannedSheet, _ parent: JobHeader, _ jobTable: JobTable, _ view: PeerView
    ) -> JobID {
        let origin = ChildOrigin(
            parent: parent.id, number: sheet.number, key: sheet.key, run: parent.state.run)
        let hasLegacyNodes = view.peers.contains { $0.isLegacy && $0.status != .left }
        if hasLegacyNodes, let id = origin.legacyID, jobTable[id] == nil { return id }
        var attempt = 0
        while jobTable[origin.id(attempt: attempt)] != nil { attempt += 1 }
        return origin.id(attempt: attempt)
    }
}

extension SheetAssigner.Verdict {
    /// Describes what is wrong with the sheets, or is nil if all are complete.
    var note: JobReason? {
        guard let first = faulty.first else { return nil }
        let failed = faulty.allSatisfy { $0.state.outcome.outputs == nil }
        return JobReason(
            "\(faulty.count) of \(tally.count) sheets \(failed ? "failed" : "have gaps"); the first: "
                + first.reason.text, code: .sheetsFailed,
            tally: JobReason.Tally(faulty.count, of: tally.count))
    }
}
