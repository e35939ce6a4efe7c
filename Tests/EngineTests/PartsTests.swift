import Blobs
import CGDAL
import Foundation
import Plans
import Requests
import Synchronization
import TestSupport
import Testing

@testable import Basics
@testable import Engine
@testable import Platform

/// Tests the splitting of a job into parts, which are groups of indices that share no band with other groups.
/// One part's files are written while the next part is rendered.
struct PartsTests {
    private func trial(_ indices: [String]) throws -> TrialJob {
        let trial = try TrialJob()
        let options = ["TILED=YES", "BLOCKXSIZE=512", "BLOCKYSIZE=512", "COMPRESS=DEFLATE", "ZLEVEL=1"]
        let noise = { (seed: Int) in
            TinyBand(columns: 1500, rows: 700) { x, y in
                Double(500 + (x * 131 + y * 57 * seed + x * y) % 6000)
            }
            .with { $0.options = options }
        }
        let coarse = TinyBand(columns: 750, rows: 350) { x, y in Double((x / 9 + y / 7) % 12) }.with {
            ($0.pixel, $0.type, $0.options) = (20, GDALByte, options)
        }
        try trial.scene(
            "a", ["B03": noise(1), "B04": noise(3), "B08": noise(7), "B11": noise(9), "SCL": coarse])
        trial.request.indices = indices
        trial.request.png = true
        trial.request.provenance = false
        return trial
    }

    private func names(_ job: RenderPlan) -> [[String]] { job.parts.map { $0.plan.layers.map(\.name) } }

    @Test func indicesThatShareABandFormOnePart() throws {
        let trial = try trial(["ndvi", "ndsi"])
        try expectEqual(names(trial.job()), [["ndvi"], ["ndsi"]])
        // NDWI reads green as NDSI does, and near infrared as NDVI does.
        trial.request.indices = ["ndvi", "ndsi", "ndwi"]
        try expectEqual(names(trial.job()), [["ndvi", "ndsi", "ndwi"]])
        trial.request.indices = ["ndvi", "ndsi"]
        trial.request.provenance = true
        try expectEqual(names(trial.job()), [["ndvi", "ndsi"]])
    }

    @Test func addingAnIndexRepeatsNoOtherAndReadsNothingTwice() throws {
        let trial = try trial(["ndsi"])
        let alone = try trial.run(into: "alone")
        expectTrue(alone.summary.tasks == 6 && alone.summary.tasksReused == 0)
        trial.request.indices = ["ndvi", "ndsi"]
        let both = try trial.run(threads: 2, into: "both")
        expectTrue(both.summary.tasks == 12 && both.summary.tasksReused == 6)
        expectEqual(both.summary.products.map(\.name), ["ndvi", "ndsi"])
        for file in ["ndsi.tif", "ndsi.png"] { try expectEqual(both.bytes(file), alone.bytes(file)) }
        trial.storeName = "cold"
        // 3 × 2 blocks of four bands, 2 × 1 of the classification.
        try expectEqual(trial.run(threads: 2, into: "cold").summary.blocksDecoded, 26)
    }

    @Test func indicesGoSideBySideWhereTheClassificationWouldLeaveTheCache() throws {
        let trial = try trial(["ndvi", "ndsi"])
        // At the resolution of the bands, the classification takes 1,050,000 bytes.
        let classes = TinyBand(columns: 1500, rows: 700) { x, y in Double((x / 9 + y / 7) % 12) }.with {
            $0.type = GDALByte
            $0.options = ["TILED=YES", "BLOCKXSIZE=512", "BLOCKYSIZE=512", "COMPRESS=DEFLATE"]
        }
        try classes.write("\(trial.folder)/a/SCL.tif")
        let job = try trial.job()
        let names = { (bytes: Int) in
            job.passes(cacheBytes: bytes).map { $0.flatMap { $0.plan.layers.map(\.name) } }
        }
        expectEqual(names(2_100_000), [["ndvi"], ["ndsi"]])
        expectEqual(names(2_000_000), [["ndvi", "ndsi"]])

        // One task's blocks fit in the cache, all of the classification does not.
        let (store, limits) = (try trial.store(), MachineLimits(threads: 1, memory: 1 << 31))
        let decoded = try JobRunner(job: job, store: store, limits: limits).render(
            job.passes(cacheBytes: 1_600_000), cacheBytes: 1_600_000,
            for: JobAssembler(job: job, store: store, limits: limits, into: trial.folder + "/unused"), tag: 1
        ) { false }
        // 3 × 2 blocks of five bands.
        expectEqual(decoded, 30)
        let warm = try trial.run(into: "warm")
        expectEqual(warm.summary.tasksReused, 12)
        trial.storeName = "cold"
        let cold = try trial.run(into: "cold")
        for file in ["ndvi.tif", "ndsi.tif"] { try expectEqual(warm.bytes(file), cold.bytes(file)) }
    }

    /// A cluster renders all indices of a task at once.
    @Test func theFilesAreThoseOfTheWholeJob() throws {
        let trial = try trial(["ndvi", "ndsi"])
        let outcome = try trial.run(threads: 2)
        let (job, store) = (try trial.job(), try trial.store())
        let open = OpenJob(job, cacheBytes: 64 << 20)
        for task in job.plan.tasks {
            _ = try TaskPool.renderOnce(task.number, of: open, into: store) { _ in }
        }
        let limits = MachineLimits(threads: 2, memory: 1 << 31)
        let files = try JobAssembler(job: job, store: store, limits: limits, into: trial.folder + "/whole")
            .assemble().files
        for file in files where file.name != "provenance.json" {
            let other = try Data(contentsOf: URL(fileURLWithPath: "\(trial.folder)/whole/\(file.name)"))
            try expectEqual(outcome.bytes(file.name), other, "\(file.name)")
        }
        // A node assembles one job after the other.
        for folder in ["/whole", "/store/tasks"] { try expectEqual(openFiles(in: trial.folder + folder), []) }
    }

    /// Files in a folder that this process has open, also removed ones.
    private func openFiles(in folder: String) throws -> [String] {
        let descriptorFolder = "/proc/self/fd/"
        return try FileManager.default.contentsOfDirectory(atPath: descriptorFolder).compactMap { name in
            var path = [CChar](repeating: 0, count: Int(PATH_MAX))
            let length = readlink(descriptorFolder + name, &path, path.count)
            let target = String(
                decoding: path.prefix(max(0, length)).map(UInt8.init(bitPattern:)), as: UTF8.self)
            return target.hasPrefix(folder) ? target : nil
        }
    }

    /// The job is stopped after it has begun to write the first part's files.
    @Test(arguments: [8, 12, 16, 20]) func aStoppedJobLeavesNothing(after checks: Int) throws {
        let trial = try trial(["ndvi", "ndsi"])
        trial.request.indices = ["ndvi"]
        _ = try trial.run(into: "first")
        trial.request.indices = ["ndvi", "ndsi"]
        let asked = Atomic(0)
        #expect(throws: JobCancelled.self) {
            try trial.run(threads: 2) { asked.wrappingAdd(1, ordering: .relaxed).newValue > checks }
        }
        try expectEqual(trial.names(), [])
    }

    @Test func aPartThatFailsEndsTheJob() throws {
        let trial = try trial(["ndvi", "ndsi"])
        trial.request.onError = .fail
        let path = trial.folder + "/a/B11.tif"
        let size = try unwrap(FileManager.default.contents(atPath: path)).count
        expectEqual(truncate(path, off_t(size - 4000)), 0)
        #expect(throws: RasterError.self) { try trial.run(threads: 2) }
        try expectEqual(trial.names(), [])
    }
}
