import Cluster
import Engine
import Foundation
import Logging
import Mosaic
import Synchronization

// The plans and requests of mosaics in sheets. Who makes which sheet when, the protocol decides (Jobs.md,
// Sheets).

extension JobShell {
    /// A plan in sheets, if the request wants some, an earlier run had some, or no node has room for it.
    ///
    /// - Throws: `PlanError` when there would be too many.
    func cutIfNeeded(_ content: JobContent, of job: JobID) throws -> JobContent {
        guard content.request.fields == nil, content.plan.fields == nil else { return content }
        let room = maxRoom.withLock { $0 }
        let side =
            content.request.sheets ?? formerPlan(of: job)?.sheet?.side
            ?? SheetCut.side(for: content.plan, room: room)
        return try side.map(content.inSheets) ?? content
    }

    /// What a job makes that is a sheet of another one's mosaic; nil for others.
    func sheetContent(_ request: MosaicRequest, of job: JobID) throws -> JobContent? {
        guard let part = request.sheet else { return nil }
        guard let digest = Digest(hexadecimal: part.plan) else {
            throw RuntimeError("the sheet names no plan; submit the whole mosaic again")
        }
        let whole = try contents.plan(digest, of: job, from: parts.scenes.members())
        return try whole.content.part(part, fingerprint: parts.fingerprint)
    }

    /// Makes and keeps the request of a sheet: the same bytes on every node.
    func prepare(_ sheet: SheetOrigin, as job: JobID, plan: Digest, from node: NodeID) {
        do {
            let others = parts.scenes.members().filter { $0 != node }
            let whole = try contents.plan(plan, of: sheet.whole, from: [node] + others).content
            guard let cut = whole.cut, cut.sheets.contains(where: { $0.number == sheet.number }) else {
                throw RuntimeError("its plan has no such sheet")
            }
            let place = cut.place(of: sheet.number)
            var request = whole.request
            (request.sheets, request.found) = (nil, request.found.map { _ in [] })
            request.sheet = SheetPart(plan: "\(plan.hash)", window: place.window, side: cut.side)
            request.title = SheetPlace.title(column: place.column, row: place.row, in: request.jobTitle)
            let digest = try contents.keep(try request.jobContent(), of: job)
            answer(.sheetPrepared(job, sheet, title: request.jobTitle, request: digest))
        } catch {
            guard !parts.room.explains(error) else { return }
            parts.logger.warning("cannot take sheet \(sheet.number) of job \(sheet.whole): \(error)")
        }
    }
}

extension SheetPlace {
    /// What people call the sheet's job. Release 0.3.0 wrote the same, and nothing else tells where its
    /// sheets lie (`SheetOrigin.init(legacy:title:)`).
    static func title(column: Int, row: Int, in whole: String) -> String {
        "\(whole.prefix(170)), sheet \(column), \(row)"
    }
}
