import Blobs
import CGDAL
import Foundation
import Plans
import Requests
import TestSupport
import Testing

@testable import Basics
@testable import Engine
@testable import Formats
@testable import Platform
@testable import Render

/// Tests jobs that make one mosaic for each day, month or year.
struct PeriodTests {
    private static func item(_ id: String, _ date: String) -> String {
        """
        {"type": "Feature", "stac_version": "1.0.0", "id": "\(id)", "properties": {"datetime": "\(date)",
         "earthsearch:boa_offset_applied": true}, "assets": {"nir": {"href": "B08.tif", "roles": ["data"]}}}
        """
    }

    /// Writes three pixels on four days. The last day is all nodata.
    private func trial() throws -> TrialJob {
        let trial = try TrialJob().unmasked
        let scenes: [(String, [Double], String)] = [
            ("late", [4000, 5000, 0], "2024-08-02T10:00:00Z"),
            ("a", [1000, 0, 3000], "2024-07-03T10:00:00Z"),
            ("b", [2000, 2000, 0], "2024-07-13T10:00:00Z"), ("none", [0, 0, 0], "2024-09-01T10:00:00Z"),
        ]
        for (name, row, date) in scenes {
            try trial.scene(name, ["B08": TinyBand(row)], item: Self.item(name, date))
        }
        trial.setFormula("nir")
        trial.request.each = .month
        return trial
    }

