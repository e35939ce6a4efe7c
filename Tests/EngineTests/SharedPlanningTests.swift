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
@testable import Files
@testable import Scenes

/// Simulates the nodes that help to plan a job, for the tests of distributed planning below. It runs their
/// batches of work in this process, after a round trip through JSON.
private final class LocalPeers: PlanningPeers {
    enum Fault: CaseIterable { case none, dies, hangs, hasOtherFiles, answersShort }

    let nodes = ["a", "b"]
    let asked = Atomic(0)
    let answered = Atomic(0)
    private let fault: Fault

    init(_ fault: Fault = .none) { self.fault = fault }

    func run(_ batch: PlanningBatch, on node: String, shouldContinue: (PlanningProgress?) -> Bool)
        -> PlanningBatch
        .Answer?
    {
        func roundTripped<Value: Codable>(_ value: Value) throws -> Value {
            try JSONDecoder().decode(Value.self, from: JSONEncoder().encode(value))
        }
        var answer = try? roundTripped(
            BatchWorker(roundTripped(batch)).answer(within: SceneFence(), signer: nil, by: PlanningWork()))
        answered.add(answer?.counts.count { $0 != nil } ?? 0, ordering: .relaxed)
        asked.add(1, ordering: .relaxed)
        switch fault {
        case .none: break
        case .dies: return nil
        case .hangs:
            #expect(throws: Never.self) {
                try eventually("the planner cancels the batch") { !shouldContinue(nil) }
            }
        case .answersShort: answer?.counts.removeLast()
        case .hasOtherFiles:
            let (paths, scenes) = (answer?.stamp?.paths ?? [], answer?.scenes?.elements() ?? [])
            answer?.stamp = DiskStamp(of: paths, within: SceneFence(["/nowhere"]))
            answer?.scenes = CompactList(scenes.reversed())
        }
        return answer
    }

    func stamp(of paths: [String], on node: String?) -> DiskStamp? {
        DiskStamp(of: paths, within: SceneFence())
    }
}

/// Tests that distributed planning, cached descriptions and the compact encoding do not change a plan.
struct SharedPlanningTests {
    /// Forty scenes of two products at four places, each in a task of its own.
    private func trial() throws -> TrialJob {
        let trial = try TrialJob()
        for number in 0..<40 {
            func band(_ low: Int) -> TinyBand {
                TinyBand(columns: 16, rows: 16) { Double(low + number + $0 * $1) }.moved(
                    x: Double(number % 4) * 5200, y: 0
                )
                .with { $0.options = ["COMPRESS=DEFLATE"] }
            }
            let day = String(format: "2024%02d%02d", 1 + number / 20, 1 + number % 20)
            if number % 3 == 0 {
                try trial.scene(
                    "in/LC08_L2SP_190027_\(day)_20240801_02_T1", ["SR_B4": band(9000), "SR_B5": band(20000)])
            } else {
                let mask = TinyBand(columns: 16, rows: 16) { x, _ in x < 4 ? 9 : 4 }.with {
                    ($0.type, $0.left) = (GDT_Byte, band(0).left)
                }
                try trial.scene(
                    "in/S2B_MSIL2A_\(day)T100000_N0510_R122_T33TWN_\(day)T120000",
                    ["B04": band(number % 2 == 0 ? 300 : 1500), "B08": band(5000), "SCL": mask])
            }
        }
        (trial.request.indices, trial.request.select) = (["ndvi"], .median)
        return trial
    }

    private func plan(_ trial: TrialJob, _ helpers: LocalPeers? = nil, cache: DescriptionCache? = nil) throws
        -> MosaicPlan
    {
        // The planning thread lets a helper go first, so that it cannot do everything itself.
        var work = PlanningWork { _ in
            try eventually("a helper has a batch") { helpers?.asked.load(ordering: .relaxed) != 0 }
        }
        (work.helpers, work.cache) = (helpers, cache)
        return try JobPlanner(trial.request).planned(work: work).plan
    }

    @Test(arguments: [false, true]) func thePlanIsTheSameWhateverHelpersDo(namesFolder: Bool) throws {
        let trial = try trial()
        try FileManager.default.createDirectory(
            atPath: trial.folder + "/in/notes", withIntermediateDirectories: true)
        if namesFolder { trial.request.scenes = [trial.folder + "/in"] }
        let alone = try plan(trial)
        expectEqual(alone.scenes.count, 40)
        for fault in namesFolder ? [.none] : LocalPeers.Fault.allCases {
            let helpers = LocalPeers(fault)
            let isSame = try plan(trial, helpers) == alone
            let answered = helpers.answered.load(ordering: .relaxed)
            expectTrue(isSame && answered > 0, "\(fault)")
        }
    }

    @Test func theFirstDamagedSceneIsNamedAsWithoutHelpers() throws {
        let trial = try trial()
        for number in [10, 25] {
            try Data("broken".utf8).write(to: URL(filePath: trial.request.scenes[number] + "/B04.tif"))
        }
        let errors = [nil, LocalPeers()].map { helpers in
            "\(Result { try plan(trial, helpers).scenes.count })"
        }
        expectTrue(errors[0] == errors[1] && errors[0].contains("20240111"))
    }

