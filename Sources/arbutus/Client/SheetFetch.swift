import API
import Client
import Engine
import Foundation
import Mosaic
import Raster

/// Downloads a mosaic that is cut into sheets: each into a folder of its own, `sheets/COLUMN-ROW`, and for
/// each raster a VRT that joins them. `mosaic.json` names the VRTs, and the pictures are those of the
/// overview.
struct SheetFetch {
    let client: ClusterClient
    /// Fetches the files of the whole's own job.
    let overview: JobFetch
    let job: String
    let sheets: SheetsReport
    let folder: String
    /// What an earlier job wrote there.
    let former: FormerOutputs
    /// Other sheets are left out; nil: all are wanted.
    let area: Area?

    /// - Returns: the VRTs, the files of the sheets and those of the overview; and the sheets with gaps.
    /// - Throws: `ClientError`; `RequestError` when no sheet lies in the area; `RasterError`.
    func run(_ report: @escaping @Sendable (JobFetch.Progress) -> Void) async throws -> (
        files: [JobFetch.File], faulty: [SheetReport]
    ) {
        let wanted = try await chosen()
        let holders = await FileHolders(askedOf: client)
        let numbered = wanted.enumerated().filter(\.element.hasFiles)
        let files = try await numbered.concurrentMap(limit: JobFetch.parallelFiles) {
            [client, folder] number, sheet in
            let place = "sheets/\(sheet.column)-\(sheet.row)"
            let revival = MosaicRevival(client, job: sheet.jobID)
            _ = try await revival.run(saying: Terminal.say)
            var fetch = JobFetch(client, job: sheet.jobID, into: "\(folder)/\(place)")
            fetch.holders = holders
            return try await revival.retrying(saying: Terminal.say) {
                try await fetch.run { progress in
                    var progress = progress
                    progress.file = "sheet \(number + 1) of \(wanted.count), \(progress.file)"
                    report(progress)
                }
            }
        }.flatMap(\.self)
        let joined = try joined(files)
        return (joined + files + (try await item(report)), wanted.filter { $0.state != "complete" })
    }

    /// The item of the joined mosaic, with the small files that it names. Older nodes have none, nor has a
    /// mosaic whose plan was lost.
    private func item(_ report: @escaping @Sendable (JobFetch.Progress) -> Void) async throws -> [JobFetch
        .File]
    {
        let item: Data
        do {
            item = try await client.data(.anywhere("/artifacts/\(job)/sheets.json")).0
        } catch let error as ClientError where error.isNotFound || sheets.bounds == nil {
            former.remove("mosaic.json")
            return []
        }
        var fetch = overview
        fetch.isWanted = { !$0.hasSuffix(".tif") }
        return try await fetch.run(report).map { file in
            guard file.name == "mosaic.json" else { return file }
            try item.write(to: URL(filePath: file.path), options: .atomic)
            return JobFetch.File(name: file.name, path: file.path, bytes: item.count, wasHere: false)
        }
    }

    private func joined(_ files: [JobFetch.File]) throws -> [JobFetch.File] {
        let rasters = Dictionary(grouping: files.filter { $0.name.hasSuffix(".tif") }, by: \.name)
        return try rasters.sorted { $0.key < $1.key }.map { name, files in
            let joined = name.dropLast(4) + ".vrt"
            let path = "\(folder)/\(joined)"
            former.remove(name)
            // A date may have no scene in some sheets: all rasters get the extent of the whole.
            try JoinedRaster.write(files.map(\.path), to: path, bounds: area == nil ? sheets.bounds : nil)
            let size = try FileManager.default.attributesOfItem(atPath: path)[.size] as? Int
            return JobFetch.File(name: String(joined), path: path, bytes: size ?? 0, wasHere: false)
        }
    }

    private func chosen() async throws -> [SheetReport] {
        guard let area else { return sheets.sheets }
        struct Item: Decodable {
            let bbox: Area
        }
        var chosen: [SheetReport] = []
        for sheet in sheets.sheets {
            // Where a sheet without files lies is not known here.
            guard sheet.hasFiles else {
                chosen.append(sheet)
                continue
            }
            let item = try await client.value(Item.self, .anywhere("/artifacts/\(sheet.jobID)/mosaic.json"))
            if Footprint(item.bbox).touches(area) { chosen.append(sheet) }
        }
        guard chosen.contains(where: \.hasFiles) else {
            throw RequestError("the mosaic has nothing in that area; check --bbox (west,south,east,north)")
        }
        return chosen
    }
}
