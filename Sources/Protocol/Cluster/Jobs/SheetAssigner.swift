// The sheets of a mosaic are part of its plan, so they are cut once: nothing is handed out before the keepers
// have that plan, and a successor goes on with it. How each sheet stands is in the book, so the dealer
// remembers only whom it has just asked (Jobs.md, Sheets).

/// Has the sheets of one run made, a few at a time, at the coordinator of the whole.
struct SheetDealer: Sendable {
    /// A node gets its next sheet while it assembles the last one, but has at most this many at a time.
    static let maxPerNode = 3
    /// A node that has not begun a sheet after so long is passed over.
    static let timeout = Span.seconds(5)

    /// A sheet that came to nothing after its coordinator died is handed out so often.
    static let maxAttempts = 3

    /// How the sheets stand.
    struct Verdict {
        var tally: SheetTally
        /// Sheets to hand out now.
        var orders: [(id: JobID, sheet: PlannedSheet, node: NodeID)] = []
        /// Those that ended with holes, or without outputs.
        var faulty: [JobHeader] = []
        /// The sheets that have outputs.
        var finished: [JobHeader] = []
        /// Jobs of earlier runs that nobody needs any more; named when all sheets have ended.
        var replaced: [JobID] = []
    }

    /// By number: when a node was asked last, and all nodes that were asked.
    private var asked: [Int: (at: Instant, nodes: [NodeID])] = [:]

    /// Compares the plan's sheets with the book.
    mutating func look(
        at plan: JobPlan, of whole: JobHeader, _ book: JobTable, _ view: PeerView, now: Instant
    ) -> Verdict {
        let sheets = plan.sheets
        let jobs = Dictionary(grouping: book.sheets(of: whole.id)) { $0.sheet?.number ?? 0 }
        var chosen: [Int: JobHeader] = [:]
        for sheet in sheets {
            let fit = jobs[sheet.number, default: []].filter { Self.counts($0, sheet, whole.state.run, view) }
            let isLost = fit.count < Self.maxAttempts && fit.allSatisfy(Self.diedWithItsCoordinator)
            chosen[sheet.number] = isLost ? nil : fit.bestSheet(in: view)
        }
        let ended = sheets.compactMap { chosen[$0.number] }.filter { !$0.isLive }
        var verdict = Verdict(tally: SheetTally(ended: ended.count, count: sheets.count))
        verdict.faulty = ended.filter { !$0.isComplete }
        verdict.finished = ended.filter { $0.state.manifest.outputs != nil }
        if ended.count == sheets.count {
            verdict.replaced = jobs.values.joined().filter { job in
                Self.isReplaced(job, by: chosen[job.sheet?.number ?? 0], whole.state.run)
            }.map(\.id).sorted()
        }
        asked = asked.filter { chosen[$0.key] == nil }
        verdict.orders = deal(plan, beside: chosen, view, now: now).map {
            (Self.id(of: $0, whole, book, view), $0, $1)
        }
        return verdict
    }

    /// Gives a sheet to each suitable node that renders none. Nodes that store the scenes come first.
    private mutating func deal(
        _ plan: JobPlan, beside begun: [Int: JobHeader], _ view: PeerView, now: Instant
    ) -> [(PlannedSheet, NodeID)] {
        let homes = view.assemblers(with: plan.fingerprint, plan.sheetNeed).map(\.id)
        let live = Dictionary(grouping: begun.values.filter(\.isLive), by: \.term.node)
        let pending = asked.filter { now - $0.value.at < Self.timeout }
        var free = Offers.preference(homes, holdingInputs: plan.inputHolders).flatMap { node in
            let (own, coming) = (live[node] ?? [], pending.values.count { $0.nodes.last == node })
            // A single node has nobody to steal from while its next sheet is prepared.
            let wanted = min(
                (homes.count == 1 ? 2 : 1) - own.count(where: \.isRendering), Self.maxPerNode - own.count)
            return repeatElement(node, count: max(0, wanted - coming))
        }
        var orders: [(PlannedSheet, NodeID)] = []
        // A node gets a sheet with remote scenes only when none with its own scenes is left.
        for mustRead in [true, false] {
            for sheet in plan.sheets
            where !free.isEmpty && begun[sheet.number] == nil && pending[sheet.number] == nil
                && asked[sheet.number]?.at != now
            {
                var tried = asked[sheet.number]?.nodes ?? []
                if homes.allSatisfy(tried.contains) { tried = [] }
                let place = free.firstIndex {
                    !tried.contains($0) && (!mustRead || sheet.readers.contains($0))
                }
                guard let node = place.map({ free.remove(at: $0) }) else { continue }
                asked[sheet.number] = (now, tried + [node])
                orders.append((sheet, node))
            }
        }
        return orders
    }

    /// Whether a job is this run's answer for a sheet. What an earlier run left counts when it is whole.
    private static func counts(
        _ job: JobHeader, _ sheet: PlannedSheet, _ run: RunID, _ view: PeerView
    ) -> Bool {
        guard let origin = job.sheet, origin.key == sheet.key else { return false }
        if job.isLive { return origin.run >= run || job.state.run > .first }
        switch job.state.manifest {
        case .complete: return job.isServed(in: view)
        case .partial: return origin.run >= run
        case .running, .cancelled: return false
        }
    }

    /// Its successor ended it without outputs: the plan may have been on the dead node's disk alone.
    private static func diedWithItsCoordinator(_ job: JobHeader) -> Bool {
        guard case .partial(_, nil) = job.state.manifest else { return false }
        return job.term.counter > 1
    }

    /// Outputs go only for better ones.
    private static func isReplaced(_ job: JobHeader, by heir: JobHeader?, _ run: RunID) -> Bool {
        guard let origin = job.sheet, origin.run < run, job.id != heir?.id else { return false }
        guard let heir, job.state.manifest.outputs != nil else { return true }
        return heir.isComplete || !job.isComplete && heir.state.manifest.outputs != nil
    }

    /// The first id for a sheet that no job has. Every coordinator of the run finds the same.
    private static func id(
        of sheet: PlannedSheet, _ whole: JobHeader, _ book: JobTable, _ view: PeerView
    ) -> JobID {
        let origin = SheetOrigin(whole: whole.id, number: sheet.number, key: sheet.key, run: whole.state.run)
        let isMixed = view.peers.contains { $0.isLegacy && $0.standing != .left }
        if isMixed, let id = origin.legacyID, book[id] == nil { return id }
        var attempt = 0
        while book[origin.id(attempt: attempt)] != nil { attempt += 1 }
        return origin.id(attempt: attempt)
    }
}

extension SheetDealer.Verdict {
    /// What is wrong with the sheets; nil when all are whole.
    var note: JobReason? {
        guard let first = faulty.first else { return nil }
        let failed = faulty.allSatisfy { $0.state.manifest.outputs == nil }
        return JobReason(
            "\(faulty.count) of \(tally.count) sheets \(failed ? "failed" : "have gaps"); the first: "
                + first.reason.text, code: .sheetsFailed,
            tally: JobReason.Tally(faulty.count, of: tally.count))
    }
}
