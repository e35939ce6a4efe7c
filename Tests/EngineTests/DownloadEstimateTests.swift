import Basics
import Plans
import Requests
import TestSupport
import Testing

@testable import Engine

/// Tests which tasks are predicted to download the same blocks of scenes of 2048 × 2048 pixels.
struct DownloadEstimateTests {
    private func grid(_ side: Int, offset: Double = 0, pixel: Double = 10) -> Grid {
        Grid(
            crs: CRS("EPSG:32633"), originX: 500_000 + 10 * offset, originY: 5_200_000 - 10 * offset,
            pixelWidth: pixel, pixelHeight: pixel, columns: side, rows: side)
    }

    /// Plans tasks of 512 pixels over a scene with two bands of 1 MiB each.
    private func plan(
        _ area: Grid, blocks: (columns: Int, rows: Int)?, averaging: AveragingRule? = nil,
        periods: [MosaicPeriod]? = nil
    ) throws -> MosaicPlan {
        var file = SourceFile(address: "/vsicurl/https://host/a.tif", size: 1 << 20, version: "1")
        file.blocks = blocks.map { SourceFile.Blocks(columns: $0.columns, rows: $0.rows, overviews: 1) }
        let band = Band(
            file: file, number: 1, grid: grid(2048), sample: .uint16, nodata: 0,
            radiometry: Radiometry(scale: 0.0001, offset: 0, origin: .productMetadata))
        let scenes = (0..<(periods?.count ?? 1)).map {
            Scene(id: "scene \($0)", sensor: .sentinel2, bands: ["red": band, "nir": band])
        }
        return MosaicPlan(
            grid: area, scenes: scenes, extents: scenes.map { _ in band.grid.bounds },
            layers: try OutputLayer.resolve(MosaicRequest()), rules: RenderRules(averaging: averaging),
            taskEdge: 512, result: .rasters(.init(periods: periods)))
    }

    private func readers(_ plan: MosaicPlan) -> [[Int]] { DownloadEstimate.all(of: plan).map(\.tasks) }

    @Test func tasksShareTheBlocksThatAreLargerThanThey() throws {
        let quarters = DownloadEstimate.all(of: try plan(grid(2048), blocks: (1024, 1024)))
        expectEqual(
            quarters, [0, 4, 8, 12].map { DownloadEstimate(tasks: Array($0..<$0 + 4), bytes: 1 << 19) })
        expectEqual(readers(try plan(grid(2048), blocks: (2048, 2048))), [Array(0..<16)])
        #expect(readers(try plan(grid(2048), blocks: (512, 512))).isEmpty)
        #expect(readers(try plan(grid(2048), blocks: nil)).isEmpty)
    }

    @Test func aRowOfTasksSharesItsStrips() throws {
        let plan = try plan(grid(2048), blocks: (2048, 2))
        let rows = readers(plan).map { $0.map { plan.tasks[$0].window.y } }
        expectEqual(Set(rows), Set([0, 512, 1024, 1536].map { Array(repeating: $0, count: 4) }))
    }

    @Test func anOffsetAreaSharesBlocksAlongTheEdgesOfTasks() throws {
        let estimates = DownloadEstimate.all(of: try plan(grid(1024, offset: 100), blocks: (512, 512)))
        expectEqual(estimates.map(\.tasks.count).sorted(), [1, 1, 1, 1, 2, 2, 2, 2, 4])
        #expect(estimates.allSatisfy { $0.bytes == 1 << 17 })
    }

    @Test func aBlockOfAnOverviewCoversMoreTasks() throws {
        let coarse = grid(1024, pixel: 20)
        #expect(readers(try plan(coarse, blocks: (1024, 1024))).isEmpty)
        let estimates = DownloadEstimate.all(
            of: try plan(coarse, blocks: (1024, 1024), averaging: .overviews))
        expectEqual(estimates, [DownloadEstimate(tasks: [0, 1, 2, 3], bytes: 1 << 19)])
    }

    @Test func periodsWithTheirOwnScenesShareNothing() throws {
        let periods = [
            MosaicPeriod(name: "2024-07", scenes: [0]), MosaicPeriod(name: "2024-08", scenes: [1]),
        ]
        let plan = try plan(grid(1024), blocks: (1024, 1024), periods: periods)
        expectEqual(readers(plan), [[0, 1, 2, 3], [4, 5, 6, 7]])
    }

    @Test func aCompactPlanCarriesTheEstimatesAndKeepsItsKeys() throws {
        func content(_ blocks: (columns: Int, rows: Int)?) throws -> JobContent {
            JobContent(request: MosaicRequest(), plan: try plan(grid(2048), blocks: blocks), fingerprint: "a")
        }
        let (shared, former) = (try content((1024, 1024)), try content(nil))
        expectEqual(shared.downloads.count, 4)
        expectEqual(shared.compacted().downloads, shared.downloads)
        #expect(former.compacted().downloads.isEmpty)
        expectEqual(shared.job.keys, former.job.keys)
    }
}
