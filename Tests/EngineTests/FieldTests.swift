import Blobs
import CGDAL
import Foundation
import Plans
import Requests
import TestSupport
import Testing

@testable import Basics
@testable import Engine
@testable import Platform
@testable import Projection
@testable import Render

/// Tests zonal statistics of fields (polygons): which pixels count, what the table's rows hold, and that the
/// output bytes depend only on the request.
struct FieldTests {
    /// Returns GeoJSON of named polygons, given in metres right of and below the test rasters' origin.
    static func fields(_ shapes: [(String, [(Double, Double)])], column: String = "plot") -> String {
        let features = shapes.map { name, vertices in
            let ring = (vertices + vertices.prefix(1)).map { "[\(600_000 + $0.0),\(5_100_000 - $0.1)]" }
            let shape =
                vertices.isEmpty
                ? "null" : #"{"type":"Polygon","coordinates":[[\#(ring.joined(separator: ","))]]}"#
            return #"{"type":"Feature","properties":{"\#(column)":"\#(name)"},"geometry":\#(shape)}"#
        }
        return #"{"type":"FeatureCollection","crs":{"type":"name","properties":{"name":"EPSG:32633"}},"#
            + #""features":[\#(features.joined(separator: ","))]}"#
    }

    static func box(_ left: Double, _ top: Double, _ right: Double, _ bottom: Double) -> [(Double, Double)] {
        [(left, top), (right, top), (right, bottom), (left, bottom)]
    }

    static func trial(_ fields: String) throws -> TrialJob {
        let trial = try TrialJob()
        trial.request.provenance = false
        trial.request.fields = fields
        trial.setFormula("nir")
        return trial
    }

    /// Parses the data rows of an output CSV file, keyed by column name.
    static func rows(_ outcome: TrialResult, _ name: String = "shown") throws -> [[String: String]] {
        let lines = String(decoding: try outcome.bytes("\(name).csv"), as: UTF8.self).split(separator: "\n")
        let columns = lines[0].split(separator: ",").map(String.init)
        return lines.dropFirst().map { line in
            let cells = line.split(separator: ",", omittingEmptySubsequences: false).map(String.init)
            return Dictionary(uniqueKeysWithValues: zip(columns, cells))
        }
    }

    @Test func pixelsAreWeightedByCoverage() throws {
        // The field has a quarter of the first pixel, half of the second, and half of each below.
        let trial = try Self.trial(Self.fields([("a", Self.box(5, 5, 20, 15))]))
        try trial.scene("s", ["B08": TinyBand([1000, 2000, 9000], [3000, 4000, 9000])])
        let outcome = try trial.run()
        try expectEqual(trial.names(), ["mosaic.json", "provenance.json", "shown.csv", "shown.csvt"])
        let row = try Self.rows(outcome)[0]
        // (0.25 · 0.1 + 0.5 · 0.2 + 0.25 · 0.3 + 0.5 · 0.4) ÷ 1.5
        expectTrue(row["mean"] == "0.2666667" && row["min"] == "0.1" && row["max"] == "0.4")
        expectTrue(
            row["field"] == "a" && row["valid"] == "1" && row["scenes"] == "1" && row["no_scene"] == "0")
        expectEqual(outcome.summary.products.map(\.files), [["shown.csv"]])
    }

