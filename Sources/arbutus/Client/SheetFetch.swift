import API
import Basics
import Client
import Engine
import Foundation
import Requests
import Writers

/// Downloads a large mosaic that the cluster has split into sheets, which are rectangular parts with a job
/// each. Every sheet goes to `sheets/COLUMN-ROW`, and one VRT per raster joins them. `mosaic.json` lists the
/// VRTs, and the preview images come from the low-resolution overview.
struct SheetFetch {
    let client: ClusterClient
    /// Downloads the overview, which is the output of the parent job.
    let overview: JobFetch
    let job: String
    let sheets: SheetsReport
    let folder: String
    /// The outputs of an earlier job in the same folder.
    let previousOutputs: PreviousOutputs
    /// If set, only the sheets that touch this area are downloaded.
    let area: Area?

    /// - Returns: all files (the VRTs, the sheets' and the overview's), and the sheets that have gaps.
    /// - Throws: `ClientError`; `RequestError` when no sheet lies in the area; `RasterError`.
    func run(_ report: @escaping @Sendable (JobFetch.Progress) -> Void) async throws -> (
        files: [JobFetch.File], faulty: [SheetReport]
    ) {
        let wanted = try await sheetsInArea()
        let replicas = await ReplicaSelector(using: client)
        let numbered = wanted.enumerated().filter(\.element.hasFiles)
        let files = try await numbered.concurrentMap(limit: JobFetch.parallelFiles) {
            [client, folder] number, sheet in
            let subfolder = "sheets/\(sheet.column)-\(sheet.row)"
            let recovery = OutputRecovery(client, job: sheet.jobID)
            _ = try await recovery.run(notifying: Terminal.say)
            var fetch = JobFetch(client, job: sheet.jobID, into: "\(folder)/\(subfolder)")
            fetch.replicaSelector = replicas
            return try await recovery.retrying(notifying: Terminal.say) {
                try await fetch.run { progress in
                    var progress = progress
                    progress.file = "sheet \(number + 1) of \(wanted.count), \(progress.file)"
                    report(progress)
                }
            }
        }.flatMap(\.self)
        let others = try await fetchItem(report)
        let item = try others.first { $0.name == "mosaic.json" }.flatMap {
            ResultItem(parsing: try Data(contentsOf: URL(filePath: $0.path)))
        }
        return (try writeVRTs(files, item) + files + others, wanted.filter { $0.state != "complete" })
    }

    /// Downloads the STAC item of the joined mosaic and the small files that it lists. There is no item if
    /// the mosaic's plan was lost.
    private func fetchItem(
        _ report: @escaping @Sendable (JobFetch.Progress) -> Void
    ) async throws -> [JobFetch.File] {
        var call = ClusterClient.Call.anywhere("/artifacts/\(job)/sheets.json")
        call.needsEveryAnswer = true
        let item: Data
        do {
            item = try await client.data(call).0
        } catch let error as ClientError where error.isNotFound || sheets.bounds == nil {
            previousOutputs.remove("mosaic.json")
            return []
        }
        return try await overview.run(only: { !$0.hasSuffix(".tif") }, report).map { file in
            guard file.name == "mosaic.json" else { return file }
            try item.write(to: URL(filePath: file.path), options: .atomic)
            return JobFetch.File(name: file.name, path: file.path, bytes: item.count, wasHere: false)
        }
    }

    private func writeVRTs(_ files: [JobFetch.File], _ item: ResultItem?) throws -> [JobFetch.File] {
        let rasters = Dictionary(grouping: files.filter { $0.name.hasSuffix(".tif") }, by: \.name)
        return try rasters.sorted { $0.key < $1.key }.map { name, files in
            let vrtName = name.dropLast(4) + ".vrt"
            let path = "\(folder)/\(vrtName)"
            previousOutputs.remove(name)
            // A date may have no scene in some sheets, so give every raster the full mosaic's extent.
            try JoinedRaster.write(
                files.map(\.path), to: path, bounds: area == nil ? sheets.bounds : nil, item: item)
            let size = try FileManager.default.attributesOfItem(atPath: path)[.size] as? Int
            return JobFetch.File(name: String(vrtName), path: path, bytes: size ?? 0, wasHere: false)
        }
    }

    private func sheetsInArea() async throws -> [SheetReport] {
        guard let area else { return sheets.sheets }
        var selected: [SheetReport] = []
        for sheet in sheets.sheets {
            // The extent of a sheet without files is unknown here, so keep it.
            guard sheet.hasFiles else {
                selected.append(sheet)
                continue
            }
            let bytes = try await client.data(.anywhere("/artifacts/\(sheet.jobID)/mosaic.json")).0
            guard let bbox = ResultItem(parsing: bytes)?.bbox else {
                throw ClientError.file(
                    "mosaic.json of job \(sheet.jobID) has no bbox; to check the job's files, run arbutus "
                        + "verify")
            }
            if Footprint(bbox).touches(area) { selected.append(sheet) }
        }
        guard selected.contains(where: \.hasFiles) else {
            throw RequestError("the mosaic has nothing in that area; check --bbox (west,south,east,north)")
        }
        return selected
    }
}
