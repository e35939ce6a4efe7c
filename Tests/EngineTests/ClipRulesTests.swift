import CGDAL
import Foundation
import Plans
import Requests
import TestSupport
import Testing

@testable import Basics
@testable import Engine

/// Tests how a clip polygon determines the size of a mosaic and its pixel counts.
struct ClipRulesTests {
    private func trial(_ columns: Int, _ rows: Int, _ change: (inout TinyBand) -> Void = { _ in }) throws
        -> TrialJob
    {
        let trial = try TrialJob().unmasked
        try trial.scene("a", ["B08": TinyBand(columns: columns, rows: rows) { _, _ in 2000 }.with(change)])
        trial.setFormula("nir")
        return trial
    }

    /// Clips the mosaic to polygons, written as GeoJSON with a `crs` member as other programs do.
    private func clip(_ trial: TrialJob, _ rings: [[(Double, Double)]], in crs: String = "EPSG::32633") throws
    {
        let polygons = rings.map { "[[" + $0.map { "[\($0.0),\($0.1)]" }.joined(separator: ",") + "]]" }
        let text = """
            {"type": "FeatureCollection",
             "crs": {"type": "name", "properties": {"name": "urn:ogc:def:crs:\(crs)"}},
             "features": [{"type": "Feature", "properties": {}, "geometry":
              {"type": "MultiPolygon", "coordinates": [\(polygons.joined(separator: ","))]}}]}
            """
        trial.request.clip = "\(trial.folder)/clip.geojson"
        try text.write(toFile: trial.request.clip!, atomically: true, encoding: .utf8)
    }

    private func box(_ west: Double, _ north: Double, _ east: Double, _ south: Double) -> [(Double, Double)] {
        [(west, north), (east, north), (east, south), (west, south), (west, north)]
    }

    /// A clip along pixel edges adds no row, even though a long straight edge is a curve in degrees.
    @Test(arguments: [10.0, 30, 600])
    func aClipOnTheGridHasItsSize(pixel: Double) throws {
        let trial = try trial(160, 160) { $0.pixel = pixel }
        for (west, north, east, south) in [
            (0.0, 0.0, 160.0, 160.0), (3, 7, 83, 87), (39, 1, 127, 60), (5, 5, 6, 6),
        ] {
            let places = (
                600_000 + west * pixel, 5_100_000 - north * pixel, 600_000 + east * pixel,
                5_100_000 - south * pixel
            )
            try clip(trial, [box(places.0, places.1, places.2, places.3)])
            let grid = try trial.job().plan.grid
            expectTrue(
                grid.columns == Int(east - west) && grid.rows == Int(south - north),
                "\(west) \(north) at \(pixel)")
            expectTrue(abs(grid.originX - places.0) < 1e-6 && abs(grid.originY - places.1) < 1e-6)
        }
    }

    @Test func aClipWithoutAPixelsCentreSaysSo() throws {
        let trial = try trial(40, 40)
        try clip(trial, [box(600_101, 5_099_899, 600_104, 5_099_896)])
        #expect(thrownMessage { try trial.job() }.contains("contain no pixel centre"))
        // Two such fields with a hundred pixels between them.
        try clip(
            trial, [box(600_101, 5_099_899, 600_104, 5_099_896), box(600_301, 5_099_699, 600_304, 5_099_696)])
        #expect(thrownMessage { try trial.job() }.contains("contain no pixel centre"))
        trial.request.resolution = 2
        #expect(try trial.job().plan.grid.columns > 90)
    }

    /// A triangle is half of the box around it, and all of it is valid.
    @Test func fractionsAreRelativeToTheClipArea() throws {
        let trial = try trial(600, 600)
        let (west, north) = (600_000.0, 5_100_000.0)
        try clip(trial, [[(west, north), (west + 5990, north), (west, north - 5990), (west, north)]])
        let outcome = try trial.run()
        let counts = outcome.product.counts
        expectTrue(counts[.valid] == counts.total && counts.total < 600 * 300 && counts.total > 598 * 299)
        let item = try JSONSerialization.jsonObject(with: outcome.bytes("mosaic.json")) as? [String: Any]
        let asset = (item?["assets"] as? [String: [String: Any]])?["shown"]
        let statistics = (asset?["bands"] as? [[String: Any]])?.first?["statistics"] as? [String: Double]
        expectEqual(statistics?["valid_percent"], 100)
    }

    /// Pixels inside the clip that no scene covers are counted, even in grid cells without a task.
    @Test func whatNoSceneCoversInsideCounts() throws {
        let trial = try trial(8, 8)
        try trial.scene(
            "b", ["B08": TinyBand(columns: 8, rows: 8) { _, _ in 4000 }.moved(x: 12_000, y: -12_000)])
        let (west, north) = (600_000.0, 5_100_000.0)
        try clip(
            trial,
            [
                box(west, north, west + 12_080, north - 80),
                box(west + 12_000, north, west + 12_080, north - 12_080),
            ])
        let counts = try trial.run().product.counts
        expectEqual(counts[.valid], 128)
        expectEqual(counts.total, 1208 * 8 + 1208 * 8 - 64)
    }
}