    @Test func eachFieldAndMonthHasARowWithItsReason() throws {
        let trial = try Self.trial(
            Self.fields([
                ("land", Self.box(0, 0, 10, 10)), ("hole", Self.box(10, 0, 20, 10)), ("empty", []),
                ("far", Self.box(900, 0, 910, 10)), ("edge", Self.box(25, 0, 35, 10)),
            ]))
        trial.request.each = .month
        for (name, values, date) in [
            ("may", [1000.0, 0, 3000], "2024-05-03"), ("june", [0, 0, 5000], "2024-06-09"),
        ] {
            let item = """
                {"type": "Feature", "stac_version": "1.0.0", "id": "\(name)", "properties":
                 {"datetime": "\(date)T10:00:00Z", "earthsearch:boa_offset_applied": true},
                 "assets": {"nir": {"href": "B08.tif", "roles": ["data"]}}}
                """
            try trial.scene(name, ["B08": TinyBand(values)], item: item)
        }
        let outcome = try trial.run(threads: 2)
        let rows = try Self.rows(outcome)
        let names = ["land", "hole", "empty", "far", "edge"]
        expectEqual(rows.map { $0["field"] }, names + names)
        expectEqual(
            rows.map { $0["from"] },
            [String](repeating: "2024-05-01", count: 5)
                + [String](repeating: "2024-06-01", count: 5))
        expectTrue(rows[0]["to"] == "2024-05-31" && rows[5]["to"] == "2024-06-30")
        expectEqual(rows.map { $0["mean"] }, ["0.1", "", "", "", "0.3", "", "", "", "", "0.5"])
        expectEqual(rows.map { $0["no_data"] }, ["0", "1", "0", "0", "0", "1", "1", "0", "0", "0"])
        expectEqual(rows.map { $0["no_scene"] }, ["0", "0", "0", "1", "0.5", "0", "0", "0", "1", "0.5"])
        expectEqual(rows.map { $0["scenes"] }, ["1", "1", "0", "0", "1", "1", "1", "0", "0", "1"])
        #expect(!outcome.summary.warnings.contains { $0.contains("file written") })
        try expectEqual(
            trial.job().plan.warnings[0],
            "1 of 5 fields has no polygon or point, so the table has no statistics for: "
                + "empty (feature 3)")
    }

    /// 900 × 1300 pixels with some without a value, and fields of many sizes and shapes, overlapping.
    private func wide() throws -> TrialJob {
        var shapes: [(String, [(Double, Double)])] = []
        for number in 0..<60 {
            let (x, y) = (Double(number * 137 % 880) * 10, Double(number * 311 % 1250) * 10)
            let size = [3.0, 47, 400, 2600][number % 4]
            shapes.append(("f\(number)", [(x, y), (x + size, y + size / 3), (x + size / 2, y + size)]))
        }
        let trial = try Self.trial(Self.fields(shapes))
        try trial.scene(
            "s",
            [
                "B08": TinyBand(columns: 900, rows: 1300) { x, y in
                    x % 17 == 0 ? 0 : Double((x * 7919 + y * 104_729) % 9973 + 1)
                }
            ])
        return trial
    }

    @Test func threadsTasksAndARestartChangeNoByte() throws {
        let trial = try wide()
        let first = try trial.run().bytes("shown.csv")
        #expect(first.count > 5000)
        let again = try trial.run(into: "again")
        expectTrue(try again.bytes("shown.csv") == first && again.summary.tasksReused == again.summary.tasks)
        trial.storeName = "cold"
        try expectEqual(trial.run(threads: 3, into: "threads").bytes("shown.csv"), first)
    }

    @Test func largerTasksGiveTheSameNumbers() throws {
        let trial = try wide()
        let (small, large) = (try Self.rows(trial.run()), try Self.rows(trial.run(edge: 2048, into: "large")))
        expectTrue(small.count == 60 && large.count == 60)
        for (a, b) in zip(small, large) {
            for (column, limit) in [
                ("valid", 1e-6), ("mean", 1e-6), ("std", 1e-6), ("min", 0), ("max", 0), ("p10", 1e-3),
                ("p50", 1e-3),
            ] {
                let (one, other) = (Double(a[column]!) ?? -1, Double(b[column]!) ?? -1)
                #expect(abs(one - other) <= limit, "\(a["field"]!) \(column): \(one) and \(other)")
            }
        }
    }

    @Test func aClusterMakesTheSameTable() throws {
        let trial = try wide()
        let job = try trial.job()
        let alone = try trial.run().bytes("shown.csv")
        let bytes = try JobContent(request: job.request, plan: job.plan, fingerprint: "test").bytes()
        #expect(!String(decoding: bytes, as: UTF8.self).contains("FeatureCollection"))
        let sent = try JobContent(reading: bytes).job
        expectEqual(sent.keys, job.keys)
        let files = try JobAssembler(
            job: sent, store: try trial.store(), limits: MachineLimits(threads: 2, memory: 1 << 31),
            into: "\(trial.folder)/cluster"
        ).assemble().files
        expectEqual(files.map(\.name), ["shown.csv", "shown.csvt", "mosaic.json", "provenance.json"])
        try expectEqual(Data(contentsOf: URL(fileURLWithPath: "\(trial.folder)/cluster/shown.csv")), alone)
    }

