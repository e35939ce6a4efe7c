import CGDAL
import Foundation
import Plans
import Requests
import TestSupport
import Testing

@testable import Engine
@testable import Files
@testable import Formats
@testable import Render

/// Tests that bands are not read in blocks that the cloud mask covers entirely (Grid.md, Cloud masks).
struct MaskedBlocksTests {
    /// A band of two blocks.
    static func band(_ value: @escaping (_ x: Int, _ y: Int) -> Double) -> TinyBand {
        TinyBand(columns: 1024, rows: 512, value: value).with {
            $0.options = ["TILED=YES", "BLOCKXSIZE=512", "BLOCKYSIZE=512", "COMPRESS=DEFLATE"]
        }
    }

    static func classes(_ value: @escaping (_ x: Int, _ y: Int) -> Double) -> TinyBand {
        band(value).with { $0.type = GDALByte }
    }

    /// The left block is cloud, and its first column nodata.
    private func trial() throws -> TrialJob {
        let trial = try TrialJob()
        let classification = Self.classes { x, _ in x == 0 ? 0 : x < 512 ? 9 : 4 }
        try trial.scene("a", ["B08": Self.band { _, _ in 1000 }, "SCL": classification])
        trial.setFormula("nir")
        return trial
    }

    private static let values: [(SelectionRule, Float, Float, Int)] = [
        (.first, 0.3, 0.1, 4), (.last, 0.3, 0.3, 2), (.min, 0.3, 0.1, 5), (.max, 0.3, 0.3, 5),
        (.mean, 0.3, 0.2, 5), (.median, 0.3, 0.2, 5), (.quartile, 0.3, 0.1, 5), (.medoid, 0.3, 0.1, 5),
        (.count, 1, 2, 5),
    ]

    @Test(arguments: values)
    func theOtherScenesGiveTheValue(rule: SelectionRule, left: Float, right: Float, blocks: Int) throws {
        let trial = try trial()
        try trial.scene("b", ["B08": Self.band { _, _ in 3000 }])
        trial.request.select = rule
        let outcome = try trial.run()
        let row = try outcome.values()[..<1024]
        #expect(row[..<512].allSatisfy { abs($0 - left) < 1e-6 })
        #expect(row[512...].allSatisfy { abs($0 - right) < 1e-6 })
        expectEqual(outcome.summary.blocksDecoded, blocks)
    }

    @Test(arguments: values.map(\.0)) func theClassesGiveTheReasons(rule: SelectionRule) throws {
        let trial = try trial()
        trial.request.select = rule
        let outcome = try trial.run()
        let expected = [Reason.nodata] + [Reason](repeating: .masked, count: 511)
        try expectEqual(outcome.reasons(count: 1024), expected + [Reason](repeating: .valid, count: 512))
        expectEqual(outcome.summary.blocksDecoded, 3)
    }

    /// Two granules of one overpass have the same clouds.
    @Test func aSceneWithTheSameCloudsIsNotRead() throws {
        let trial = try TrialJob()
        let classification = Self.classes { x, y in (100..<200).contains(x) && y < 50 ? 8 : 4 }
        for (name, value) in [("a", 1000.0), ("b", 3000)] {
            try trial.scene(name, ["B08": Self.band { _, _ in value }, "SCL": classification])
        }
        trial.setFormula("nir")
        let outcome = try trial.run()
        expectEqual(outcome.product.counts[.masked], 5000)
        #expect(try outcome.values().allSatisfy { $0.isNaN || abs($0 - 0.1) < 1e-6 })
        expectEqual(outcome.summary.blocksDecoded, 5)
    }

    /// Snow is masked for NDVI but not for NDSI, which reads other bands.
    @Test func anIndexThatShowsSnowIsReadAlone() throws {
        let trial = try TrialJob()
        let names = ["B03", "B04", "B08", "B11"]
        var bands = Dictionary(uniqueKeysWithValues: names.map { ($0, Self.band { _, _ in 2000 }) })
        bands["SCL"] = Self.classes { _, _ in 11 }
        try trial.scene("a", bands)
        trial.request.mask = .classes([9, 11])
        trial.request.indices = ["ndvi", "ndsi"]
        let outcome = try trial.run()
        expectEqual(outcome.summary.products.map { $0.counts[.valid] }, [0, 1024 * 512])
        expectEqual(outcome.summary.blocksDecoded, 6)
    }

    /// Once a remote scene's classification has arrived, its masked blocks are not prefetched.
    @Test func maskedBlocksAreNotFetchedAhead() throws {
        let trial = try TrialJob()
        // Noise keeps the file too large for the first response.
        let classification = Self.classes { x, y in
            let mixed = (UInt32(x) &* 0x9E37_79B1) ^ (UInt32(y) &* 0x85EB_CA77)
            let noise = ((mixed ^ (mixed >> 15)) &* 0x2C1B_3C6D) >> 20
            return Double(noise % 3) + (x < 512 ? 8 : 4)
        }
        let noise = Self.band { x, y in Double(1100 + (x * 7919 + y * 31_337 + x * y % 4099) % 8000) }
        try trial.scene("a", ["B08": noise, "SCL": classification])
        let server = try MockServer(serving: trial.folder)
        let item = """
            {"type": "Feature", "id": "a", "properties": {},
             "assets": {"nir": {"href": "B08.tif"}, "scl": {"href": "SCL.tif"}}}
            """
        try item.write(toFile: trial.folder + "/a/item.json", atomically: true, encoding: .utf8)
        trial.request.scenes = [server.address + "/a/item.json"]
        trial.setFormula("nir")
        trial.request.offset = 0
        let job = try trial.job()
        let cache = BlockCache(limit: 1 << 24)
        let finder = try PrefetchPlanner(RenderContext(plan: job.plan, cache: cache, sources: job.sources))
        let steps = job.plan.tasks.indices.map { finder.step(of: $0, depth: 1) }
        let parts = { steps.flatMap(finder.parts) }
        expectEqual(parts().count, 4)
        let classes = steps.flatMap(finder.classParts)
        expectEqual(classes.count, 2)
        for part in classes { ServerReads.shared.fetchAhead(part) }
        expectEqual(parts().count, 3)
    }
}
