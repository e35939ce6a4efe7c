import Blobs
import CGDAL
import Foundation
import Fuzzing
import Requests
import TestSupport
import Testing

@testable import Engine
@testable import Platform

/// Tests jobs that meet damaged or missing source files, unwritable outputs, or memory and disk limits.
struct FailureTests {
    private let tiled = ["TILED=YES", "BLOCKXSIZE=64", "BLOCKYSIZE=64"]

    /// Writes a scene of 700 × 64 pixels whose file is truncated within its last blocks.
    private func trial(_ options: [String] = ["COMPRESS=DEFLATE"]) throws -> TrialJob {
        let trial = try TrialJob().unmasked
        var numbers = Fuzzer(seed: 1)
        let noise = TinyBand(columns: 700, rows: 64) { _, _ in Double(1000 + numbers.next() % 9000) }
        let path =
            try trial.scene("broken", ["B08": noise.with { $0.options = tiled + options }]) + "/B08.tif"
        let size = try unwrap(FileManager.default.attributesOfItem(atPath: path)[.size] as? Int)
        expectEqual(truncate(path, off_t(size - 2000)), 0)
        trial.setFormula("nir")
        trial.request.onError = .partial
        return trial
    }

    @Test(arguments: [["COMPRESS=DEFLATE"], [], ["COMPRESS=LZW"]])
    func aTruncatedFileIsNeverNodata(options: [String]) throws {
        let trial = try trial(options)
        let outcome = try trial.run()
        expectTrue(outcome.summary.state == .partial && outcome.summary.tasksFailed == 1)
        expectTrue(outcome.product.counts[.nodata] == 0 && outcome.product.counts[.readFailed] == 188 * 64)
        expectEqual(outcome.product.counts[.valid], 512 * 64)
        let failure = try unwrap(outcome.summary.failures.first)
        expectTrue(failure.contains("broken/B08.tif") && failure.contains("restore the file"))
        let reasons = try outcome.reasons()
        expectTrue(reasons[511] == .valid && reasons[512] == .readFailed)
        #expect(try outcome.values()[600].isNaN)
    }

    /// A scene that is fully covered by valid pixels of another is not needed, readable or not.
    @Test func aTruncatedFileUnderAWholeSceneDoesNotMatter() throws {
        let trial = try trial()
        let flat = TinyBand(columns: 700, rows: 64) { _, _ in 2000 }
        try trial.scene("whole", ["B08": flat])
        try trial.scene("beside", ["B08": TinyBand([3000]).moved(x: 0, y: -1000)])
        trial.request.scenes.swapAt(0, 1)
        let outcome = try trial.run()
        expectTrue(outcome.summary.state == .done && outcome.summary.failures == [])
    }

    /// An unreadable band affects only the indices that use it.
    @Test func aTruncatedBandLeavesOtherIndicesAlone() throws {
        let trial = try trial()
        let red = TinyBand(columns: 700, rows: 64) { x, y in Double(1000 + x + y) }
        try red.write("\(trial.folder)/broken/B04.tif")
        trial.request.expressions.append(NamedExpression(name: "other", formula: "red"))
        let outcome = try trial.run()
        expectEqual(outcome.summary.state, .partial)
        try expectEqual(outcome.reasons()[600], .readFailed)
        try expectEqual(outcome.values("other")[600], Float(1600) * 1e-4)
    }

    /// A damaged TIFF directory leaves a block without an offset or a length, or makes the block list
    /// unreadable. A block with neither offset nor length is sparse, which means nodata.
    @Test(
        arguments: ["COMPRESS=DEFLATE", "COMPRESS=LZW"],
        [
            ([324], nil, Reason.readFailed), ([325], nil, .readFailed), ([324, 325], nil, .nodata),
            ([325], 2, .readFailed), ([324], 2, .readFailed),
        ] as [([UInt16], UInt16?, Reason)])
    func aDamagedDirectoryIsNeverNodata(
        codec: String, _ damage: (tags: [UInt16], type: UInt16?, reason: Reason)
    ) throws {
        let trial = try TrialJob().unmasked
        let path =
            try trial.scene(
                "a",
                [
                    "B08": TinyBand(columns: 700, rows: 64) { x, y in Double(1000 + x + y) }.with {
                        $0.options = tiled + [codec]
                    }
                ]) + "/B08.tif"
        var file = try Data(contentsOf: URL(filePath: path))
        for tag in damage.tags { try file.damage(tag: tag, type: damage.type) }
        try file.write(to: URL(filePath: path))
        trial.setFormula("nir")
        trial.request.onError = .partial
        let outcome = try trial.run()
        // A block of the mosaic whose sources cannot be read fails whole.
        let hole = damage.type != nil ? 700 * 64 : damage.reason == .nodata ? 64 * 64 : 512 * 64
        expectEqual(outcome.product.counts[damage.reason], hole)
        expectEqual(outcome.product.counts[.valid], 700 * 64 - hole)
    }

