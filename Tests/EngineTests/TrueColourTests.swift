import Blobs
import CGDAL
import Foundation
import Plans
import Requests
import TestSupport
import Testing

@testable import Basics
@testable import Engine
@testable import Formats
@testable import MapTiles

/// Tests band and true-colour outputs, which take all bands of a pixel from the same scene (Rules.md, Outputs
/// that share a scene).
struct TrueColourTests {
    /// Writes a scene that has only red, green and blue, given as digital numbers.
    private func scene(
        _ trial: TrialJob, _ name: String, _ red: [Double], _ green: [Double], _ blue: [Double]
    ) throws {
        try trial.scene(name, ["B04": TinyBand(red), "B03": TinyBand(green), "B02": TinyBand(blue)])
    }

    private func colours(_ outcome: TrialResult, _ name: String = "truecolor") throws -> [[Float]] {
        try (1...3).map { try outcome.values(name, band: $0) }
    }

    @Test func aPixelComesFromOneSceneThatHasAllBands() throws {
        let trial = try TrialJob()
        try scene(trial, "a", [1000, 1100, 0, 1300], [500, 0, 0, 800], [300, 400, 0, 600])
        try scene(trial, "b", [2000, 2100, 2200, 2300], [900, 910, 920, 930], [700, 710, 720, 730])
        trial.request.indices = ["truecolor", "red"]
        let outcome = try trial.run()
        try expectEqual(
            colours(outcome), [[1000, 2100, 2200, 1300], [500, 910, 920, 800], [300, 710, 720, 600]])
        #expect(equal(try outcome.values("red"), [0.1, 0.21, 0.22, 0.13]))
        for index in 0...1 { try expectEqual(outcome.scenes(of: index), [1, 2, 2, 1]) }
        // Alone, red needs no other band.
        trial.request.indices = ["red"]
        #expect(equal(try trial.run(into: "red").values("red"), [0.1, 0.11, 0.22, 0.13]))
    }

    @Test func theFileDescribesItsBands() throws {
        let trial = try TrialJob()
        try scene(trial, "a", [900, 1400, 0], [1000, 1500, 0], [1100, 1600, 0])
        trial.request.offset = -1000
        trial.request.indices = ["truecolor"]
        trial.request.png = true
        let outcome = try trial.run()
        // Dark water is 1, because 0 is nodata.
        try expectEqual(colours(outcome), [[1, 400, 0], [1, 500, 0], [100, 600, 0]])
        let dataset = try Dataset(opening: "\(outcome.folder)/truecolor.tif")
        let kinds = [GCI_RedBand, GCI_GreenBand, GCI_BlueBand]
        for (number, kind) in kinds.enumerated() {
            let band = try dataset.band(number + 1)
            expectEqual(GDALGetRasterColorInterpretation(band), kind)
            expectTrue(GDALGetRasterScale(band, nil) == 0.0001 && GDALGetRasterOffset(band, nil) == 0)
            expectEqual(GDALGetRasterNoDataValue(band, nil), 0)
        }
        let picture = try Dataset(opening: "\(outcome.folder)/truecolor.png")
        expectTrue(picture.bandCount == 3 && picture.size == (3, 1))
        let drawn = try colours(outcome, png: "truecolor.png")
        expectEqual(drawn, [[1, 52, 0], [1, 66, 0], [12, 75, 0]])
    }

    private func colours(_ outcome: TrialResult, png name: String) throws -> [[Float]] {
        try (1...3).map { try outcome.values(file: name, band: $0) }
    }

    @Test func theMedoidGivesAllBands() throws {
        let trial = try TrialJob()
        try scene(trial, "low", [1000], [1000], [1000])
        try scene(trial, "middle", [1300], [900], [1200])
        try scene(trial, "cloud", [6000], [6000], [6000])
        trial.request.indices = ["truecolor", "green"]
        trial.request.select = .medoid
        let outcome = try trial.run()
        try expectEqual(colours(outcome), [[1300], [900], [1200]])
        #expect(equal(try outcome.values("green"), [0.09]))
        try expectEqual(outcome.scenes(of: 1), [2])
        trial.request.select = .median
        try expectEqual(colours(trial.run(into: "median")), [[1300], [1000], [1200]])
    }

    @Test(arguments: [SelectionRule.min, .max, .count])
    func rulesThatMixScenesMakeNoImage(rule: SelectionRule) throws {
        var request = MosaicRequest()
        (request.scenes, request.indices, request.select) = (["a"], ["truecolor"], rule)
        request.range = ValueRange(low: 0, high: 1)
        #expect(thrownMessage { try request.validate() }.contains("cannot make true colour"))
    }

