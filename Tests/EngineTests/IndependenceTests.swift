import CGDAL
import Foundation
import Fuzzing
import Plans
import Requests
import Scenes
import TestSupport
import Testing

@testable import Basics
@testable import Engine
@testable import Formats
@testable import Render

/// Tests with seeded random jobs on two overlapping tiles that adding an output never changes another, and
/// that the renderer's optimisations change no bit.
struct IndependenceTests {
    private static let rules = [
        "first", "last", "newest", "min", "max", "count", "mean", "median", "quartile", "medoid", "sum",
        "p25",
    ]
    /// One compositing method of each kind: selecting a scene, accumulating, sorting and comparing spectra.
    private static let typicalRules = ["first", "mean", "median", "medoid"]
    private static let plain = ["ndvi", "nir / red", "ndwi > 0", "ndvi * doy"]
    private static let statistics = [
        "count(ndvi)", "mean(ndvi)", "max(ndwi)", "sum(ndvi > 0)", "median(ndvi)", "p90(ndvi)", "std(ndwi)",
        "count(ndvi[2021-02])", "mean(ndvi) - mean(ndvi[2021-01])", "latest(doy where ndvi > 0)",
        "min(ndwi[2021-03])",
    ]
    private static let times = [
        TimeRules(), TimeRules(), TimeRules(each: .month), TimeRules(step: .month),
        TimeRules(each: .month, fill: .linear(70)), TimeRules(each: .month, step: .tenDays, fill: .gauss(5)),
    ]

    /// Writes twelve overpasses; those in February lack a tile. The tiles are tall enough for two strips.
    private func tiles() throws -> TrialJob {
        let trial = try TrialJob()
        trial.request.offset = 0
        trial.descriptions = DescriptionCache(bytes: 1 << 20)
        for date in 0..<12 {
            for (place, tile) in ["33TWM", "33TWL"].enumerated() where date / 4 != 1 || place == 0 {
                var bands: [String: TinyBand] = [:]
                for (band, name) in ["B03", "B04", "B08", "SCL"].enumerated() {
                    let isMask = name == "SCL"
                    bands[name] = TinyBand(columns: 6, rows: 430) { x, y in
                        let noise = TrialJob.noise(
                            x, isMask ? y / 9 : y, date: 2 * date + place, band: band)
                        return Double(isMask ? (noise % 3 == 0 ? 4 : 9) : noise < 99 ? 0 : noise)
                    }.moved(x: 30 * Double(place), y: 0).with {
                        $0.type = isMask ? GDALByte : GDT_UInt16
                    }
                }
                try trial.scene("S2A_\(tile)_20210\(1 + date / 4)\(10 + date % 4 * 6)_0_L2A", bands)
            }
        }
        try TinyBand(columns: 9, rows: 430) { _, _ in 1 }.write(trial.folder + "/10.tif")
        try TinyBand(columns: 12, rows: 500) { _, _ in 1 }.with { $0.pixel = 7.3 }.write(
            trial.folder + "/7.tif")
        trial.request.like = trial.folder + "/10.tif"
        return trial
    }

    /// For each file of values, the bits of its values and its provenance.
    private func pixels(_ job: RenderPlan, _ shortcuts: Shortcuts = .all) throws -> [String: [Data]] {
        let renderer = try BlockRenderer(
            RenderContext(
                plan: job.plan, cache: BlockCache(limit: 1 << 24), sources: job.sources, shortcuts: shortcuts)
        )
        var found: [String: [Data]] = [:]
        for (task, mosaic) in zip(job.plan.tasks, job.plan.mosaicsOfTasks) {
            let picture = renderer.render(task.window, of: task, rows: 0..<task.window.height)
            defer { picture.recycle() }
            expectEqual(picture.failures, [])
            for (index, plane) in picture.planes.enumerated() {
                var numbers = Array(UnsafeBufferPointer(start: plane.scenes, count: plane.count))
                if job.plan.picksScene(ofLayer: index) {
                    numbers = numbers.map { $0 == 0 ? .max : UInt16(task.scenes[Int($0) - 1]) }
                }
                found[job.plan.outputs[mosaic * picture.planes.count + index].name] = [
                    Data(bytes: plane.values, count: 4 * plane.count * plane.depth),
                    Data(bytes: numbers, count: 2 * plane.count),
                ]
            }
        }
        return found
    }

