import CGDAL
import Foundation
import Requests
import TestSupport
import Testing

@testable import Engine

/// Tests the compositing methods that need all scenes' values at once (quartile, medoid) against a direct
/// computation. There are too many scenes to stack a whole block at once.
struct StackedRulesTests {
    private static let size = (columns: 9, rows: 430)
    private static let scenes = 21

    /// The digital numbers of a band; 0 is nodata.
    private static func number(_ scene: Int, _ band: Int, _ x: Int, _ y: Int) -> Double {
        let mixed = (x * 7919 + y * 104_729 + scene * 1_299_709 + band * 15_485_863) % 4001
        return mixed % 13 == 0 ? 0 : Double(500 + mixed)
    }

    /// SCL: every fifth pixel of a scene is a cloud.
    private static func kind(_ scene: Int, _ x: Int, _ y: Int) -> Double {
        (x + y * 3 + scene) % 5 == 0 ? 9 : 4
    }

    private func trial(_ rule: SelectionRule) throws -> TrialJob {
        let trial = try TrialJob()
        let (columns, rows) = Self.size
        for scene in 0..<Self.scenes {
            let band = { (number: Int) in
                TinyBand(columns: columns, rows: rows) { x, y in Self.number(scene, number, x, y) }
            }
            let classes = TinyBand(columns: columns, rows: rows) { x, y in Self.kind(scene, x, y) }
            try trial.scene(
                "s\(scene)", ["B04": band(0), "B08": band(1), "SCL": classes.with { $0.type = GDALByte }])
        }
        trial.request.select = rule
        return trial
    }

    /// Returns the index, red, near infrared and NDVI of each scene that is valid at a pixel.
    private func observations(_ pixel: Int) -> [(scene: Int, red: Double, nir: Double, ndvi: Float)] {
        let (x, y) = (pixel % Self.size.columns, pixel / Self.size.columns)
        return (0..<Self.scenes).compactMap { scene in
            let (red, nir) = (Self.number(scene, 0, x, y), Self.number(scene, 1, x, y))
            guard red > 0, nir > 0, Self.kind(scene, x, y) != 9 else { return nil }
            return (scene, red, nir, Float(nir - red) / Float(nir + red))
        }
    }

    @Test func theQuartileIsAValueOfAScene() throws {
        let outcome = try trial(.quartile).run()
        let (values, scenes) = (try outcome.values(), try outcome.scenes())
        for pixel in values.indices {
            let sorted = observations(pixel).map(\.ndvi).sorted()
            expectEqual(values[pixel], sorted[sorted.count / 4], "pixel \(pixel)")
            expectEqual(Int(scenes[pixel]), sorted.count)
        }
    }

    @Test func theMedoidIsOneSceneNearestToTheOthers() throws {
        let outcome = try trial(.medoid).run()
        let (values, scenes) = (try outcome.values(), try outcome.scenes())
        for pixel in values.indices {
            let seen = observations(pixel)
            // Distances are in units of 0.00001 reflectance, ten per digital number.
            let sums = seen.map { one in
                seen.reduce(0.0) { sum, other in
                    let (red, nir) = (10 * (one.red - other.red), 10 * (one.nir - other.nir))
                    return sum + (red * red + nir * nir).squareRoot().rounded()
                }
            }
            let best = seen[sums.firstIndex(of: sums.min()!)!]
            expectEqual(Int(scenes[pixel]), best.scene + 1, "pixel \(pixel)")
            expectEqual(values[pixel], best.ndvi)
        }
    }

    @Test(arguments: [SelectionRule.quartile, .medoid])
    func threadsAndTaskSizesDoNotChangeTheBytes(rule: SelectionRule) throws {
        let trial = try trial(rule)
        let one = try trial.run(threads: 1, edge: 512, into: "one")
        trial.storeName = "other"
        let other = try trial.run(threads: 3, edge: 1024, into: "other")
        try expectEqual(one.bytes("ndvi.tif"), other.bytes("ndvi.tif"))
    }

    /// The medoid of an index depends only on its bands, not on those that other outputs read.
    @Test func anotherIndexLeavesTheMedoid() throws {
        let trial = try trial(.medoid)
        let alone = try trial.run(into: "alone")
        trial.request.indices = ["ndvi"]
        trial.request.expressions = [NamedExpression(name: "red", formula: "red")]
        trial.request.range = ValueRange(low: 0, high: 1)
        try expectEqual(trial.run(into: "both").bytes("ndvi.tif"), alone.bytes("ndvi.tif"))
    }

    @Test func theMemoryOfTheStackIsCounted() throws {
        let trial = try trial(.first)
        func need(_ rule: SelectionRule) throws -> Int {
            trial.request.select = rule
            return MemoryNeed(try trial.job().plan, png: false).worker
        }
        let plane = 512 * 512 * 4
        let none = try need(.first)
        expectTrue(try (need(.median) - none) / plane == 16 && (need(.quartile) - none) / plane == 16)
        try expectEqual((need(.medoid) - none) / plane, 16 * 3)
    }
}
