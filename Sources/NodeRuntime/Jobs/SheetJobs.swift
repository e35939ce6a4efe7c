import Cluster
import Engine
import Foundation
import Mosaic
import Synchronization

/// Has the sheets of a large mosaic made, each by a job of its own, a few at a time (Jobs.md, Sheets). The
/// job of the whole is in its planning meanwhile: whoever takes it over finds the sheets by their ids and
/// goes on.
final class SheetJobs: Sendable {
    /// What the node sees of a mosaic's sheets.
    struct Sight: Sendable {
        let sheets: [JobID: JobView]
        /// Living nodes that can coordinate some, this one included; ascending.
        let nodes: [NodeID]
    }

    /// What the node does for it. May block.
    struct Desk: Sendable {
        /// nil: the node is busy.
        let look: @Sendable (_ whole: JobID) -> Sight?
        /// The most bytes that are free on the disk of any node, as far as that matters.
        let room: @Sendable (_ enough: Int) -> Int
        /// Has a node take a job, whose request this one keeps.
        let submit: @Sendable (_ sheet: JobID, _ request: Digest, _ node: NodeID) throws -> Void
        let resume: @Sendable (_ sheet: JobView) -> Void
    }

    /// A job whose mosaic is made.
    struct Order {
        let job: JobID
        let run: RunID
        let request: MosaicRequest
        /// Who may have what this node lacks.
        let members: [NodeID]
        /// Asked before each sheet that is handed out.
        let isWanted: () -> Bool
    }

    private let contents: JobContents
    private let desk = Mutex<Desk?>(nil)
    private let wholes = Mutex<[JobID: Whole]>([:])

    /// A mosaic whose sheets are made.
    private struct Whole {
        let plan: JobContents.Known
        let side: Int
        let sheets: [JobID: SheetPlace]
        /// The run in which sheets were resumed, and when.
        var run = RunID.first
        var resumed: [JobID: (run: UInt32, at: ContinuousClock.Instant)] = [:]

        /// The request's part for a window.
        func part(_ window: PixelWindow, scale: Int = 1) -> SheetPart {
            SheetPart(plan: "\(plan.plan.digest.hash)", window: window, side: side, scale: scale)
        }
    }

    init(contents: JobContents) { self.contents = contents }

    /// From now on sheets are handed out.
    func begin(_ desk: Desk) { self.desk.withLock { $0 = desk } }

    /// Nothing more is needed of a job's sheets.
    func forget(_ job: JobID) { wholes.withLock { $0[job] = nil } }

    /// What a job renders itself: all of an ordinary mosaic, and of one in sheets an overview, when all of
    /// them are complete.
    ///
    /// - Parameter plan: plans all of it.
    /// - Throws: `SheetsUnderWay` before that; a sentence when some failed.
    func content(_ order: Order, plan: () throws -> JobContent) throws -> JobContent {
        guard order.job.mayHaveSheets, order.request.fields == nil else { return try plan() }
        guard let desk = desk.withLock({ $0 }), let sight = desk.look(order.job) else {
            guard order.request.sheets != nil else { return try plan() }
            throw SheetsUnderWay(done: 0, of: nil)
        }
        var whole: Whole
        if let known = try known(order, sight) {
            whole = known
        } else {
            let content = try plan()
            guard let side = order.request.sheets ?? Self.side(for: content.plan, room: desk.room) else {
                return content
            }
            whole = try cut(try contents.keep(content, of: order.job), of: order.job, side)
        }
        defer { wholes.withLock { $0[order.job] = whole } }
        try advance(&whole, order, sight, desk)
        let all = whole.plan.content.plan
        return try whole.plan.content.part(whole.part(all.grid.window, scale: all.overviewScale))
    }

    /// - Throws: `SheetsUnderWay` until all sheets are complete; a sentence when some failed.
    private func advance(_ whole: inout Whole, _ order: Order, _ sight: Sight, _ desk: Desk) throws {
        if whole.run != order.run { (whole.run, whole.resumed) = (order.run, [:]) }
        var (done, atWork) = (0, 0)
        var (missing, failed): ([JobID], [JobView]) = ([], [])
        for id in whole.sheets.keys.sorted() {
            guard let sheet = sight.sheets[id] else {
                missing.append(id)
                continue
            }
            switch sheet.state {
            case .running: atWork += 1
            case .complete: done += 1
            case .partial, .failed, .cancelled:
                if order.run > .first, isResumed(sheet, &whole, desk) {
                    atWork += 1
                } else if sheet.state == .partial {
                    done += 1
                } else {
                    failed.append(sheet)
                }
            }
        }
        for id in missing.prefix(max(0, sight.nodes.count + 1 - atWork)) where order.isWanted() {
            try submit(id, whole, order.request, to: sight.nodes, desk)
        }
        guard done + failed.count == whole.sheets.count else {
            throw SheetsUnderWay(done: done, of: whole.sheets.count)
        }
        if let first = failed.first {
            throw RuntimeError(
                "\(failed.count) of \(whole.sheets.count) sheets failed; the first: "
                    + "\(first.reason.isEmpty ? first.state.rawValue : first.reason)")
        }
    }