    /// Existing requests name expressions after bands, and must keep working.
    @Test func anExpressionMayBeNamedAsABand() throws {
        let trial = try TrialJob()
        try scene(trial, "a", [1000, 1200], [500, 600], [300, 0])
        trial.request.expressions = [
            NamedExpression(name: "truecolor", formula: "red + green"),
            NamedExpression(name: "red", formula: "red"),
        ]
        let outcome = try trial.run()
        #expect(equal(try outcome.values("truecolor"), [0.15, 0.18], tolerance: 1e-6))
        #expect(equal(try outcome.values("red"), [0.1, 0.12]))
        trial.request.indices = ["red"]
        expectEqual(thrownMessage { try trial.run() }, "index red is given twice; remove one")
    }

    /// Writes two overlapping scenes of noise, whose pixels are half a pixel apart. Together they reach into
    /// 3 × 2 blocks, so the mosaic has two overviews.
    private func noise() throws -> TrialJob {
        let trial = try TrialJob()
        for number in 0...1 {
            let band = { (seed: Int) in
                TinyBand(columns: 620, rows: 330) { x, y in
                    (x / 40 + y / 30) % 11 == number ? 0 : Double(300 + (x * 131 + y * 57 * seed) % 5000)
                }.moved(x: 4205 * Double(number), y: -2000 * Double(number))
            }
            try trial.scene("s\(number)", ["B02": band(3), "B03": band(5), "B04": band(7), "B08": band(11)])
        }
        (trial.request.png, trial.request.provenance) = (true, false)
        trial.request.indices = ["ndvi", "truecolor", "nir"]
        return trial
    }

    @Test(arguments: [SelectionRule.first, .medoid, .mean])
    func threadsAndTaskSizesDoNotChangeTheBytes(rule: SelectionRule) throws {
        let trial = try noise()
        trial.request.select = rule
        let plain = try trial.run(threads: 1, edge: 512, into: "plain")
        trial.storeName = "other"
        let other = try trial.run(threads: 3, edge: 1024, into: "other")
        for file in ["ndvi.tif", "nir.tif", "nir.png", "truecolor.tif", "truecolor.png", "truecolor.qml"] {
            let (one, two) = try (plain.bytes(file), other.bytes(file))
            expectEqual(one, two, "\(file)")
        }
        // Bands leave the index as it is without them.
        trial.request.indices = ["ndvi"]
        let alone = try trial.run(into: "alone").bytes("ndvi.tif")
        try expectEqual(plain.bytes("ndvi.tif"), alone)
    }

    /// The web map reads a mosaic from the blobs of its tasks while it is made, and then from its file.
    @Test func blobsAndTheFileHaveTheSameColours() throws {
        let trial = try noise()
        let outcome = try trial.run()
        let (job, store) = (try trial.job(), try trial.store())
        let number = try unwrap(job.plan.layers.firstIndex { $0.isTrueColour })
        let file = try CogPixels(path: "\(outcome.folder)/truecolor.tif", grid: job.plan.grid)
        let blobs = BlobPixels(plan: job.plan, index: number) { task in
            store.find(job.keys[task], verify: false).flatMap {
                BlobPixels.BlobAccess(path: $0.path, offset: BlobStore.Entry.headBytes, length: $0.length)
            }
        }
        for level in 0...1 {
            let window = file.window(ofLevel: level)
            let colours = try [file as any MosaicPixels, blobs].map { pixels in
                try [Float](unsafeUninitializedCapacity: window.count) { buffer, count in
                    try pixels.read(window, level: level, into: buffer.baseAddress!)
                    count = window.count
                }
            }
            #expect(equal(colours[0], colours[1], tolerance: 0), "level \(level)")
            #expect(colours[0].contains { !$0.isNaN && $0 > 0xFFFF })
        }
    }

    @Test func overviewsAreMeansOfWhatHasData() throws {
        let outcome = try noise().run(edge: 512)
        let (whole, half) = (try colours(outcome)[0], try outcome.values("truecolor", overview: 0))
        let columns = outcome.summary.columns
        for (x, y) in [(0, 0), (7, 3), (256, 130), (300, 200), (449, 264), (columns / 2 - 1, 200)] {
            let four = [0, 1, columns, columns + 1].map { whole[2 * y * columns + 2 * x + $0] }.filter {
                $0 > 0
            }
            let mean = four.isEmpty ? 0 : (four.reduce(0, +) / Float(four.count) + 0.5).rounded(.down)
            expectEqual(half[y * ((columns + 1) / 2) + x], mean, "\(x), \(y)")
        }
    }
}
