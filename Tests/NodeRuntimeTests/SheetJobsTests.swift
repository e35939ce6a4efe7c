import Basics
import Cluster
import Engine
import Plans
import Requests
import TestSupport
import Testing

@testable import NodeRuntime
@testable import NodeState

/// Tests that a mosaic too large for any node's disk is split into sheets: rectangular parts with a job each.
@Suite(.tags(.sockets), .serialized) struct SheetJobsTests {
    /// The request does not ask for sheets, but the mosaic needs 70 MB and only 50 MB are free.
    @Test(.timeLimit(.minutes(3))) func aMosaicThatFitsNoDiskIsSplit() async throws {
        let group = try NodeGroup()
        let node = try await group.start("a", free: 50_000_000)
        var request = MosaicRequest()
        request.scenes = [try TestScene.write(group.folder + "/scene", columns: 3000, rows: 2600)]
        request.indices = ["ndvi"]
        let (id, _) = try await node.submit(request)
        try await expectEqual(node.end(of: id).state, .complete)
        let job = try unwrap(await node.job(id))
        let sheets = try await node.sheets.all(of: job)
        expectEqual(sheets.map { [$0.column, $0.row] }, (0..<9).map { [$0 % 3, $0 / 3] })
        #expect(sheets.allSatisfy { $0.job.state == .complete })
        await expectEqual(node.jobs().map(\.id), [id])
        try await eventually("all sheets count") { await node.facts.sizes(of: [job])[id] ?? 0 > 10_000_000 }
        _ = try await node.delete(job, forced: false)
        #expect(await node.jobs().isEmpty)
        #expect(await node.sheets.jobs(of: [id]).isEmpty)
        await group.stop()
    }

    @Test func sheetsFitTheSmallestFreeSpace() throws {
        let mebibyte = 1 << 20
        func side(freeBytes: Int) throws -> Int? {
            let grid = Grid(
                crs: CRS("EPSG:32633"), originX: 0, originY: 0, pixelWidth: 10, pixelHeight: 10,
                columns: 20_000,
                rows: 20_000)
            let plan = MosaicPlan(
                grid: grid, scenes: [], extents: [], layers: try OutputLayer.resolve(MosaicRequest()),
                rules: RenderRules(), taskEdge: 1024)
            return SheetCut.side(for: plan) { _ in freeBytes }
        }
        try expectEqual(side(freeBytes: 4000 * mebibyte), nil)
        try expectEqual(side(freeBytes: 3000 * mebibyte), 8192)
        try expectEqual(side(freeBytes: 40 * mebibyte), 1024)
        try expectEqual(side(freeBytes: 0), 512)
    }
}
