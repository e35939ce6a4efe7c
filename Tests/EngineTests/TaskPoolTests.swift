import Blobs
import Foundation
import Plans
import Requests
import Synchronization
import TestSupport
import Testing

@testable import Basics
@testable import Engine
@testable import Formats
@testable import Platform
@testable import Render
@testable import Writers

/// Tests `TaskPool`: tasks that are rendered one by one and assembled separately give the files of a single
/// run.
struct TaskPoolTests {
    /// Two overlapping scenes of 1,300 × 1,100 pixels.
    private func trial() throws -> TrialJob {
        let trial = try TrialJob()
        let band = TinyBand(columns: 1300, rows: 1100) { x, y in Double(1 + (x * 7 + y * 13) % 5000) }
        try trial.scene("west", ["B04": band, "B08": band.moved(x: 0, y: 0)])
        let east = TinyBand(columns: 1300, rows: 1100) { x, y in Double(1 + (x * 3 + y * 5) % 4000) }
        try trial.scene("east", ["B04": east.moved(x: 8000, y: 0), "B08": east.moved(x: 8000, y: 0)])
        trial.request.indices = ["ndvi"]
        trial.request.png = true
        trial.request.overlay = true
        return trial
    }

    /// Renders `tasks` with two threads and waits for their reports, in task order.
    private func render(_ tasks: [Int], of job: RenderPlan, in store: BlobStore) -> [TaskPool.Outcome] {
        let pool = TaskPool(threads: 2, store: store)
        let open = OpenJob(job, cacheBytes: 16 << 20)
        let outcomes = Mutex<[Int: TaskPool.Outcome]>([:])
        let group = DispatchGroup()
        for task in tasks {
            group.enter()
            pool.start(task, of: open) { outcome in
                outcomes.withLock { $0[task] = outcome }
                group.leave()
            }
        }
        group.wait()
        pool.shutDown()
        return outcomes.withLock { found in tasks.compactMap { found[$0] } }
    }

    @Test func assemblesTheBytesOfOneRun() throws {
        let trial = try trial()
        let reference = try trial.run()
        trial.storeName = "pool"
        let store = try trial.store()
        let sent = try JobContent(request: trial.request, plan: trial.job().plan, fingerprint: "test").bytes()
        let job = try JobContent(reading: sent).job
        try expectEqual(job.keys, trial.job().keys)
        let outcomes = render(Array(job.plan.tasks.indices), of: job, in: store)
        let isFinished = outcomes.map { if case .finished = $0 { true } else { false } }
        expectEqual(isFinished, [Bool](repeating: true, count: job.plan.tasks.count))
        let limits = MachineLimits(threads: 2, memory: 1 << 31)
        let files = try JobAssembler(job: job, store: store, limits: limits, into: trial.folder + "/laid")
            .assemble().files
        expectEqual(files.map(\.name), reference.summary.files)
        for file in files where file.name != "provenance.json" {
            let laid = try Data(contentsOf: URL(fileURLWithPath: "\(trial.folder)/laid/\(file.name)"))
            let one = try Data(contentsOf: URL(fileURLWithPath: "\(reference.folder)/\(file.name)"))
            expectEqual(laid, one, "\(file.name)")
            expectEqual(file.digest, "\(ContentHash(of: [UInt8](laid)))")
            expectEqual(file.bytes, laid.count)
        }
    }

    /// Decoded blocks and open files are released with the job, although the worker threads stay.
    @Test func aJobThatIsOverLeavesNothingInMemory() throws {
        let trial = try trial()
        let pool = TaskPool(threads: 1, store: try trial.store())
        defer { pool.shutDown() }
        weak var left: OpenJob?
        do {
            let open = OpenJob(try trial.job(), cacheBytes: 16 << 20)
            left = open
            let isDone = DispatchSemaphore(value: 0)
            pool.start(0, of: open) { _ in isDone.signal() }
            isDone.wait()
            #expect(open.context.cache.decoded > 0)
        }
        try eventually("the job is released") { left == nil }
    }