    /// Whether a sheet that ended badly in an earlier run gets another one, which takes a moment to begin.
    private func isResumed(_ sheet: JobView, _ whole: inout Whole, _ desk: Desk) -> Bool {
        if let asked = whole.resumed[sheet.id] {
            guard asked.run == sheet.run else { return false }
            if .now < asked.at + .seconds(40) { return true }
        }
        whole.resumed[sheet.id] = (sheet.run, .now)
        desk.resume(sheet)
        return true
    }

    // MARK: Cutting

    /// A mosaic that is cut already: the plan is the one that its sheets have.
    private func known(_ order: Order, _ sight: Sight) throws -> Whole? {
        if let known = wholes.withLock({ $0[order.job] }) { return known }
        guard let sheet = sight.sheets.values.min(by: { $0.id < $1.id }) else { return nil }
        let bytes = try contents.bytes(sheet.header.request, of: order.job, from: order.members)
        let request = try JSONDecoder().decode(MosaicRequest.self, from: Data(bytes))
        guard let part = request.sheet, let digest = Digest(hexadecimal: part.plan) else {
            throw RuntimeError("job \(sheet.id) is not a sheet of job \(order.job)")
        }
        return try cut(
            try contents.plan(digest, of: order.job, from: order.members), of: order.job, part.side)
    }

    private func cut(_ plan: JobContents.Known, of job: JobID, _ side: Int) throws -> Whole {
        let places = try plan.content.plan.sheets(side: side)
        let columns = plan.content.plan.grid.columns
        let sheets = places.map { (job.sheet(column: $0.column, row: $0.row, of: columns, side: side), $0) }
        return Whole(plan: plan, side: side, sheets: Dictionary(uniqueKeysWithValues: sheets))
    }

    /// The side of the sheets of a mosaic for which no node has room; nil: one has.
    static func side(for plan: MosaicPlan, room: (_ enough: Int) -> Int) -> Int? {
        // Results of tasks and the files made of them: twice 4.5 bytes a pixel.
        let pixelBytes = 9 * plan.indices.count * plan.mosaicCount
        let need = plan.grid.columns * plan.grid.rows * pixelBytes
        let free = room(need)
        guard need > free else { return nil }
        var side = SheetPart.usualSide
        while side > MosaicPlan.blockEdge, side * side * pixelBytes > free / 4 { side /= 2 }
        return side
    }

    /// Hands a sheet to the node whose turn it is, or to the next one that takes it.
    private func submit(
        _ id: JobID, _ whole: Whole, _ request: MosaicRequest, to nodes: [NodeID], _ desk: Desk
    ) throws {
        guard let place = whole.sheets[id] else { return }
        var own = request
        own.sheets = nil
        own.sheet = whole.part(place.window)
        own.title = "\((request.title ?? request.jobTitle).prefix(170)), sheet \(place.column), \(place.row)"
        let digest = try contents.keep(try own.jobContent(), of: id)
        let first = Int(id.low & JobID.sheetMask) % nodes.count
        var failure: (any Error)?
        for node in nodes[first...] + nodes[..<first] {
            do { return try desk.submit(id, digest, node) } catch { failure = error }
        }
        if let failure { throw failure }
    }
}

/// Sheets of a job are not complete yet.
struct SheetsUnderWay: Error, CustomStringConvertible {
    let done: Int
    /// nil: not known yet.
    let of: Int?

    var description: String { of.map { "\(done) of \($0) sheets are complete" } ?? "preparing the sheets" }
}

extension JobView {
    /// The share of a mosaic's sheets that are complete, as its coordinator said last; nil for other jobs.
    public var sheetShare: Double? {
        guard state == .running, id.mayHaveSheets,
            let match = reason.firstMatch(of: /([0-9]{1,6}) of ([0-9]{1,6}) sheets are complete/),
            let done = Double(match.1), let all = Double(match.2), all > 0
        else { return nil }
        return min(1, done / all)
    }
}
