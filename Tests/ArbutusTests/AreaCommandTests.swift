import ArgumentParser
import Basics
import CGDAL
import Engine
import Foundation
import Plans
import Projection
import Requests
import TestSupport
import Testing

@testable import arbutus

/// Tests how the options determine a mosaic's area and grid, and that likely mistakes in them are rejected.
struct AreaCommandTests {
    private let scenes: ScratchScenes

    init() throws { scenes = try ScratchScenes() }

    private func plan(_ words: String...) throws -> MosaicPlan {
        let line = ["plan", "--bands", "red=1,nir=2"] + words
        let command = try parsed(line, as: PlanCommand.self)
        return try JobPlanner(command.request.validated()).plan()
    }

    private func errorMessage(_ words: String...) -> String {
        do {
            let line = ["plan", "--bands", "red=1,nir=2"] + words
            _ = try JobPlanner(parsed(line, as: PlanCommand.self).request.validated()).plan()
            return "no error"
        } catch { return "\(error)" }
    }

    /// Writes a GeoJSON triangle that spans columns 100 to 150 and rows 200 to 220 of the scene.
    private func field() throws -> String {
        let toDegrees = try CoordinateTransform(from: CRS("EPSG:32633"), to: .wgs84)
        var x = [601_000.0, 601_500, 601_500, 601_000]
        var y = [5_098_000.0, 5_098_000, 5_097_800, 5_098_000]
        toDegrees.transform(x: &x, y: &y)
        let ring = zip(x, y).map { "[\($0),\($1)]" }.joined(separator: ",")
        let path = scenes.path + "/field.geojson"
        try Data("{\"type\":\"Polygon\",\"coordinates\":[[\(ring)]]}".utf8).write(to: URL(filePath: path))
        return path
    }

    @Test func aClipCropsTheMosaicUnlessAnAreaIsGiven() throws {
        let (scene, clip) = (try scenes.write(edge: 512), try field())
        let whole = try plan(scene).grid
        let cropped = try plan(scene, "--clip", clip).grid
        expectTrue(abs(cropped.columns - 50) <= 1 && abs(cropped.rows - 20) <= 1)
        expectTrue(abs(cropped.originX - 601_000) <= 10 && abs(cropped.originY - 5_098_000) <= 10)
        // The mosaic is aligned with the scene's pixel grid, so no pixel is warped.
        #expect(cropped.offset(in: whole) != nil)
        let area = try Area(covering: whole.bounds, in: whole.crs).numbers
        #expect(try plan(scene, "--clip", clip, "--bbox", area).grid.columns >= 512)
    }

    @Test func numbersInAnotherOrderAreRecognised() throws {
        let scene = try scenes.write(edge: 512)
        let area = try Area(
            covering: Bounds(left: 601_000, bottom: 5_097_000, right: 602_000, top: 5_098_000),
            in: CRS("EPSG:32633"))
        let meant = "did you mean `bbox=\(area.numbers)`?"
        func text(_ numbers: Double...) -> String { numbers.map { "\($0)" }.joined(separator: ",") }
        let mixed = errorMessage(scene, "--bbox", text(area.west, area.east, area.south, area.north))
        expectTrue(mixed.contains("nearly all of them empty") && mixed.hasSuffix(meant), "\(mixed)")
        let swapped = errorMessage(scene, "--bbox", text(area.south, area.west, area.north, area.east))
        expectTrue(swapped.contains("outside all scenes") && swapped.hasSuffix(meant), "\(swapped)")
    }

    @Test func scenesFarApartAreRejected() throws {
        let one = try scenes.write(edge: 512, crs: 4326, transform: [10, 0.0001, 0, 50, 0, -0.0001])
        let other = try scenes.write(
            "far.tif", edge: 512, crs: 4326, transform: [30, 0.0001, 0, 40, 0, -0.0001])
        #expect(errorMessage(one, other).contains("far apart"))
    }

    /// The pixel at the pole itself is as wide as a continent in degrees.
    @Test(arguments: [3031 as Int32, 3413]) func aRasterAroundAPoleKeepsItsPixels(crs: Int32) throws {
        let scene = try scenes.write(
            edge: 512, crs: crs, transform: [-2_560_000, 10_000, 0, 2_560_000, 0, -10_000])
        let grid = try plan(scene, "--crs", "EPSG:4326").grid
        // The circle in the square of 512 × 512 pixels has 206,000 of them.
        #expect((150_000...450_000).contains(grid.columns * grid.rows), "\(grid)")
    }

    /// Newer versions of GDAL can write more CRSs.
    @Test func aCRSThatGeoTIFFCannotHoldIsRejected() throws {
        let message = errorMessage(try scenes.write(), "--crs", "EPSG:8857")
        do {
            try CoordinateSystem.checkOutputs(in: CRS("EPSG:8857"))
            expectEqual(message, "no error")
        } catch {
            #expect(message.contains("cannot write CRS EPSG:8857 in a GeoTIFF"), "\(message)")
        }
    }

    /// The planner chooses the colour range if the user gives none.
    @Test func anExpressionTakesItsRangeFromTheScenes() throws {
        let scene = try scenes.write(edge: 512)
        let words = ["--expression", "sum=nir+red", "--expression", "own=(nir-red)/(nir+red)"]
        let layers = try plan(scene, words[0], words[1], words[2], words[3]).layers
        // Samples of 2000 to 5000, each a ten-thousandth: sums of 0.4 to 1 that are rarely at the ends.
        expectTrue(layers[0].range.low >= 0.4 && layers[0].range.low < 0.5)
        expectTrue(layers[0].range.high > 0.9 && layers[0].range.high <= 1)
        expectEqual(layers[1].range, ValueRange(low: -1, high: 1))
        try expectEqual(plan(scene, words[0], words[1], words[2], words[3]).layers, layers)
        try expectEqual(
            plan(scene, words[0], words[1], "--range", "0,2").layers[0].range,
            ValueRange(low: 0, high: 2))
    }

    /// Each of the four tiles covers only a quarter of the resampled pixel at their common corner.
    @Test(
        .enabled(if: Program.isBuilt, "the arbutus executable does not lie beside the tests"),
        arguments: [["--crs", "EPSG:3857"], ["--resolution", "7"]])
    func noPixelIsLostWhereFourTilesMeet(words: [String]) throws {
        let tiles = try [(0, 0), (1, 0), (0, 1), (1, 1)].map { column, row in
            try scenes.write(
                "t\(column)\(row).tif",
                transform: [600_000 + Double(column) * 640, 10, 0, 5_100_000 - Double(row) * 640, 0, -10])
        }
        let ending = try Program.run(
            scenes.arguments(tiles[0], "--json", "--no-png") + Array(tiles[1...]) + words)
        let json = try JSONSerialization.jsonObject(with: Data(ending.output.utf8)) as? [String: Any]
        let counts = (json?["products"] as? [[String: Any]])?.first?["counts"] as? [String: Int]
        expectTrue(counts?["nodata"] == 0 && (counts?["valid"] ?? 0) > 128 * 128, "\(ending)")
    }
}