    @Test func onlyCellsUnderFieldsHaveTasks() throws {
        let trial = try Self.trial(
            Self.fields([("a", Self.box(0, 0, 100, 100)), ("b", Self.box(29_000, 29_000, 29_100, 29_100))]))
        try trial.scene("s", ["B08": TinyBand(columns: 3000, rows: 3000) { x, _ in Double(x + 1) }])
        let job = try trial.job()
        expectTrue(job.plan.tasks.count == 2 && job.plan.taskEdge == 512)
        let outcome = try trial.run()
        try expectEqual(Self.rows(outcome).map { $0["valid"] }, ["1", "1"])
    }

    @Test func aFieldInTwoZonesHasOneRow() throws {
        // 15 km to each side of 18° east, at 46° north: the zones 33 and 34 meet there.
        let trial = try TrialJob()
        trial.request.provenance = false
        trial.setFormula("nir")
        for (name, crs, left) in [("west", "EPSG:32633", 718_500.0), ("east", "EPSG:32634", 266_500)] {
            try trial.scene(
                name,
                [
                    "B08": TinyBand(columns: 150, rows: 150) { _, _ in 4000 }.with {
                        ($0.pixel, $0.left, $0.top, $0.crs) = (100, left, 5_105_000, crs)
                    }
                ])
        }
        trial.request.fields = """
            {"type":"Feature","properties":{},"geometry":{"type":"Polygon","coordinates":
            [[[17.98,46.0],[18.02,46.0],[18.02,46.03],[17.98,46.03],[17.98,46.0]]]}}
            """
        let rows = try Self.rows(trial.run())
        expectTrue(
            rows.count == 1 && rows[0]["mean"] == "0.4" && rows[0]["valid"] == "1" && rows[0]["field"] == "1")
        expectEqual(rows[0]["scenes"], "2")
    }

    @Test func textStaysText() throws {
        let trial = try Self.trial(
            Self.fields([
                ("=1+1", Self.box(0, 0, 9, 9)), ("a,b", Self.box(0, 0, 9, 9)), ("-5", Self.box(0, 0, 9, 9)),
            ]))
        try trial.scene("s", ["B08": TinyBand([1000, 2000])])
        let text = String(decoding: try trial.run().bytes("shown.csv"), as: UTF8.self)
        let starts = text.split(separator: "\n").dropFirst().map { $0.prefix(7) }
        expectEqual(starts, ["'=1+1,,", "\"a,b\",,", "-5,,,1,"])
    }

    @Test func wrongFieldsAreAnError() throws {
        func errorMessage(_ fields: String, _ change: (TrialJob) -> Void = { _ in }) throws -> String {
            let trial = try Self.trial(fields)
            change(trial)
            try trial.scene("s", ["B08": TinyBand([1000, 2000])])
            return thrownMessage { try trial.job() }
        }
        let sound = Self.fields([("a", Self.box(0, 0, 9, 9)), ("a", Self.box(0, 0, 9, 9))])
        try expectEqual(errorMessage(sound), "")
        #expect(try errorMessage(sound) { $0.request.fieldID = "plot" }.contains("has 'a' in rows 1 and 2"))
        #expect(
            try errorMessage(sound) { $0.request.fieldID = "id" }.contains(
                "it has no column 'id'; `field_id` may")
        )
        #expect(try errorMessage(Self.fields([("a", [])])).contains("it has no polygon"))
        #expect(try errorMessage("/nowhere/a.gpkg").contains("no such file"))
        let swapped = """
            {"type":"Polygon","coordinates":[[[46.04,16.29],[46.05,16.29],[46.05,16.30],[46.04,16.29]]]}
            """
        #expect(
            try errorMessage(swapped).contains("latitude and longitude are swapped: write longitude first"))
        let metres = """
            {"type":"Polygon","coordinates":[[[600000,5100000],[600010,5100000],[600010,5099990],
            [600000,5100000]]]}
            """
        #expect(try errorMessage(metres).contains("is not a longitude and latitude"))
    }
}

