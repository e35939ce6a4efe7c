import CGDAL
import Foundation
import Requests
import TestSupport
import Testing

@testable import Basics
@testable import Engine

/// Tests that overlapping tiles of one satellite overpass count as one observation (Rules.md, Passes).
struct PassTests {
    /// Writes two tiles of one day that share columns 20 to 29, and one of another day. The output is `nir`.
    private func trial(_ rule: SelectionRule, _ names: [String], cloudy: Int? = nil) throws -> TrialJob {
        let trial = try TrialJob()
        for (name, value) in zip(names, [8000.0, 8000, 2000]) {
            let isRight = name == names[1]
            let band = TinyBand(columns: 30, rows: 6) { _, _ in value }.moved(x: isRight ? 200 : 0, y: 0)
            let classes = TinyBand(columns: 30, rows: 6) { x, _ in
                name == names[0] && x == cloudy ? 9 : 4
            }.moved(x: isRight ? 200 : 0, y: 0)
            try trial.scene(name, ["B08": band, "SCL": classes.with { $0.type = GDALByte }])
        }
        trial.setFormula("nir")
        trial.request.select = rule
        return trial
    }

    private static let names = [
        "S2A_33TWM_20200805_0_L2A", "S2A_33TXM_20200805_0_L2A", "S2A_33TWM_20200815_0_L2A",
    ]

    @Test(arguments: [
        (SelectionRule.mean, Float(0.5)), (.median, 0.5), (.quartile, 0.2), (.count, 2),
    ])
    func anOverlapIsWeighedOnce(rule: SelectionRule, value: Float) throws {
        let outcome = try trial(rule, Self.names).run()
        let (values, counts) = (try outcome.values(), try outcome.scenes())
        expectEqual(outcome.summary.columns, 50)
        for column in [10, 25] {
            #expect(abs(values[column] - value) < 1e-6, "column \(column)")
            expectEqual(counts[column], 2)
        }
        expectEqual(counts[40], 1)
    }

    /// Where a cloud masks a pixel in one tile alone, the other tile counts.
    @Test func theClearSceneOfAPassCounts() throws {
        let outcome = try trial(.mean, Self.names, cloudy: 24).run()
        let (values, counts) = (try outcome.values(), try outcome.scenes())
        expectTrue(abs(values[24] - 0.5) < 1e-6 && counts[24] == 2)
        let alone = try trial(.mean, Self.names, cloudy: 5).run()
        #expect(abs(try alone.values()[5] - 0.2) < 1e-6)
    }

    @Test func theOrderOfTheRequestDoesNotChangeTheBytes() throws {
        let trial = try trial(.median, Self.names, cloudy: 22)
        let first = try trial.run(into: "a").bytes("shown.tif")
        trial.request.scenes.swapAt(0, 1)
        trial.storeName = "another"
        try expectEqual(trial.run(into: "b").bytes("shown.tif"), first)
    }

    /// The user asked to leave out the other dates, so that is no reason for a warning.
    @Test func scenesOfOtherDatesAreLeftOutWithoutAWarning() throws {
        let trial = try trial(.count, Self.names)
        trial.request.datetime = try DateRange("2020-08-05")
        let outcome = try trial.run()
        try expectEqual(outcome.values()[10], 1)
        let provenance = String(decoding: try outcome.bytes("provenance.json"), as: UTF8.self)
        expectTrue(provenance.contains(Self.names[0]) && !provenance.contains("left out"))
    }

    @Test func scenesWithoutADateCountAsBefore() throws {
        let outcome = try trial(.count, ["a", "b", "c"]).run()
        try expectEqual(outcome.values()[25], 3)
    }
}
