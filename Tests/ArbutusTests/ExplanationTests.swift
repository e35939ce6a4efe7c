import ArgumentParser
import Basics
import Engine
import Foundation
import RealData
import Render
import TestSupport
import Testing

@testable import arbutus

/// Tests the report of `arbutus explain` for single pixels of real Sentinel-2 scenes.
struct ExplanationTests {
    private func explain(_ words: String...) throws -> Explanation {
        let scenes = try ["20160805", "20160815"].map(RealData.forest)
        let command = try parsed(["explain"] + scenes + words, as: ExplainCommand.self)
        let place = try command.place()
        let plan = try JobPlanner(command.request.validated()).plan()
        return try Explanation(plan, longitude: place.longitude, latitude: place.latitude)
    }

    @Test func everySceneAndTheDecisionAreShown() throws {
        let found = try explain("--at", "22.152", "45.205")
        expectTrue(found.column == 48 && found.row == 47)
        // DN as gdallocationinfo shows them; (2288 − 103) / (2288 + 103) and (2111 − 80) / (2111 + 80).
        expectEqual(
            found.scenes.map(\.finding.numbers), [["nir": 2288, "red": 103], ["nir": 2111, "red": 80]])
        expectEqual(found.scenes.map(\.finding.classification), [4, 4])
        let values = [Float(2185) / 2391, Float(2031) / 2191].map { Double($0) }
        expectEqual(found.scenes.map(\.finding.verdicts[0].value), values)
        expectEqual(found.decision.map(\.value), [values[0]])
        expectEqual(found.decision.map(\.scene), [0])
        #expect(found.text.hasSuffix("ndvi: 0.9138436, from S2A_35TLM_20160805_0_L2A by --select first"))
    }

    @Test func aMaskedSceneGivesWayToTheNext() throws {
        let found = try explain(
            "--at", "22.152", "45.205", "--mask", "4", "--select", "count", "--range", "0,2")
        expectEqual(found.scenes.map { $0.finding.verdicts[0].reason }, ["masked", "masked"])
        expectEqual(found.decision[0].value, nil)
        #expect(found.text.hasSuffix("ndvi: nodata: masked by the scene classification (--mask)"))
    }

    @Test func eachDayHasItsDecision() throws {
        let found = try explain("--at", "22.152", "45.205", "--each", "date")
        expectEqual(found.mosaics, ["ndvi_2016-08-05", "ndvi_2016-08-15"])
        expectTrue(found.decision.map(\.scene) == [0, 1] && found.indices == ["ndvi"])
        #expect(found.text.contains("ndvi_2016-08-15: 0.92697"))
    }

    /// A clipped pixel is reported as clipped, whether or not the scenes mask it.
    @Test func theClipIsNamedWhereItDecides() throws {
        let path = FileManager.default.temporaryDirectory.path + "/arbutus-\(UUID().uuidString).geojson"
        defer { Program.remove(path) }
        let ring = "[22.149,45.202],[22.15,45.202],[22.15,45.203],[22.149,45.202]"
        try "{\"type\":\"Polygon\",\"coordinates\":[[\(ring)]]}".write(
            toFile: path, atomically: true, encoding: .utf8)
        for mask in ["3", "4"] {
            let found = try explain(
                "--at", "22.152", "45.205", "--mask", mask, "--clip", path, "--bbox",
                "22.148,45.201,22.156,45.208")
            #expect(found.text.hasSuffix("ndvi: excluded by --clip"))
        }
    }

    @Test func aPointElsewhereIsRefused() {
        #expect(throws: RequestError.self) { try explain("--at", "-15.7", "46.1") }
        #expect(
            throws: RequestError(
                "--at 46.1,95 is not on the globe; give longitude first, then latitude")
        ) {
            try explain("--at", "46.1", "95")
        }
        #expect(throws: RequestError("explain needs a point in degrees: --at LON LAT")) { try explain() }
    }
}