/// Tests the provenance of zonal statistics, and zonal statistics of finished mosaics.
struct FieldOriginTests {
    private func trial() throws -> TrialJob {
        let trial = try FieldTests.trial(FieldTests.fields([("a", FieldTests.box(5, 0, 25, 10))]))
        try trial.scene("top_20240703", ["B08": TinyBand([1000, 0, 0])])
        try trial.scene("below_20240701", ["B08": TinyBand([7000, 2000, 0])])
        return trial
    }

    @Test func aFieldsPixelsNameTheirScenes() throws {
        let trial = try trial()
        let job = try trial.job()
        let pixels = try FieldProbe.pixels(of: 0, ofMosaic: 0, in: job.plan, from: job.sources)
        expectTrue(pixels.map(\.column) == [0, 1, 2] && pixels.map(\.share) == [0.5, 1, 0.5])
        expectEqual(pixels.map { $0.verdicts[0].scene }, [0, 1, nil])
        expectEqual(pixels.map { $0.verdicts[0].reason }, ["valid", "valid", "nodata"])
        withExtendedLifetime(trial) {}
    }

    @Test func fieldsAreDrawnWhereTheyLie() throws {
        let trial = try trial()
        let plan = try trial.job().plan
        let text = try FieldFeatures.geoJSON(of: plan)
        let shape = try unwrap(try JSONSerialization.jsonObject(with: text) as? [String: Any])
        let features = try unwrap(shape["features"] as? [[String: Any]])
        expectEqual(features.map { ($0["properties"] as? [String: String])?["field"] }, ["a"])
        let polygons = (features[0]["geometry"] as? [String: Any])?["coordinates"] as? [[[[Double]]]]
        let ring = try unwrap(polygons?.first?.first)
        expectTrue(polygons?.count == 1 && ring.count == 5 && ring.first == ring.last)
        let back = try CoordinateTransform(from: .wgs84, to: plan.grid.crs)
        let places = ring.compactMap { back.transform(x: $0[0], y: $0[1]) }
        let width = (places.map(\.x).max() ?? 0) - (places.map(\.x).min() ?? 0)
        let height = (places.map(\.y).max() ?? 0) - (places.map(\.y).min() ?? 0)
        expectTrue(abs(width - 20) < 0.05 && abs(height - 10) < 0.05, "\(width) × \(height) m")
        withExtendedLifetime(trial) {}
    }

    @Test func aFinishedMosaicGivesTheSameMeans() throws {
        let trial = try trial()
        let direct = try FieldTests.rows(trial.run(into: "direct"))[0]
        let fields = try unwrap(trial.request.fields)
        trial.request.fields = nil
        let mosaic = try trial.run(into: "mosaic")
        let finished = try FinishedMosaic(in: mosaic.folder)
        expectEqual(finished.layerNames, ["shown"])
        var request = MosaicRequest()
        request.fields = fields
        let job = try finished.job(measuring: request, of: [], fingerprint: "test")
        let summary = try JobRunner(
            job: job, store: try trial.store(), limits: MachineLimits(threads: 1, memory: 1 << 31)
        ).run(into: "\(trial.folder)/later")
        let later = try FieldTests.rows(
            TrialResult(summary: summary, folder: "\(trial.folder)/later", trial: trial))[0]
        for column in ["field", "from", "to", "valid", "mean", "std", "min", "max", "p50", "no_data"] {
            expectEqual(later[column], direct[column], "\(column)")
        }
        expectTrue(later["from"] == "2024-07-01" && later["to"] == "2024-07-03")
        #expect(thrownMessage { try FinishedMosaic(in: trial.folder) }.contains("there is no mosaic.json in"))
    }
}