    /// GDAL reads the damaged file for a VRT, and says nothing.
    @Test func aDamagedFileBehindAVRTIsNeverNodata() throws {
        let trial = try TrialJob().unmasked
        let band = TinyBand(columns: 128, rows: 64) { x, y in Double(1000 + x + y) }
        let path = "\(trial.folder)/nir.tif"
        try band.with { $0.options = tiled + ["COMPRESS=LZW"] }.write(path)
        var file = try Data(contentsOf: URL(filePath: path))
        try file.damage(tag: 325, type: nil)
        try file.write(to: URL(filePath: path))
        let virtual = """
            <VRTDataset rasterXSize="128" rasterYSize="64"><SRS>EPSG:32633</SRS>
            <GeoTransform>600000, 10, 0, 5100000, 0, -10</GeoTransform>
            <VRTRasterBand dataType="UInt16" band="1"><SimpleSource>
            <SourceFilename relativeToVRT="1">nir.tif</SourceFilename><SourceBand>1</SourceBand>
            </SimpleSource></VRTRasterBand></VRTDataset>
            """
        try virtual.write(toFile: "\(trial.folder)/s.vrt", atomically: true, encoding: .utf8)
        trial.request.scenes = ["\(trial.folder)/s.vrt"]
        (trial.request.bands, trial.request.offset, trial.request.onError) = (["nir": 1], 0, .partial)
        trial.setFormula("nir")
        try expectEqual(trial.run().product.counts[.readFailed], 128 * 64)
    }

    /// The product of the block's dimensions overflows.
    @Test func absurdBlocksEndInAnError() throws {
        let trial = try TrialJob().unmasked
        let band = TinyBand(columns: 128, rows: 64) { x, y in Double(1000 + x + y) }
        let path = try trial.scene("a", ["B08": band.with { $0.options = tiled }]) + "/B08.tif"
        var file = try Data(contentsOf: URL(filePath: path))
        for tag in [UInt16(322), 323] { try file.set(0x7FFF_FFF0, ofTag: tag) }
        try file.write(to: URL(filePath: path))
        trial.setFormula("nir")
        #expect(thrownMessage { try trial.run() }.contains("B08.tif"))
    }

