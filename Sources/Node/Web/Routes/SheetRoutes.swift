import API
import Basics
import Foundation
import HTTPTypes
import Hummingbird
import NodeRuntime
import NodeState

/// The routes that list and serve sheets, the separate files into which a large mosaic is cut.
extension WebServer {
    func addSheetRoutes(to router: Router<BasicRequestContext>) {
        router.get("jobs/:id/sheets") { _, context in
            let job = try await self.job(context)
            let sheets = try await self.withGatewayErrors { try await self.node.sheets.all(of: job) }.map {
                sheet in
                SheetReport(
                    jobID: "\(sheet.job.id)", column: sheet.column, row: sheet.row,
                    state: sheet.job.state.rawValue,
                    message: sheet.job.reason.isEmpty ? nil : sheet.job.reason)
            }
            // The bounds are optional, so that files can be fetched even if the plan was lost.
            let whole = await self.gridIfAny(of: job)?.mosaicGrid.bounds
            return try Self.json(
                SheetsReport(sheets: sheets, bounds: whole.map { [$0.left, $0.bottom, $0.right, $0.top] }))
        }
        router.get("artifacts/:id/sheets/:place/:file") { request, context in
            if let response = try await self.namedFile(request, context) { return response }
            let job = try await self.job(context)
            let cell = try context.parameters.require("place")
            let sheets = try await self.withGatewayErrors { try await self.node.sheets.all(of: job) }
            guard let sheet = sheets.first(where: { "\($0.column)-\($0.row)" == cell }) else {
                throw Problem(.notFound, "job \(job.id) has no sheet \(cell.prefix(20))")
            }
            return try await self.artifact(of: sheet.job, request, context)
        }
    }

    /// Returns a job's grid, or nil if the job has no plan or the plan is unavailable.
    func gridIfAny(of job: JobView) async -> JobGrid? {
        do { return try await node.plans.grid(of: job) } catch { return nil }
    }
}