    @Test func marksTasksThatWereGivenUp() throws {
        let trial = try trial()
        let store = try trial.store()
        let job = try trial.job()
        let tasks = Array(job.plan.tasks.indices)
        _ = render(Array(tasks.dropFirst()), of: job, in: store)
        func assembler() throws -> JobAssembler {
            try JobAssembler(
                job: job, store: store, limits: MachineLimits(threads: 1, memory: 1 << 31),
                into: trial.folder + "/laid")
        }
        #expect(throws: MissingBlobs(tasks: [0])) { try assembler().assemble() }
        let facts = RunFacts(makers: [1: RunFacts.TaskTiming(node: "node b", seconds: 2.5)])
        let (files, summary) = try assembler().assemble(givenUp: [0: "node a: it burns"], facts)
        expectTrue(summary.state == .partial && summary.failures == ["node a: it burns"])
        let item = try unwrap(files.first { $0.name == "provenance.json" })
        let text = try String(contentsOfFile: "\(trial.folder)/laid/\(item.name)", encoding: .utf8)
        #expect(text.contains("node a: it burns"))
        // The nodes that rendered the other tasks are unknown, so none is reported.
        expectEqual(text.components(separatedBy: "\"node\" : ").count, 2)
        expectTrue(text.contains("\"node\" : \"node b\"") && text.contains("\"seconds\" : 2.5"))
        // The placeholder blobs of abandoned tasks are not kept in the store.
        expectEqual(store.usage().blobs, tasks.count - 1)
        var lost = ReasonCounts()
        for task in tasks {
            guard let stored = try StoredTask(stored: task, of: job, in: store) else { continue }
            lost += stored.blob.layers[0].counts
        }
        expectEqual(lost[.readFailed], 0)
    }

    @Test func saysWhichSourceCannotBeRead() throws {
        let trial = try trial()
        let job = try trial.job()
        try FileManager.default.removeItem(atPath: trial.folder + "/west/B04.tif")
        let outcome = try unwrap(try render([0], of: job, in: trial.store()).first)
        guard case .unreadable(let errors, _) = outcome else {
            Issue.record("\(outcome)")
            return
        }
        #expect(errors.contains { "\($0)".contains("west/B04.tif") && $0.failure == .absent })
    }

    @Test func cancelsQueuedTasks() throws {
        let trial = try trial()
        let store = try trial.store()
        let job = try trial.job()
        let pool = TaskPool(threads: 1, store: store)
        let open = OpenJob(job, cacheBytes: 16 << 20)
        let reports = Mutex<[Int: Int]>([:])
        for task in job.plan.tasks.indices {
            pool.start(task, of: open) { _ in reports.withLock { $0[task, default: 0] += 1 } }
        }
        for task in job.plan.tasks.indices { pool.stop(task, of: open) }
        pool.shutDown()
        pool.start(0, of: open) { outcome in
            guard case .stopped = outcome else {
                Issue.record("a closed pool says \(outcome)")
                return
            }
        }
        expectEqual(
            reports.withLock { $0 }, Dictionary(uniqueKeysWithValues: job.plan.tasks.map { ($0.number, 1) })
        )
        expectEqual(pool.count, 0)
    }

    @Test(arguments: ["", "{}", "[1]", "{\"plan\":{}}"]) func refusesAnInvalidPlan(_ text: String) {
        #expect(throws: EngineError.self) { try JobContent(reading: Array(text.utf8)) }
    }

    @Test func refusesPlansThatNoPlannerMakes() throws {
        let trial = try trial()
        let plan = try trial.job().plan
        func refuses(_ change: (inout MosaicPlan) -> Void) throws {
            var other = plan
            change(&other)
            let bytes = try JobContent(request: trial.request, plan: other, fingerprint: "test").bytes()
            #expect(throws: EngineError.self) { try JobContent(reading: bytes) }
        }
        try refuses { $0.grid.columns = 1 << 40 }
        try refuses { $0.grid.rows = 0 }
        try refuses { $0.grid.pixelWidth = -10 }
        try refuses { $0.taskEdge = 3 }
        try refuses { $0.tasks.removeLast() }
        try refuses { $0.tasks[0].scenes = [7] }
        try refuses { $0.tasks[0].window.width = 1 << 30 }
        try refuses { $0.extents.removeLast() }
        try refuses { $0.extents[0].left = 1e300 }
        try refuses { $0.layers = [] }
        try refuses { $0.rules.maskBuffer = 1e9 }
        try refuses { $0.scenes[0].bands["nir"]?.number = 0 }
    }

    @Test func predictsMoreWorkUnderTwoScenes() throws {
        let trial = try trial()
        trial.request.select = .mean
        let job = try trial.job()
        let estimates = TaskEstimate.all(of: job)
        let full = job.plan.tasks.filter { $0.window.count == 512 * 512 }
        let single = try unwrap(full.first { $0.scenes == [0] })
        let double = try unwrap(full.first { $0.scenes.count == 2 })
        #expect(estimates[double.number].inputBytes > estimates[single.number].inputBytes)
        #expect(estimates[double.number].cost > estimates[single.number].cost)
        expectEqual(estimates[single.number].resultBytes, 512 * 512 * 5)
    }
}
