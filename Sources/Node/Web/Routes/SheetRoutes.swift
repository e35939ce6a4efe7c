import API
import Foundation
import HTTPTypes
import Hummingbird
import Mosaic
import NodeRuntime

extension WebServer {
    /// The sheets of mosaics that are cut into some.
    func addSheetRoutes(to router: Router<BasicRequestContext>) {
        router.get("jobs/:id/sheets") { _, context in
            let job = try await self.job(context)
            let sheets = try await self.reaching { try await self.node.sheets.all(of: job) }.map { sheet in
                SheetReport(
                    jobID: "\(sheet.job.id)", column: sheet.column, row: sheet.row,
                    state: sheet.job.state.rawValue,
                    message: sheet.job.reason.isEmpty ? nil : sheet.job.reason)
            }
            // Files can be fetched whose plan was lost.
            let whole = await self.gridIfAny(of: job)?.mosaicGrid.bounds
            return try Self.json(
                SheetsReport(sheets: sheets, bounds: whole.map { [$0.left, $0.bottom, $0.right, $0.top] }))
        }
        router.get("artifacts/:id/sheets/:place/:file") { request, context in
            let (job, place) = (try await self.job(context), try context.parameters.require("place"))
            let sheets = try await self.reaching { try await self.node.sheets.all(of: job) }
            guard let sheet = sheets.first(where: { "\($0.column)-\($0.row)" == place }) else {
                throw Problem(.notFound, "job \(job.id) has no sheet \(place.prefix(20))")
            }
            return try await self.artifact(of: sheet.job, request, context)
        }
    }

    /// A job's grid; nil also when its plan cannot be had.
    func gridIfAny(of job: JobView) async -> JobGrid? {
        do { return try await node.plans.grid(of: job) } catch { return nil }
    }

    /// A file that joins the sheets of a finished mosaic; nil when no file has that name.
    func joinedFile(_ name: String, of job: JobView) async throws -> Response? {
        guard name == SheetFiles.itemName || name.hasSuffix(".vrt") else { return nil }
        let sheets = try await node.sheets.all(of: job)
        guard !sheets.isEmpty, let grid = try await node.plans.grid(of: job), let side = grid.sheetSide,
            let bytes = try await node.smallOutput("mosaic.json", of: job)
        else { return nil }
        let files = SheetFiles(
            overview: try JSONValue(parsing: bytes), grid: grid.mosaicGrid)
        guard name != SheetFiles.itemName else { return try Self.json(files.item(keepsOverview: false)) }
        let raster = String(name.dropLast(3)) + "tif"
        guard let bands = files.bands(of: raster) else { return nil }
        var sources: [SheetView] = []
        // Only a period may have no file in a sheet.
        for sheet in sheets where sheet.job.outputs != nil {
            let names = grid.periods.isEmpty ? [raster] : try await node.outputs(of: sheet.job).map(\.name)
            if names.contains(raster) { sources.append(sheet) }
        }
        let text = files.vrt(of: raster, bands: bands, in: sources, side: side)
        return Response(
            status: .ok, headers: [.contentType: SheetFiles.vrtType],
            body: ResponseBody(byteBuffer: ByteBuffer(string: text)))
    }
}
