import CGDAL
import Foundation
import Requests
import TestSupport
import Testing

@testable import Engine
@testable import Render

/// Tests `PixelProbe`, with which `arbutus explain` reports a pixel's value and each scene's contribution.
struct PixelProbeTests {
    private func trial() throws -> TrialJob {
        let trial = try TrialJob()
        let scl: (Double...) -> TinyBand = { TinyBand($0, type: GDALByte) }
        try trial.scene(
            "a",
            [
                "B04": TinyBand([1400, 2000, 0]), "B08": TinyBand([4000, 4000, 500]), "SCL": scl(4, 9, 4),
            ])
        try trial.scene(
            "b",
            [
                "B04": TinyBand([1000, 2000, 1000]), "B08": TinyBand([1000, 5000, 500]), "SCL": scl(4, 4, 3),
            ])
        trial.request.offset = -1000
        return trial
    }

    @Test func reportsTheObservationOfEachScene() throws {
        let trial = try trial()
        let probe = try PixelProbe(plan: try trial.job().plan)
        let first = try probe.findings(column: 0, row: 0)
        expectEqual(first.map(\.scene), [0, 1])
        expectTrue(first[0].numbers == ["red": 1400, "nir": 4000] && first[0].classification == 4)
        #expect(abs(first[0].verdicts[0].value! - 2600.0 / 3400) < 1e-6)
        expectEqual(first[1].verdicts, [PixelVerdict(value: nil, reason: "undefined", scene: nil)])
        let last = try probe.findings(column: 2, row: 0)
        expectTrue(last[0].numbers == ["nir": 500] && last[0].verdicts[0].reason == "nodata")
        expectTrue(last[1].verdicts[0].reason == "masked" && last[1].classification == 3)
        expectEqual(probe.verdicts(column: 1, row: 0).map(\.scene), [1])
        expectEqual(
            probe.verdicts(column: 2, row: 0), [PixelVerdict(value: nil, reason: "masked", scene: nil)])
    }

    @Test(arguments: SelectionRule.allCases.filter { ![.newest, .leastCloud].contains($0) })
    func theReportedValueMatchesTheMosaic(rule: SelectionRule) throws {
        let trial = try trial()
        trial.request.select = rule
        trial.request.range = ValueRange(low: 0, high: 2)
        let outcome = try trial.run()
        let (values, reasons) = try (outcome.values(), outcome.reasons())
        let probe = try PixelProbe(plan: try trial.job().plan)
        for column in 0..<3 {
            let verdict = probe.verdicts(column: column, row: 0)[0]
            expectEqual(verdict.reason, "\(reasons[column])")
            expectEqual(verdict.value.map { Float($0) }, (values[column].isNaN ? nil : values[column]))
        }
    }

    /// An unreadable source block fails a whole output block, including pixels beside the damage.
    @Test func aPixelBesideTheDamageIsAHoleToo() throws {
        let trial = try TrialJob().unmasked
        let noise = TinyBand(columns: 700, rows: 700) { x, y in
            Double(1000 + (x * 131 + y * 57 + x * y) % 6000)
        }
        .with { $0.options = ["TILED=YES", "BLOCKXSIZE=512", "BLOCKYSIZE=512", "COMPRESS=DEFLATE"] }
        try trial.scene("a", ["B08": noise])
        // The mosaic begins 100 pixels north-west of the first scene.
        try trial.scene("b", ["B08": TinyBand([1000, 2000]).moved(x: -1000, y: 1000)])
        trial.setFormula("nir")
        let path = trial.folder + "/a/B08.tif"
        let size = try unwrap(FileManager.default.contents(atPath: path)).count
        expectEqual(truncate(path, off_t(size - 4000)), 0)
        let outcome = try trial.run()
        expectEqual(outcome.summary.columns, 800)
        let probe = try PixelProbe(plan: try trial.job().plan)
        for (column, row) in [(300, 300), (512, 512), (799, 799)] {
            let shown = try outcome.reasons()[row * 800 + column]
            expectEqual(shown, (column == 300 ? .valid : .readFailed))
            expectEqual(probe.verdicts(column: column, row: row)[0].reason, "\(shown)")
        }
        try expectEqual(probe.findings(column: 512, row: 512)[0].failure?.contains("B08.tif"), true)
    }

    @Test func aSceneThatCannotBeReadSaysWhy() throws {
        let trial = try trial()
        let plan = try trial.job().plan
        try FileManager.default.removeItem(atPath: trial.request.scenes[0] + "/B08.tif")
        let findings = try PixelProbe(plan: plan).findings(column: 0, row: 0)
        #expect(try unwrap(findings[0].failure).contains("B08.tif"))
        expectTrue(findings[1].failure == nil && findings[0].numbers.isEmpty)
    }
}