    @Test func eachMonthHasItsMosaicAndAnEmptyOneHasNone() throws {
        let trial = try trial()
        trial.request.png = true
        let outcome = try trial.run(threads: 2)
        let nan = Float.nan
        #expect(equal(try outcome.values("shown_2024-07"), [0.1, 0.2, 0.3], tolerance: 1e-6))
        #expect(equal(try outcome.values("shown_2024-08"), [0.4, 0.5, nan], tolerance: 1e-6))
        let kinds = [".png", ".png.aux.xml", ".pgw", ".qml", ".tif"]
        let files = ["2024-07", "2024-08"].flatMap { month in kinds.map { "shown_\(month)\($0)" } }
        let beside = ["mosaic.json", "provenance.json"] + (7...9).map { "provenance_2024-0\($0).tif" }
        try expectEqual(Set(trial.names()), Set(files + beside))
        expectEqual(outcome.summary.products.map(\.name), (7...9).map { "shown_2024-0\($0)" })
        expectEqual(outcome.summary.products[2].files, [])
        #expect(
            outcome.summary.warnings.contains(
                "no shown_2024-09 file written, because it has no valid pixel (100 % nodata)"))
    }

    @Test func filesAreTaggedWithTheirPeriod() throws {
        let outcome = try trial().run()
        let dataset = try Dataset(opening: outcome.folder + "/shown_2024-07.tif")
        func tag(_ name: String) -> String? {
            GDALGetMetadataItem(dataset.handle, name, nil).map { String(cString: $0) }
        }
        expectTrue(tag("PERIOD") == "2024-07" && tag("INDEX") == "shown")
        expectTrue(
            tag("START_DATETIME") == "2024-07-03T10:00:00Z" && tag("END_DATETIME") == "2024-07-13T10:00:00Z")
        expectEqual(tag("TIFFTAG_DATETIME"), "2024:07:03 10:00:00")
        let item = try JSONDecoder().decode(Item.self, from: outcome.bytes("mosaic.json"))
        expectEqual(item.assets["shown_2024-07"]?.start, "2024-07-03T10:00:00Z")
        expectEqual(item.assets["shown_2024-08"]?.datetime, "2024-08-02T10:00:00Z")
        #expect(item.assets["shown_2024-09"] == nil)
        let mosaics = item.properties.mosaics
        expectEqual(mosaics.map(\.period), ["2024-07", "2024-08", "2024-09"])
        expectEqual(mosaics.map(\.scenes), [["a", "b"], ["late"], ["none"]])
        expectEqual(mosaics.map(\.href), ["./shown_2024-07.tif", "./shown_2024-08.tif", nil])
    }

    private struct Item: Decodable {
        struct Asset: Decodable {
            let datetime: String?
            let start: String?

            enum CodingKeys: String, CodingKey {
                case datetime
                case start = "start_datetime"
            }
        }
        struct Mosaic: Decodable {
            let period: String
            let scenes: [String]
            let href: String?
        }
        struct Properties: Decodable {
            let mosaics: [Mosaic]

            enum CodingKeys: String, CodingKey { case mosaics = "arbutus:mosaics" }
        }
        let assets: [String: Asset]
        let properties: Properties
    }

    /// A month's tasks are those of a job of its scenes, and are not done twice.
    @Test func aMonthAloneFindsItsTasks() throws {
        let trial = try trial()
        let all = try trial.run(into: "all")
        trial.request.scenes = Array(trial.request.scenes[1...2])
        trial.request.each = nil
        let july = try trial.run(into: "july")
        expectTrue(july.summary.tasks == 1 && july.summary.tasksReused == 1)
        let (one, other) = try (july.values("shown"), all.values("shown_2024-07"))
        #expect(equal(one, other))
        let names = try trial.names(in: "july")
        expectTrue(names.contains("shown.tif") && !names.contains("shown_2024-07.tif"))
    }

    @Test func provenanceIsOfItsMonth() throws {
        let trial = try trial()
        let outcome = try trial.run()
        let dataset = try Dataset(opening: outcome.folder + "/provenance_2024-07.tif")
        var scenes = [UInt16](repeating: 9, count: 3)
        let done = GDALRasterIO(try dataset.band(1), GF_Read, 0, 0, 3, 1, &scenes, 3, 1, GDT_UInt16, 0, 0)
        expectTrue(done == CE_None && scenes == [1, 2, 1])
        expectEqual(GDALGetMetadataItem(dataset.handle, "SCENE_2", nil).map { String(cString: $0) }, "b")
    }

    /// A cluster's coordinator assembles the same files from a single list of all months' tasks.
    @Test func aClusterMakesTheSameFiles() throws {
        let trial = try trial()
        trial.request.png = true
        trial.request.expressions.append(NamedExpression(name: "half", formula: "nir / 2"))
        let alone = try trial.run(threads: 2)
        expectEqual(alone.summary.products.count, 6)
        trial.storeName = "cluster"
        let (job, store) = (try trial.job(), try trial.store())
        let open = OpenJob(job, cacheBytes: 1 << 24)
        for task in job.plan.tasks {
            let outcome = try TaskPool.renderOnce(task.number, of: open, into: store) { _ in }
            guard case .finished = outcome else {
                Issue.record("task \(task.number): \(outcome)")
                return
            }
        }
        let files = try JobAssembler(
            job: job, store: store, limits: MachineLimits(threads: 2, memory: 1 << 30),
            into: trial.folder + "/cluster"
        ).assemble().files
        expectEqual(files.map(\.name), alone.summary.files)
        for file in files where file.name != "provenance.json" {
            let other = try Data(contentsOf: URL(filePath: "\(trial.folder)/cluster/\(file.name)"))
            try expectEqual(alone.bytes(file.name), other, "\(file.name)")
        }
    }

    @Test func aPixelIsExplainedForEachMonth() throws {
        let trial = try trial()
        for isQuick in [false, true] {
            let probe = try PixelProbe(plan: try trial.job().plan, isQuick: isQuick)
            let seen = (0..<3).map { probe.verdicts(column: 0, row: 0, ofMosaic: $0)[0] }
            expectTrue(
                seen.map(\.scene) == [1, 0, nil] && seen.map(\.reason) == ["valid", "valid", "nodata"])
            #expect(equal(seen.prefix(2).map { Float($0.value!) }, [0.1, 0.4], tolerance: 1e-6))
        }
        let probe = try PixelProbe(plan: try trial.job().plan)
        var left = 2
        let some = try probe.findings(column: 0, row: 0) {
            left -= 1
            return left >= 0
        }
        expectEqual(some.map(\.scene), [0, 1])
    }

    @Test func anEarlierMosaicOfAnEmptyMonthGoes() throws {
        let trial = try trial()
        trial.request.mask = .none
        try TinyBand([100, 100, 100]).write("\(trial.folder)/none/B08.tif")
        _ = try trial.run()
        #expect(try trial.names().contains("shown_2024-09.tif"))
        try TinyBand([0, 0, 0]).write("\(trial.folder)/none/B08.tif")
        _ = try trial.run()
        expectTrue(
            try !trial.names().contains("shown_2024-09.tif") && trial.names().contains("shown_2024-07.tif"))
    }

    @Test func aSceneWithoutADateIsNamed() throws {
        let trial = try trial()
        try trial.scene("bare", ["B08": TinyBand([1000])])
        #expect(thrownMessage { try trial.job() }.contains("scene bare has no acquisition date"))
    }
}
