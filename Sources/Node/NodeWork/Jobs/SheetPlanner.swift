import Basics
import Cluster
import Engine
import Foundation
import Logging
import NodeDisk
import NodeScenes
import NodeState
package import Plans
import Requests
import Threads

/// Splits a large mosaic into sheets, which are tiles that each run as a separate job. The cluster protocol
/// schedules them (ChildJobs.md, Sheets).
struct SheetPlanner: Sendable {
    let resources: NodeResources
    let contents: JobContents
    let cluster: ClusterCalls
    let post: @Sendable (JobEvent) -> Void

    /// Splits a plan into sheets if the request or an earlier run did so, or no node has enough disk space.
    ///
    /// - Throws: `PlanError` when there would be too many.
    func cutIfNeeded(_ content: JobContent, formerRequest: () -> MosaicRequest?) throws -> JobContent {
        guard content.request.sheet == nil, content.request.fields == nil, !content.plan.makesTables else {
            return content
        }

        let side =
            content.request.sheets ?? formerRequest()?.sheet?.side
            ?? SheetCut.side(for: content.plan, room: cluster.maxFreeBytes)
        return try side.map(content.inSheets) ?? content
    }

    /// Returns the plan of the mosaic of which a request is a sheet.
    func mosaic(of request: MosaicRequest, _ part: SheetPart, job: JobID) throws -> JobContent {
        guard let digest = Digest(hexadecimal: part.plan) else {
            throw RuntimeError(
                "this part of the mosaic (a sheet) has no job plan; submit the whole mosaic again")
        }
        let whole = try contents.plan(digest, of: job, from: resources.scenes.members())
        // Otherwise a token without the permission for functions could run that of another job.
        guard request.function == whole.content.request.function else {
            throw RuntimeError(
                "this part of the mosaic (a sheet) does not match the job's plan; submit the whole mosaic "
                    + "again")
        }
        return whole.content
    }

    /// Returns a sheet's request with its scenes. They are those of an earlier plan of the sheet if a node
    /// still has one, because the catalogue may have changed since.
    func search(_ request: MosaicRequest, in mosaic: JobContent, job: JobID, former: MosaicRequest?) throws
        -> SearchedRequest
    {
        guard let former = former ?? earlierRequest(like: request, in: mosaic, job: job) else {
            var request = request
            request.sheet?.searched = Timestamp.text(resources.clock.unixTime.rounded())
            return try mosaic.scenes(ofSheet: request, find: resources.scenes.services.find)
        }
        var request = request
        request.found = former.found
        request.sheet?.searched = former.sheet?.searched
        return SearchedRequest(request)
    }

    private func earlierRequest(like request: MosaicRequest, in mosaic: JobContent, job: JobID)
        -> MosaicRequest?
    {
        guard let cut = mosaic.cut,
            let sheet = cut.sheets.first(where: {
                cut.position(of: $0.number).window == request.sheet?.window
            }),
            let key = Digest(hexadecimal: sheet.key)
        else { return nil }
        return (cluster.sheets([key])[key]?.all ?? []).lazy.compactMap { header -> MosaicRequest? in
            guard let plan = header.termState.plan else { return nil }
            let nodes = JobView(header).planProviders.filter(resources.scenes.members().contains)
            // Without the plan, the sheet searches again.
            return try? contents.plan(plan, of: header.id, from: nodes).content.request
        }.first
    }

    /// Creates and stores the request of a sheet, which is identical on every node.
    func prepare(_ sheet: ChildOrigin, as job: JobID, plan: Digest, from node: NodeID) {
        do {
            let others = resources.scenes.members().filter { $0 != node }
            let whole = try contents.plan(plan, of: sheet.parent, from: [node] + others).content
            guard let cut = whole.cut, cut.sheets.contains(where: { $0.number == sheet.number }) else {
                throw RuntimeError("its plan has no such sheet")
            }
            let position = cut.position(of: sheet.number)
            var request = whole.request
            (request.sheets, request.found) = (nil, request.found.map { _ in [] })
            request.sheet = SheetPart(plan: "\(plan.hash)", window: position.window, side: cut.side)
            request.title = SheetPosition.title(
                column: position.column, row: position.row, in: request.jobTitle)
            let digest = try contents.keep(try request.jobContent(), of: job)
            post(.childPrepared(job, sheet, title: request.jobTitle, request: digest))
        } catch {
            guard !resources.disks.noteJournalFailure(error) else { return }
            resources.logger.warning(
                "cannot prepare sheet \(sheet.number) of job \(sheet.parent): \(error)")
        }
    }
}

extension SheetPosition {
    /// Returns the title of a sheet's job. The format must match release 0.3.0, whose sheets record their
    /// position only there (`ChildOrigin.init(legacy:title:)`).
    package static func title(column: Int, row: Int, in whole: String) -> String {
        "\(whole.prefix(170)), sheet \(column), \(row)"
    }
}