    @Test func blocksLargerThanTheRasterAreRefusedUnread() throws {
        let trial = try TrialJob().unmasked
        let band = TinyBand(columns: 128, rows: 64) { x, y in Double(1000 + x + y) }
        let path = try trial.scene("a", ["B08": band.with { $0.options = tiled }]) + "/B08.tif"
        var file = try Data(contentsOf: URL(filePath: path))
        for tag in [UInt16(322), 323] { try file.set(UInt32(16_384), ofTag: tag) }
        try file.write(to: URL(filePath: path))
        trial.setFormula("nir")
        #expect(
            thrownMessage { try trial.run() }.contains(
                "blocks of 16384 × 16384 pixels, but the raster has 128 × 64"))
    }

    @Test func aTaskWithAReadFailureIsNotCached() throws {
        let trial = try trial()
        _ = try trial.run()
        try expectEqual(trial.store().usage().blobs, 1, "the task with a hole is not kept")
        try expectEqual(trial.run().summary.tasksReused, 1)
    }

    @Test func aJobThatShallFailLeavesNothing() throws {
        let trial = try trial()
        trial.request.onError = .fail
        #expect(thrownMessage { try trial.run() }.contains("restore the file"))
        try expectEqual(trial.names(), [])
    }

    /// Scenes of lower priority do not fill pixels that failed to read; scenes of higher priority do.
    @Test func aHoleIsFilledByNoOtherScene() throws {
        for rule in [SelectionRule.first, .last, .min, .max, .mean, .median, .quartile, .medoid, .count] {
            let trial = try trial()
            try trial.scene("other", ["B08": TinyBand(columns: 700, rows: 64) { x, _ in x < 600 ? 500 : 0 }])
            trial.request.select = rule
            let outcome = try trial.run()
            let reasons = try outcome.reasons()
            let scenes = try outcome.scenes()
            expectTrue(reasons[650] == .readFailed && scenes[650] == 0, "\(rule)")
            expectEqual(reasons[550], (rule == .last ? .valid : .readFailed), "\(rule)")
            expectEqual(scenes[550], (rule == .last ? 1 : 0), "\(rule)")
        }
    }

    @Test func aFileThatVanishesAfterThePlanIsAReadFailure() throws {
        let trial = try TrialJob().unmasked
        let path = try trial.scene("a", ["B08": TinyBand([1000, 2000])])
        trial.setFormula("nir")
        let job = try trial.job()
        try FileManager.default.removeItem(atPath: path + "/B08.tif")
        let runner = JobRunner(
            job: job, store: try trial.store(), limits: MachineLimits(threads: 2, memory: 1 << 30))
        let summary = try runner.run(into: trial.folder + "/out")
        expectTrue(summary.state == .partial && summary.products[0].counts[.readFailed] == 2)
        #expect(summary.failures[0].contains("No such file"))
    }

    @Test func aFileThatChangedItsSizeIsAReadFailure() throws {
        let trial = try TrialJob().unmasked
        let path = try trial.scene("a", ["B08": TinyBand([1000, 2000])])
        trial.setFormula("nir")
        let job = try trial.job()
        try TinyBand([1000, 2000, 3000]).write(path + "/B08.tif")
        let runner = JobRunner(
            job: job, store: try trial.store(), limits: MachineLimits(threads: 2, memory: 1 << 30))
        #expect(try runner.run(into: trial.folder + "/out").failures[0].contains("submit the job again"))
    }

    @Test func aFolderInTheWayOfAnOutputStopsBeforeAnyAppears() throws {
        let trial = try TrialJob().unmasked
        try trial.scene("a", ["B08": TinyBand([1000, 2000])])
        trial.setFormula("nir")
        try FileManager.default.createDirectory(
            atPath: trial.folder + "/out/provenance.json", withIntermediateDirectories: true)
        #expect(thrownMessage { try trial.run() }.contains("a folder has that name"))
        try expectEqual(trial.names(), ["provenance.json"])
    }

    @Test func tooLittleMemoryIsAnError() throws {
        let trial = try TrialJob().unmasked
        try trial.scene("a", ["B08": TinyBand([1000, 2000])])
        let job = try {
            trial.setFormula("nir")
            return try trial.job()
        }()
        let runner = JobRunner(
            job: job, store: try trial.store(), limits: MachineLimits(threads: 2, memory: 1 << 24))
        #expect(thrownMessage { try runner.run(into: trial.folder + "/out") }.contains("`memory`"))
    }

    @Test func whatAJobHoldsStaysBelowItsLimit() throws {
        let trial = try TrialJob().unmasked
        try trial.scene("a", ["B08": TinyBand([1000, 2000])])
        trial.setFormula("nir")
        let need = MemoryNeed(try trial.job().plan, png: true)
        for megabytes in [192, 250, 500, 2000, 16_000] {
            let limits = MachineLimits(threads: 8, memory: megabytes * 1_000_000)
            let threads = try need.threads(within: limits)
            let bytes = need.bytes(within: limits, threads: threads)
            #expect(bytes <= limits.memory, "\(megabytes) MB")
            #expect(bytes > limits.memory / 2, "\(megabytes) MB")
        }
        // What a node offers to the cluster is what it can start.
        let offered = MemoryNeed.forWorkers(within: MachineLimits(threads: 1, memory: 1 << 30))
        let tight = (1 << 30) - offered + need.worker
        try expectEqual(need.threads(within: MachineLimits(threads: 2, memory: tight)), 1)
        #expect(throws: EngineError.self) {
            try need.threads(within: MachineLimits(threads: 2, memory: tight - 1))
        }
    }

    @Test func theStoreKeepsItsLimitOnceAJobIsDone() throws {
        let trial = try TrialJob().unmasked
        var numbers = Fuzzer(seed: 1)
        let noise = TinyBand(columns: 1100, rows: 600) { _, _ in Double(1000 + numbers.next() % 9000) }
        try trial.scene("a", ["B08": noise])
        trial.setFormula("nir")
        let store = try trial.store(limit: 2_000_000)
        let runner = JobRunner(
            job: try trial.job(), store: store, limits: MachineLimits(threads: 2, memory: 1 << 30))
        _ = try runner.run(into: trial.folder + "/out")
        let usage = store.usage()
        expectTrue(usage.bytes <= 2_000_000 && usage.blobs > 0, "\(usage)")
        expectEqual(store.collect(everything: true), usage.bytes, "nothing is pinned any more")
    }

    /// A user who stopped a job will want to resume it.
    @Test func aStoppedJobKeepsItsTasksWhateverTheLimit() throws {
        let trial = try TrialJob().unmasked
        try trial.scene(
            "a", ["B08": TinyBand(columns: 1100, rows: 600) { x, y in Double(1000 + x * y % 9000) }])
        trial.setFormula("nir")
        let store = try trial.store(limit: 1)
        let runner = JobRunner(
            job: try trial.job(edge: 512), store: store, limits: MachineLimits(threads: 1, memory: 1 << 30))
        #expect(throws: JobCancelled.self) {
            try runner.run(into: trial.folder + "/out") { store.usage().blobs >= 4 }
        }
        expectEqual(store.usage().blobs, 4)
        try expectEqual(runner.run(into: trial.folder + "/out").tasksReused, 4)
        expectEqual(store.usage().blobs, 0)
    }

    /// The ways to read: raw deflate blocks with and without a predictor, strips, a short last one, left-out
    /// blocks, other codecs, whole bytes and floats.
    @Test(arguments: [
        ["TILED=YES", "BLOCKXSIZE=16", "BLOCKYSIZE=32", "COMPRESS=DEFLATE"],
        ["TILED=YES", "BLOCKXSIZE=16", "BLOCKYSIZE=16", "COMPRESS=DEFLATE", "PREDICTOR=2"],
        ["BLOCKYSIZE=16", "COMPRESS=DEFLATE"], ["BLOCKYSIZE=16", "COMPRESS=DEFLATE", "PREDICTOR=2"],
        ["BLOCKYSIZE=64", "COMPRESS=DEFLATE"], ["COMPRESS=LZW"],
        ["TILED=YES", "COMPRESS=ZSTD", "PREDICTOR=2"],
        ["TILED=YES", "COMPRESS=DEFLATE", "ENDIANNESS=BIG"], ["TILED=YES", "COMPRESS=DEFLATE", "NBITS=12"],
        ["TILED=YES", "BLOCKXSIZE=16", "BLOCKYSIZE=16", "COMPRESS=DEFLATE", "SPARSE_OK=TRUE"], [],
    ])
    func everyWayToRead(options: [String]) throws {
        let trial = try TrialJob().unmasked
        let band = TinyBand(columns: 70, rows: 41) { x, y in x < 20 ? 0 : Double(1 + (x * 61 + y * 17) % 4000)
        }
        try trial.scene("a", ["B08": band.with { $0.options = options }])
        trial.setFormula("nir")
        let outcome = try trial.run()
        expectEqual(outcome.summary.failures, [])
        #expect(equal(try outcome.values(), band.samples.map { $0 == 0 ? .nan : Float($0) * 1e-4 }))
    }
}

