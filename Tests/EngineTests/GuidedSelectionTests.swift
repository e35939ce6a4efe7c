import Foundation
import Plans
import Requests
import TestSupport
import Testing

@testable import Basics
@testable import Engine

/// Tests compositing methods such as `max:ndvi`, where one index selects the scene that supplies all outputs
/// of a pixel (Rules.md, Outputs that share a scene).
struct GuidedSelectionTests {
    /// Writes scenes a, b and c of three pixels. Each scene has the highest NDVI in one pixel.
    private func trial(_ rule: SelectionRule) throws -> TrialJob {
        let trial = try TrialJob()
        for (number, name) in ["a", "b", "c"].enumerated() {
            let nir = (0..<3).map { $0 == number ? 4000.0 : 2500 - Double(number) }
            try trial.scene(
                name,
                [
                    "B08": TinyBand(nir), "B04": TinyBand([1000, 1000, 1000]),
                    "B03": TinyBand([1100, 1200, 1300].map { $0 + Double(number) }),
                    "B02": TinyBand([500, 500, 500].map { $0 + 10 * Double(number) }),
                ])
        }
        trial.request.select = rule
        trial.request.indices = ["truecolor", "ndwi"]
        return trial
    }

    @Test func theHighestIndexGivesAllOutputs() throws {
        let outcome = try trial(.highest("ndvi")).run()
        for index in 0...1 { try expectEqual(outcome.scenes(of: index), [1, 2, 3]) }
        try expectEqual(outcome.values("truecolor", band: 2), [1100, 1201, 1302])
        try expectEqual(outcome.values("truecolor", band: 3), [500, 510, 520])
        let water = [1100, 1201, 1302].map { (green: Double) -> Float in
            Float((green - 4000) / (green + 4000))
        }
        #expect(equal(try outcome.values("ndwi"), water))
        #expect(
            try String(decoding: outcome.bytes("mosaic.json"), as: UTF8.self).contains("max:ndvi: the scene"))
    }

    @Test func bandsAndCustomIndicesCanSelectTheScene() throws {
        try expectEqual(trial(.lowest("blue")).run().scenes(), [1, 1, 1])
        try expectEqual(trial(.highest("blue")).run().scenes(), [3, 3, 3])
        let custom = try trial(.lowest("dark"))
        custom.request.expressions = [NamedExpression(name: "dark", formula: "nir + blue")]
        try expectEqual(custom.run().scenes(), [2, 1, 1])
    }

    /// The index that decides is part of the tasks' keys, though no output shows it.
    @Test func anotherIndexIsAnotherTask() throws {
        let keys = try ["ndvi", "savi", "nir"].map { try trial(.highest($0)).job().keys[0] }
        expectEqual(Set(keys).count, 3)
        let job = try trial(.highest("ndvi")).job()
        let content = JobContent(request: job.request, plan: job.plan, fingerprint: "test")
        try expectEqual(JobContent(reading: content.bytes()).job.keys, job.keys)
        var request = job.request
        request.select = .highest("savi")
        #expect(throws: PlanError.self) { try job.plan.check(answering: request) }
    }

    /// Archives that subtracted the offset of 1000 have dark pixels at 0. Clear water must not become nodata.
    @Test func aDarkPixelIsNoHoleInAnImage() throws {
        let trial = try TrialJob()
        let bands = [
            "B08": [0.0, 0, 3000], "B04": [0, 0, 500], "B03": [300, 0, 600], "B02": [400, 0, 400],
        ]
        try trial.scene("a", bands.mapValues { TinyBand($0) })
        trial.request.offset = 0
        trial.request.indices = ["truecolor", "ndvi"]
        for rule in [SelectionRule.first, .medoid, .highest("ndwi")] {
            trial.request.select = rule
            let outcome = try trial.run(into: "\(rule.rawValue.count)")
            try expectEqual(outcome.values("truecolor", band: 1), [1, 0, 500], "\(rule)")
            try expectEqual(outcome.values("truecolor", band: 2), [300, 0, 600], "\(rule)")
            #expect(try outcome.values("ndvi")[0].isNaN)
        }
    }

    @Test func threadsAndTaskSizesDoNotChangeTheBytes() throws {
        let trial = try TrialJob()
        for number in 1...3 {
            let band = { (seed: Int) in
                TinyBand(columns: 540, rows: 530) { x, y in
                    (x / 50 + y / 30) % 7 == number
                        ? 0 : Double(300 + (x * 131 * number + y * 57 * seed) % 5000)
                }
            }
            try trial.scene("s\(number)", ["B02": band(3), "B03": band(5), "B04": band(7), "B08": band(11)])
        }
        (trial.request.png, trial.request.provenance) = (true, false)
        (trial.request.indices, trial.request.select) = (["truecolor", "ndvi", "green"], .highest("ndvi"))
        let plain = try trial.run(threads: 1, edge: 512, into: "plain")
        trial.storeName = "other"
        let other = try trial.run(threads: 3, edge: 1024, into: "other")
        for file in ["truecolor.tif", "truecolor.png", "ndvi.tif", "green.tif", "green.png"] {
            let (one, two) = try (plain.bytes(file), other.bytes(file))
            expectEqual(one, two, "\(file)")
        }
    }
}
