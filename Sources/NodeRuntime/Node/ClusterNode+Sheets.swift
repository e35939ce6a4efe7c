import Cluster
import Foundation
import Mosaic
import Raster
import Threads
import Wire

// Mosaics that are cut into sheets: for people they are one job (Jobs.md, Sheets).

/// A sheet of a mosaic, and the job that makes it.
public struct SheetView: Sendable {
    public let job: JobView
    /// Its place among the others, counted from the upper left.
    public let column: Int
    public let row: Int
}

extension ClusterNode {
    /// The jobs that make the sheets of a job's mosaic, row by row; none for other jobs.
    public func sheets(of job: JobView) async throws -> [SheetView] {
        let jobs = await sheetJobs(of: job.id)
        guard !jobs.isEmpty else { return [] }
        let members = loop.liveMembers()
        return try await blocking { [shell] in
            try jobs.map { job in
                let bytes = try shell.contents.bytes(job.header.request, of: job.id, from: members)
                guard let part = try JSONDecoder().decode(MosaicRequest.self, from: Data(bytes)).sheet else {
                    throw RuntimeError("job \(job.id) is not a sheet")
                }
                return SheetView(
                    job: job, column: part.window.x / part.side, row: part.window.y / part.side)
            }
        }
    }

    /// The same without their places.
    func sheetJobs(of whole: JobID) async -> [JobView] { await sheetJobs(of: [whole])[whole] ?? [] }

    /// The same of several jobs; those without sheets are left out.
    func sheetJobs(of wholes: Set<JobID>) async -> [JobID: [JobView]] {
        await look { Self.sheets(of: wholes, in: $0) }
    }

    private static func sheets(of wholes: Set<JobID>, in node: Node) -> [JobID: [JobView]] {
        guard let jobs = node.jobs else { return [:] }
        return jobs.book.all.reduce(into: [:]) { sheets, header in
            guard !header.isDeleted, let whole = header.id.whole, wholes.contains(whole) else { return }
            sheets[whole, default: []].append(JobView(header.seen(in: jobs.view)))
        }
    }

    // MARK: Pixels

    /// The sheet at a place in degrees; nil for a mosaic without sheets, and where it has none.
    func sheet(longitude: Double, latitude: Double, of job: JobView) async throws -> JobView? {
        guard job.id.mayHaveSheets, let places = try await grid(of: job)?.sheets,
            let sheet = try places.sheet(longitude: longitude, latitude: latitude, of: job.id)
        else { return nil }
        return await self.job(sheet)
    }

    /// A map tile of the sheets; nil when the job's own pixels are fine enough for it.
    func fineTile(
        _ tile: MapTileName, index: Int, _ colours: MapColours?, of job: JobView
    ) async throws -> [UInt8]? {
        guard job.id.mayHaveSheets, let grid = try await grid(of: job), let places = grid.sheets,
            let sheets = try places.sheets(under: tile, of: job.id)
        else { return nil }
        var pictures: [[UInt8]] = []
        for id in sheets {
            // A sheet lacks the periods in which it has no scene.
            guard let sheet = await self.job(id),
                let own = try await self.grid(of: sheet)?.indices.firstIndex(where: {
                    $0.name == grid.indices[index].name
                }), let picture = try await self.tile(tile, index: own, colours, of: sheet)
            else { continue }
            pictures.append(picture)
        }
        guard pictures.count > 1 else { return pictures.first }
        return try await blocking { [pictures] in try PictureStack.png(pictures) }
    }

    // MARK: Making them

    /// What hands sheets out.
    func sheetDesk() -> SheetJobs.Desk {
        SheetJobs.Desk(
            look: { [weak self] whole in
                guard let self else { return nil }
                return loop.lookNow(within: .seconds(5)) { [id = self.id] node in
                    let own = node.jobs?.view.own.fingerprint
                    let others = node.membership.table.rows.filter { row in
                        row.standing == .alive && row.record.claim.engine?.fingerprint == own
                            && row.record.claim.engine?.hasRoom == true
                    }
                    let sheets = Self.sheets(of: [whole], in: node)[whole] ?? []
                    return SheetJobs.Sight(
                        sheets: Dictionary(uniqueKeysWithValues: sheets.map { ($0.id, $0) }),
                        nodes: (others.map(\.id) + [id]).sorted())
                }
            },
            room: { [weak self] in self?.room(enough: $0) ?? .max },
            submit: { [weak self] sheet, request, node in
                guard let self else { return }
                if node == id {
                    try take(sheet, request, from: node)
                } else {
                    _ = try bulk.bytes(.instruction(.submit(sheet, request: request)), from: node, limit: 64)
                }
            },
            resume: { [weak self] sheet in
                guard let self else { return }
                Task { await self.request(.resume, sheet) }
            })
    }

    /// The most bytes that are free on a node's disk; others are asked only if this one has too few. Blocks.
    private func room(enough: Int) -> Int {
        let own = freeBytes
        guard own < enough else { return own }
        let others = Result {
            try Self.wait { [self] in
                var most = 0
                for node in loop.liveMembers() {
                    if case .success(let answer?) = await Result.of({ try await facts(of: node) }) {
                        most = max(most, answer.facts.room?.free ?? 0)
                    }
                }
                return most
            }
        }
        guard case .success(let most) = others else { return own }
        return max(own, most)
    }

    /// Takes a sheet, as another node wants it. Blocks.
    func take(_ sheet: JobID, _ request: Digest, from peer: NodeID) throws {
        let bytes = try shell.contents.bytes(request, of: sheet, from: [peer])
        let wanted = try JSONDecoder().decode(MosaicRequest.self, from: Data(bytes))
        guard wanted.sheet != nil else { throw RuntimeError("job \(sheet) is not a sheet") }
        _ = try Self.wait { try await self.handIn(wanted, as: sheet, nil) }
    }
}
