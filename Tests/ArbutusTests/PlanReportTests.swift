import Basics
import Engine
import Foundation
import Plans
import Platform
import Requests
import TestSupport
import Testing

@testable import arbutus

/// Tests the cost estimates and the text of `arbutus plan`.
struct PlanReportTests {
    private let grid = Grid(
        crs: CRS("EPSG:32633"), originX: 500_000, originY: 5_200_000, pixelWidth: 10, pixelHeight: 10,
        columns: 1024, rows: 1024)

    private func band(_ name: String, bytes: Int?) -> Band {
        Band(
            file: SourceFile(address: name, size: bytes, version: nil), number: 1, grid: grid,
            sample: .uint16,
            nodata: 0, radiometry: Radiometry(scale: 0.0001, offset: -1000, origin: .productMetadata))
    }

    /// - Parameter depth: the number of overlapping scenes.
    private func plan(_ jobGrid: Grid, mask: MaskRule, depth: Int = 1) throws -> RenderPlan {
        let scene = Scene(
            id: "S2A_33TWM", sensor: .sentinel2, level: "L2A", acquired: 1_692_093_477, cloudCover: 0.21,
            tile: "33TWM", baseline: 5.09,
            bands: ["red": band("B04.tif", bytes: 1_000_000), "nir": band("B08.tif", bytes: nil)],
            classification: band("SCL.tif", bytes: 200_000), warnings: ["it is\u{7} old"])
        let plan = MosaicPlan(
            grid: jobGrid, scenes: Array(repeating: scene, count: depth),
            extents: Array(repeating: grid.bounds, count: depth),
            layers: try OutputLayer.resolve(MosaicRequest()), rules: RenderRules(mask: mask), taskEdge: 512
        )
        return RenderPlan(request: MosaicRequest(), plan: plan, fingerprint: "test")
    }

    @Test func bytesAreCountedForTheBandsAndThePartThatIsUsed() throws {
        // A file of unknown size counts as uncompressed: 1024 × 1024 × 2 = 2 097 152 bytes.
        let whole = JobEstimate(try plan(grid, mask: .none), threads: 1)
        expectEqual(whole.bytesToRead, 3_097_152)
        expectEqual(whole.bytesDecoded, 4_194_304)
        expectEqual(whole.pixels, 1_048_576)
        let masked = JobEstimate(try plan(grid, mask: .automatic), threads: 1)
        expectEqual(masked.bytesToRead, 3_297_152)
        var half = grid
        half.columns = 512
        let part = JobEstimate(try plan(half, mask: .none), threads: 2)
        expectEqual(part.bytesToRead, 1_548_576)
        let idle = try idleSeconds()
        expectTrue(
            part.secondsLow - idle < (whole.secondsLow - idle) / 3 && part.secondsLow < part.secondsHigh)
    }

    /// Finished tasks are not made again, and `first` does not look below a scene that fills a task.
    @Test func onlyWorkThatIsLeftTakesTime() throws {
        let whole = JobEstimate(try plan(grid, mask: .none), threads: 1)
        let deep = JobEstimate(try plan(grid, mask: .none, depth: 9), threads: 1)
        #expect(deep.secondsHigh < 1.02 * whole.secondsHigh)
        let job = try plan(grid, mask: .none)
        let resumed = JobEstimate(job, finished: Set(job.keys.prefix(3)), threads: 1)
        let idle = try idleSeconds()
        #expect(resumed.secondsLow - idle < (whole.secondsLow - idle) / 2)
    }

    /// Returns the estimated time of a job with no tasks left.
    private func idleSeconds() throws -> Double {
        let job = try plan(grid, mask: .none)
        return JobEstimate(job, finished: Set(job.keys), threads: 1).secondsLow
    }

    @Test func theReportShowsGridCostAndScenes() throws {
        let limits = MachineLimits(threads: 2, memory: 1_000_000_000)
        let job = try plan(grid, mask: .automatic)
        let report = try PlanReport(job, finished: Set(job.keys.suffix(1)), limits: limits)
        let lines = report.text().split(separator: "\n").map(String.init)
        expectEqual(lines[0], "mosaic     1024 × 1024 pixels of 10 × 10, EPSG:32633")
        expectEqual(lines[1], "extent     500000,5189760 to 510240,5200000")
        expectEqual(lines[4], "tasks      4 of at most 512 × 512 pixels, 1 finished in earlier runs")
        expectEqual(lines[5], "to read    at most 3.30 MB")
        expectEqual(lines[7], "time       less than a second")
        expectEqual(
            lines[9],
            "S2A_33TWM  sentinel2 L2A 33TWM 05.09  2023-08-15T09:57:57Z  0.2 %  EPSG:32633     10  "
                + "(DN − 1000) × 0.0001 (productMetadata)  0, 65535  yes  500000,5189760 to 510240,5200000")
        expectEqual(lines.last, "warning: scene S2A_33TWM: it is? old")
        let json = try JSONSerialization.jsonObject(with: Data(JSONText.of(report).utf8)) as? [String: Any]
        #expect(json?["tasks"] as? Int == 4)
        #expect((json?["memory"] as? Int ?? .max) < limits.memory)
    }
}