    @Test func cachedDescriptionsFollowChangesOfFilesAndSideCars() throws {
        let (trial, cache) = (try trial(), DescriptionCache(bytes: 1 << 20))
        trial.request.scenes = Array(trial.request.scenes[1...2])
        let first = try plan(trial, cache: cache)
        expectTrue(try plan(trial, cache: cache) == first && cache.hits == 6)
        let band = "<PAMRasterBand band=\"1\"><NoDataValue>607</NoDataValue></PAMRasterBand>"
        try "<PAMDataset>\(band)</PAMDataset>"
            .write(toFile: trial.request.scenes[0] + "/B04.tif.aux.xml", atomically: true, encoding: .utf8)
        try TinyBand(columns: 16, rows: 16) { _, _ in 2000 }.moved(x: 10400, y: 0).with { $0.nodata = 9 }
            .write(trial.request.scenes[1] + "/B04.tif")
        try expectEqual(plan(trial, cache: cache).scenes.map { $0.bands["red"]?.nodata.value }, [607, 9])
    }

    @Test(arguments: [nil, PeriodRule.month]) func aWorkerDecodesOnlyTheScenesOfItsTask(each: PeriodRule?)
        throws
    {
        let trial = try trial()
        trial.request.each = each
        let whole = JobContent(request: trial.request, plan: try plan(trial), fingerprint: "test")
        let content = try JobContent(reading: whole.compacted().bytes())
        let job = content.job
        expectTrue(job.keys == whole.job.keys && content.estimates(of: job) == whole.estimates(of: whole.job))
        expectEqual(job.memoryNeed.worker, whole.job.memoryNeed.worker)
        let digests = try [job, whole.job].enumerated().map { number, job in
            trial.storeName = "store \(number)"
            let outcome = try TaskPool.renderOnce(
                1, of: OpenJob(job, cacheBytes: 1 << 20), into: trial.store()
            ) { _ in }
            return if case .finished(let entry, _) = outcome { "\(entry.digest)" } else {
                "\(number): \(outcome)"
            }
        }
        expectEqual(digests[0], digests[1])
        expectEqual(
            job.plan.scenes.indices.filter { job.plan.scenes[$0].isDecoded }, job.plan.tasks[1].scenes)
        #expect(job.plan.tasks[1].scenes.count <= 10)
        let isSame = job.plan == whole.plan
        #expect(isSame)
    }

    @Test(arguments: [nil, PeriodRule.date]) func packedTasksGiveTheSamePlan(each: PeriodRule?) throws {
        let trial = try trial()
        trial.request.each = each
        let plan = try plan(trial)
        let whole = JobContent(
            request: trial.request, plan: plan, fingerprint: "test",
            owners: plan.files.reduce(into: [:]) { $0[$1] = 1 }
        ).compacted()
        let (plain, packed) = try (whole.bytes(), whole.bytes(packsTasks: true))
        let isSame = try JobContent(reading: packed).bytes() == plain
        expectTrue(isSame && packed.count < plain.count)

        let start = try unwrap(packed.firstRange(of: Array("\"packed\":".utf8))).upperBound
        let rows = try unwrap(packed[start...].firstRange(of: Array("\"rows\":\"".utf8))).upperBound
        for place in rows..<rows + 12 where packed[place] != UInt8(ascii: "/") {
            var damaged = packed
            damaged[place] = UInt8(ascii: "/")
            #expect(throws: EngineError.self) { try JobContent(reading: damaged) }
        }
    }

    @Test func searchResultsSurviveTheCompactForm() throws {
        let trial = try trial()
        var request = trial.request
        request.found = (10..<30).map { day in
            var scene = FoundScene(id: "scene \(day)", collection: "lab", sensor: .sentinel2)
            scene.datetime = day % 7 == 0 ? nil : SceneTime("2024-07-\(day)T09:57:57.246000Z")
            scene.footprint = Footprint([(0..<3 + day % 3).map { [14.1 + Double($0), Double(day * $0) / 7] }])
            scene.bands = ["red": FoundBand(asset: "B04", href: "https://example.org/\(day)/B04.tif")]
            return scene
        }
        let content = JobContent(request: request, plan: try plan(trial), fingerprint: "test")
        try expectEqual(JobContent(reading: content.compacted().bytes()).request.found, request.found)
    }

    @Test func aDamagedCompactPlanIsRefusedOrKeepsItsKeys() throws {
        let trial = try trial()
        let whole = JobContent(request: trial.request, plan: try plan(trial), fingerprint: "test")
        let bytes = try whole.compacted().bytes()
        let rows = try unwrap(bytes.ranges(of: Array("\"rows\":\"".utf8)).last).upperBound
        var refused = 0
        for place in stride(from: rows, to: rows + 1500, by: 13) {
            var damaged = bytes
            damaged[place] = UInt8(ascii: "/")
            do {
                let job = try JobContent(reading: damaged).job
                for task in job.keys.indices { try job.verifyKey(ofTask: task) }
                expectEqual(job.plan.files, whole.plan.files)
            } catch is EngineError { refused += 1 }
        }
        #expect(refused > 50)
    }

    @Test func nodesThatHaveAPartOfTheScenesAreReadersOfThatPart() throws {
        let trial = try trial()
        let plan = try plan(trial)
        var content = JobContent(
            request: trial.request, plan: plan, fingerprint: "",
            owners: plan.files.reduce(into: [:]) { $0[$1] = 1 })
        content.inputs = InputLocality(of: content) {
            $0.map { $0.address.contains("/S2B") ? [1, 2, 3] : [1, 3] }
        }
        let read = try JobContent(reading: content.compacted().bytes())
        expectEqual(read.inputLocality.groups.map(\.readers), [[3], [2, 3]])
        expectTrue(
            plan.files.allSatisfy { read.provider(of: $0) == 1 } && read.provider(of: "/vsis3/a/b.tif") == nil
        )
        #expect(
            read.estimates(of: read.job).allSatisfy {
                abs($0.bytesByGroup.values.reduce(0, +) - $0.inputBytes) <= 10
            })
    }
}
