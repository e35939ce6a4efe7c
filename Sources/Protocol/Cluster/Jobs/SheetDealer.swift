// The sheets of a mosaic are part of its plan, so they are cut once: nothing is handed out before the keepers
// have that plan, and a successor goes on with it. How each sheet stands is in the book, so the dealer
// remembers only whom it has just asked (Jobs.md, Sheets).

/// Has the sheets of one run made, a few at a time, at the coordinator of the whole.
struct SheetDealer: Sendable {
    static let lookEvery = Span.seconds(1)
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
        /// Some sheet has outputs.
        var hasOutputs = false
        /// Jobs of earlier runs that nobody needs any more; named when all sheets have ended.
        var replaced: [JobID] = []
    }

    /// By number: when a node was asked last, and how many were.
    private var asked: [Int: (at: Instant, count: Int)] = [:]
    /// When the sheets are looked at again.
    var nextLook: Instant

    init(now: Instant) { nextLook = now }

    /// Compares the plan's sheets with the book.
    mutating func look(
        at sheets: [PlannedSheet], of whole: JobHeader, _ book: JobTable, _ view: PeerView, now: Instant
    ) -> Verdict {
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
        verdict.hasOutputs = ended.contains { $0.state.manifest.outputs != nil }
        if ended.count == sheets.count {
            verdict.replaced = jobs.values.joined().filter { job in
                Self.isReplaced(job, by: chosen[job.sheet?.number ?? 0], whole.state.run)
            }.map(\.id).sorted()
        }
        asked = asked.filter { chosen[$0.key] == nil }
        let nodes = view.peers.filter {
            view.isAlive($0.id) && $0.takesRoles && $0.fingerprint == whole.reign.fingerprint
        }
        guard !nodes.isEmpty else { return verdict }
        // If all ran at once, all would end together and keep their results until then.
        let free = nodes.count + 1 - (chosen.count - ended.count)
        for sheet in sheets.lazy.filter({ chosen[$0.number] == nil }).prefix(max(0, free)) {
            let before = asked[sheet.number]
            if let before, now - before.at < Self.timeout { continue }
            let count = before?.count ?? 0
            asked[sheet.number] = (now, count + 1)
            let node = nodes[(sheet.number + count) % nodes.count].id
            verdict.orders.append((Self.id(of: sheet, whole, book, view), sheet, node))
        }
        return verdict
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
