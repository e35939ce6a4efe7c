import Foundation
import RealData
import Requests
import Scenes
import TestSupport
import Testing

@testable import Engine

/// Tests mosaics of real scenes against reference values computed with numpy and rasterio.
struct ReferenceTests {
    private struct Reference: Decodable {
        var shape: [Int]
        var valid: Int
        var mean, std, min, max: Double
        /// Pixel values keyed by "row,column".
        var pixels: [String: Double?]
    }

    private static let descriptions = DescriptionCache(bytes: 1 << 22)

    /// Uses the settings of the reference values: no offset and no clamping.
    private func trial(_ scenes: [String], isMasked: Bool = false) throws -> TrialJob {
        let trial = try isMasked ? TrialJob() : TrialJob().unmasked
        trial.descriptions = Self.descriptions
        trial.request.scenes = scenes
        trial.request.offset = 0
        trial.request.clamp = .keep
        trial.request.provenance = false
        return trial
    }

    private func expect(_ trial: TrialJob, equals name: String) throws {
        let text = try Data(contentsOf: URL(filePath: RealData.path("reference.json")))
        let wanted = try unwrap(try JSONDecoder().decode([String: Reference].self, from: text)[name])
        let outcome = try trial.run(threads: 2)
        let product = outcome.product
        expectEqual([outcome.summary.rows, outcome.summary.columns], wanted.shape)
        expectEqual(product.counts[.valid], wanted.valid)
        let found = [product.mean, product.standardDeviation, product.minimum, product.maximum]
        for (found, wanted) in zip(found, [wanted.mean, wanted.std, wanted.min, wanted.max]) {
            #expect(abs(try unwrap(found) - wanted) < 1e-6)
        }
        let values = try outcome.values()
        for (place, value) in wanted.pixels {
            let numbers = place.split(separator: ",").compactMap { Int($0) }
            let found = Double(values[numbers[0] * outcome.summary.columns + numbers[1]])
            #expect(value.map { abs(found - $0) < 1e-6 } ?? found.isNaN, "\(place)")
        }
    }

    @Test(arguments: ["ndvi", "ndsi"]) func anIndexOfAWinterScene(name: String) throws {
        let trial = try trial([RealData.path(RealData.winter)])
        trial.request.indices = [name]
        trial.request.resampling.general = .nearest
        try expect(trial, equals: "winter \(name)")
    }

    @Test(arguments: [SelectionRule.first, .last, .min, .max]) func aMosaicOfTwoTiles(rule: SelectionRule)
        throws
    {
        let trial = try trial(["west", "east"].map { try RealData.path("tiles/\($0)") })
        trial.request.select = rule
        try expect(trial, equals: "tiles \(rule.rawValue)")
    }

    @Test(arguments: [SelectionRule.median, .mean, .min, .max]) func aForestOn140CloudyDates(
        rule: SelectionRule
    ) throws {
        let trial = try trial(RealData.paths(in: "forest"), isMasked: true)
        trial.request.select = rule
        try expect(trial, equals: "forest \(rule.rawValue)")
    }

    /// The file was written by xarray, and its axes have no attributes.
    @Test func theSameForestInOneNetCDFFile() throws {
        let trial = try trial([RealData.path("forest.nc")], isMasked: true)
        trial.request.select = .median
        try expect(trial, equals: "forest median")
    }

    @Test func landsatUnderItsOlderNamesOn105Dates() throws {
        let trial = try trial([RealData.path("landsat")], isMasked: true)
        trial.request.select = .median
        try expect(trial, equals: "landsat median")
    }
}