    @Test(.tags(.nightly), arguments: rules.filter { !typicalRules.contains($0) })
    func eachOutputIsThatOfItsOwnJobUnderTheOtherRules(rule: String) throws {
        try eachOutputIsThatOfItsOwnJob(rule: rule)
    }

    @Test(arguments: typicalRules) func eachOutputIsThatOfItsOwnJob(rule: String) throws {
        let (trial, seed) = (try tiles(), Fuzzer.seed(otherwise: 70))
        var generator = Fuzzer(seed: seed &+ UInt64(try unwrap(Self.rules.firstIndex(of: rule))))
        trial.request.select = try unwrap(SelectionRule(rawValue: rule))
        trial.request.range = ValueRange(low: 0, high: 1)
        for time in [Self.times[0]] + Self.times.shuffled(using: &generator).prefix(2) {
            (trial.request.each, trial.request.step, trial.request.fill) = (time.each, time.step, time.fill)
            trial.request.scenes.shuffle(using: &generator)
            // As with warping, the last bits of cubic resampling depend on the division into strips.
            let isWarped = Bool.random(using: &generator)
            trial.request.resampling.general = isWarped ? .cubic : .bilinear
            trial.request.like = trial.folder + (isWarped ? "/7.tif" : "/10.tif")
            // Filling without steps leaves one value per period, so statistics of it are refused.
            let statistics = time.fill != nil && time.step == nil ? 0 : 2
            let formulas =
                Self.plain.shuffled(using: &generator).prefix(3 - statistics)
                + Self.statistics.shuffled(using: &generator).prefix(statistics)
            let outputs = formulas.shuffled(using: &generator).enumerated().map {
                NamedExpression(name: "x\($0)", formula: $1)
            }
            trial.request.expressions = outputs
            let job = try trial.job()
            let (together, what) = (
                try pixels(job), "seed \(seed): \(formulas), \(time), warped: \(isWarped)"
            )
            try job.plan.check(answering: trial.request)
            try expectEqual(pixels(job, []), together, "\(what)")
            for output in outputs {
                trial.request.expressions = [output]
                let alone = try pixels(trial.job())
                expectTrue(!alone.isEmpty && alone.allSatisfy { together[$0] == $1 }, "\(output) of \(what)")
            }
        }
    }

    @Test(arguments: [SelectionRule.first, .highest("ndwi"), .medoid])
    func oneChoiceStaysBesideAStatistic(rule: SelectionRule) throws {
        let trial = try tiles()
        (trial.request.indices, trial.request.select) = (["red", "nir", "ndvi"], rule)
        let alone = try pixels(trial.job())
        trial.request.expressions = [NamedExpression(name: "x", formula: "mean(red) / max(green) > 1")]
        let job = try trial.job()
        for shortcuts in [Shortcuts.all, []] {
            try expectEqual(pixels(job, shortcuts).filter { $0.key != "x" }, alone)
        }
    }

    @Test func anOutputOfOtherBandsReusesTheTasksOfTheRest() throws {
        let trial = try tiles()
        trial.request.provenance = false
        let count = [NamedExpression(name: "n", formula: "count(green)")]
        let keys = try [(["ndvi"], []), ([], count), (["ndvi"], count)].map {
            (indices: [String], expressions: [NamedExpression]) in
            (trial.request.indices, trial.request.expressions) = (indices, expressions)
            return try trial.job().parts.flatMap(\.keys)
        }
        expectEqual(keys[2], keys[0] + keys[1])
    }

    @Test func linearFillingChangesNoPeriodThatHasAValue() throws {
        let trial = try tiles()
        (trial.request.indices, trial.request.select, trial.request.each) = (
            ["own = nir / red"], .median, .month
        )
        (trial.request.resampling.general, trial.request.like) = (.cubic, trial.folder + "/7.tif")
        let plain = try trial.run().values("own_2021-02")
        trial.request.fill = .linear(70)
        let filled = try trial.run().values("own_2021-02")
        #expect(zip(plain, filled).allSatisfy { $0.isNaN || $0 == $1 })
        expectTrue(filled.count(where: \.isNaN) < plain.count(where: \.isNaN) && plain.contains { !$0.isNaN })
    }
}
