import CGDAL
import Foundation
import Requests
import TestSupport
import Testing

@testable import Files

/// Tests user-supplied mask files, which replace the scenes' cloud classifications.
struct CustomMaskTests {
    /// Two scenes of four pixels, whose own classification says that all is clear.
    private func trial() throws -> TrialJob {
        let trial = try TrialJob()
        let clear = TinyBand([4, 4, 4, 4]).with { $0.type = GDALByte }
        for (name, value) in [("a", 1000.0), ("b", 2000)] {
            try trial.scene(name, ["B08": TinyBand([value, value, value, value]), "SCL": clear])
        }
        trial.setFormula("nir")
        return trial
    }

    @Test func eachSceneHasItsMaskBesideIt() throws {
        let trial = try trial()
        try TinyBand([0, 1, 1, 0]).with { $0.type = GDALByte }.write(trial.folder + "/a_mask.tif")
        try TinyBand([0, 0, 1, 1]).with { $0.type = GDALByte }.write(trial.folder + "/b_mask.tif")
        trial.request.maskFile = "{scene}_mask.tif"
        let outcome = try trial.run()
        #expect(equal(try outcome.values(), [0.1, 0.2, .nan, 0.1], tolerance: 1e-6))
        try expectEqual(outcome.reasons()[2], .masked)
    }

    @Test(arguments: [
        ("ocm.tif", [0, 1, 2, 3], [true, false, false, false]),
        ("cs_cdf.tif", [0.7, 0.5, 0.61, 0.1], [true, false, true, false]),
        ("cs_cdf.tif", [70, 50, 61, 10], [true, false, true, false]),
        ("s2cloudless.tif", [0.3, 0.45, 0.39, 1], [true, false, true, false]),
        ("s2cloudless.tif", [30, 45, 39, 100], [true, false, true, false]),
        ("s2cloudless.tif", [0, 1, 0, 1], [true, false, true, false]),
        ("cs_cdf.tif", [255, 140, 160, 10], [true, false, true, false]),
        ("s2cloudless.tif", [-0.02, 0.45, -9999, 1.04], [true, false, false, false]),
        ("CLP.tif", [3, 45, 90, 0], [true, true, true, true]),
        ("MSK_CLDPRB_20m.tif", [0, 1, 0, 1], [true, true, true, true]),
        ("mine.tif", [0, 1, 1, 255], [true, false, false, false]),
    ]) func numbersOfKnownMasksAreUnderstood(name: String, numbers: [Double], clear: [Bool]) throws {
        let trial = try trial()
        let isWhole = numbers.allSatisfy { $0 == $0.rounded() }
        try TinyBand(numbers).with { $0.type = isWhole ? GDALByte : GDT_Float32 }.write(
            trial.folder + "/" + name)
        trial.request.maskFile = trial.folder + "/" + name
        try expectEqual(trial.run().values().map { !$0.isNaN }, clear)
    }

    /// Digital Earth's mask would mask nothing if its classes were read as percentages.
    @Test func classesAreNotTakenForProbabilities() throws {
        let trial = try trial()
        func values(_ name: String, _ numbers: [Double], nodata: Double) throws -> [Bool] {
            try TinyBand(numbers).with { ($0.type, $0.nodata) = (GDALByte, nodata) }.write(
                trial.folder + name)
            trial.request.maskFile = trial.folder + name
            return try trial.run().values().map(\.isFinite)
        }
        #expect(
            thrownMessage { try values("/s2cloudless.tif", [0, 1, 2, 1], nodata: 0) }.contains("`mask_kind`"))
        try expectEqual(
            values("/final_s2cloudless-mask.tif", [0, 1, 2, 1], nodata: 0), [false, true, false, true])
        // A clear day has too few distinct values to identify the kind of mask.
        #expect(
            thrownMessage { try values("/b_s2cloudless.tif", [1, 1, 1, 1], nodata: 0) }.contains(
                "`mask_kind`"))
        try expectEqual(values("/x_Fmask4.tif", [0, 1, 1, 255], nodata: 255), [true, true, true, false])
    }

    @Test func othersAreNamedByNumber() throws {
        let trial = try trial()
        try TinyBand([7, 40, 200, 0]).with { $0.type = GDALByte }.write(trial.folder + "/mine.tif")
        trial.request.maskFile = trial.folder + "/mine.tif"
        #expect(throws: (any Error).self) { try trial.run() }
        trial.request.mask = .classes([40, 200])
        try expectEqual(trial.run().values().map(\.isNaN), [false, true, true, false])
    }

    /// The mask is in degrees, while the scenes are in metres.
    @Test(arguments: [nil, 20.0]) func aMaskMayHaveAnyGrid(resolution: Double?) throws {
        let trial = try TrialJob()
        try trial.scene("a", ["B08": TinyBand(columns: 64, rows: 64) { _, _ in 1000 }])
        let half = TinyBand(columns: 64, rows: 64) { x, _ in x < 32 ? 0 : 1 }.with { $0.type = GDALByte }
        try half.write(trial.folder + "/utm.tif")
        let source = try unwrap(GDALOpen(trial.folder + "/utm.tif", GA_ReadOnly))
        defer { GDALClose(source) }
        let options = StringList.with(["-t_srs", "EPSG:4326", "-dstnodata", "255"]) {
            GDALWarpAppOptionsNew($0, nil)
        }
        defer { GDALWarpAppOptionsFree(options) }
        var sources: [GDALDatasetH?] = [source]
        GDALClose(GDALWarp(trial.folder + "/degrees.tif", nil, 1, &sources, options, nil))
        trial.setFormula("nir")
        trial.request.resolution = resolution
        trial.request.maskFile = trial.folder + "/utm.tif"
        let near = try trial.run().values()
        trial.request.maskFile = trial.folder + "/degrees.tif"
        let far = try trial.run().values()
        try #require(near.count == far.count && near.contains { $0.isNaN })
        // Along the edge a pixel's centre may fall into the one beside.
        let side = Int(Double(near.count).squareRoot())
        #expect(zip(near, far).count { $0.isNaN != $1.isNaN } <= 3 * side)
    }

    @Test func aMissingMaskIsNamed() throws {
        let trial = try trial()
        trial.request.maskFile = "{scene}_mask.tif"
        let refusal = #expect(throws: (any Error).self) { try trial.run() }
        #expect("\(refusal.map { "\($0)" } ?? "")".contains("a_mask.tif"))
    }
}