/// Corrupts the directory entries of a little-endian TIFF.
extension Data {
    private func number(_ place: Int, _ bytes: Int) -> Int {
        (0..<bytes).reversed().reduce(0) { $0 << 8 | Int(self[place + $1]) }
    }

    private func entry(_ tag: UInt16) throws -> Int {
        let directory = number(4, 4)
        return try unwrap(
            (0..<number(directory, 2)).map { directory + 2 + $0 * 12 }.first { number($0, 2) == Int(tag) })
    }

    /// Gives the entry one LONG.
    fileprivate mutating func set(_ value: UInt32, ofTag tag: UInt16) throws {
        let place = try entry(tag)
        for (offset, byte) in [4, 0, 1, 0, 0, 0].enumerated() { self[place + 2 + offset] = UInt8(byte) }
        for byte in 0..<4 { self[place + 8 + byte] = UInt8(truncatingIfNeeded: value >> (8 * byte)) }
    }

    /// Changes the entry's type, or sets the first of its values, which stand outside the entry, to 0.
    fileprivate mutating func damage(tag: UInt16, type: UInt16?) throws {
        let place = try entry(tag)
        if let type {
            self[place + 2] = UInt8(type)
        } else {
            let size = number(place + 2, 2) == 3 ? 2 : 4
            let values = size * number(place + 4, 4) > 4 ? number(place + 8, 4) : place + 8
            for byte in 0..<size { self[values + byte] = 0 }
        }
    }
}
