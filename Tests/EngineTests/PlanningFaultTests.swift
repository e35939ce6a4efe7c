import CDiskFaults
import CGDAL
import Foundation
import Plans
import Requests
import Scenes
import Synchronization
import TestSupport
import Testing

@testable import Basics
@testable import Engine
@testable import Files

/// Tests planning with each of its reads failing in turn. It must either fail or give the fault-free plan.
@Suite(.serialized) struct PlanningFaultTests {
    /// Writes scenes whose plan depends on easily missed details: floats from 0 to 10,000, an offset that is
    /// already applied, a mask, nodata in a sidecar file, and the colour ranges of two expressions.
    private func trial(withSideCar: Bool) throws -> TrialJob {
        let trial = try TrialJob()
        func band(_ low: Int, _ type: GDALDataType) -> TinyBand {
            TinyBand(columns: 16, rows: 8) { Double(low + ($0 * 7 + $1 * 13) % 200) }.with { $0.type = type }
        }
        let floats = try trial.scene(
            "in/S2_L2A_20240701", ["B04": band(600, GDT_Float32), "B08": band(3000, GDT_Float32)])
        try trial.scene(
            "in/S2B_MSIL2A_20240711T100000_N0510_R122_T33TWN_20240711T120000",
            [
                "B04": band(300, GDT_UInt16), "B08": band(5000, GDT_UInt16),
                "SCL": TinyBand(columns: 16, rows: 8) { x, _ in x < 9 ? 9 : 4 }.with { $0.type = GDT_Byte },
            ])
        if withSideCar {
            try "<PAMDataset><PAMRasterBand band=\"1\"><NoDataValue>607</NoDataValue>"
                .appending("</PAMRasterBand></PAMDataset>")
                .write(toFile: floats + "/B04.tif.aux.xml", atomically: true, encoding: .utf8)
        }
        trial.request.expressions = [NamedExpression(name: "ratio", formula: "nir / red")]
        return trial
    }

    /// Fails read 1, 2, 3 and so on, until planning ends before that read.
    ///
    /// - Parameter plan: plans with the given read failing (0 for none), and counts the reads.
    private func expectTheSamePlanOrNone(
        least: Int, _ plan: (Int) -> (result: Result<MosaicPlan, any Error>, reads: Int)
    ) throws {
        let whole = try plan(0).result.get()
        var (number, refused) = (1, 0)
        while case (let result, let reads) = plan(number), number <= reads {
            switch result {
            case .success(let made):
                let isSame = made == whole
                #expect(isSame, "read \(number) failed, and the plan is another: \(made.warningsByScene)")
            case .failure: refused += 1
            }
            number += 1
        }
        #expect(number > least, "only \(number - 1) reads were failed, and \(refused) left no plan")
        try expectEqual(plan(0).result.get(), whole)
    }

    private func plan(_ request: MosaicRequest, _ providers: SceneProviders = SceneProviders()) -> Result<
        MosaicPlan, any Error
    > {
        Result { try JobPlanner(request, providers: providers).planned(work: PlanningWork()).plan }
    }

    @Test(arguments: [false, true]) func diskReadFailures(withSideCar: Bool) throws {
        let trial = try trial(withSideCar: withSideCar)
        // One scene at a time, because the test takes as long as the square of the reads.
        trial.request.scenes.remove(at: withSideCar ? 1 : 0)
        if !withSideCar {
            trial.request.expressions = [NamedExpression(name: "top", formula: "max(nir / red)")]
        }
        try expectTheSamePlanOrNone(least: 50) { number in
            arb_fail_reads(trial.folder, number, number == 0 ? 0 : 1)
            return (plan(trial.request), arb_end_failing())
        }
    }

    @Test func peerReadFailures() throws {
        let trial = try trial(withSideCar: true)
        try expectTheSamePlanOrNone(least: 50) { number in
            let node = FailingNode(at: number)
            let source = PeerFileSystem.begin(node)
            defer { PeerFileSystem.end(source) }
            var providers = SceneProviders()
            for scene in trial.request.scenes {
                providers.nodes[scene] = PeerDisk(node: "00000000000000f1", source: source)
            }
            let result = plan(trial.request, providers)
            if case .failure(let error) = result {
                expectEqual(
                    (error as? RasterError)?.failure, .unreachable, "a job would not wait after: \(error)")
            }
            return (result, node.reads.load(ordering: .relaxed))
        }
    }

    /// The faults are statuses that GDAL does not retry, and a truncated response.
    @Test(.tags(.sockets), arguments: [MockServer.ResponseMode.refuse(403), .refuse(507), .truncated])
    func serverReadFailures(manner: MockServer.ResponseMode) throws {
        let trial = try TrialJob()
        let band = TinyBand(columns: 200, rows: 100) { Double(600 + ($0 * 7 + $1 * 13) % 2000) }
        try band.with { $0.type = GDT_Float32 }.write(trial.folder + "/rain_20240701.tif")
        let failing = Atomic(0)
        let server = try MockServer(
            serving: trial.folder,
            responseMode: { $0.number == failing.load(ordering: .relaxed) ? manner : .good },
            headers: { _ in ["ETag": "\"1\""] })
        trial.request.scenes = ["\(server.address)/rain_20240701.tif"]
        trial.request.expressions = [NamedExpression(name: "twice", formula: "2 * b1")]
        try expectTheSamePlanOrNone(least: 2) { number in
            VirtualFile.forget("/vsicurl/" + trial.request.scenes[0])
            let before = server.requests.count
            failing.store(number == 0 ? 0 : before + number, ordering: .relaxed)
            return (plan(trial.request), server.requests.count - before)
        }
    }

    /// The header comes, and the pixels are refused for as long as planning lasts.
    @Test(.tags(.sockets), arguments: [403, 507]) func aSampleThatIsWithheldEndsPlanning(status: Int) throws {
        let trial = try TrialJob()
        try TinyBand(columns: 200, rows: 100) { Double($0 + $1) }.write(trial.folder + "/rain_20240701.tif")
        let server = try MockServer(
            serving: trial.folder, responseMode: { $0.range?.lowerBound ?? 0 > 0 ? .refuse(status) : .good })
        trial.request.scenes = ["\(server.address)/rain_20240701.tif"]
        trial.request.expressions = [NamedExpression(name: "twice", formula: "2 * b1")]
        let error = #expect(throws: RasterError.self) { try plan(trial.request).get() }
        expectEqual(error?.description.contains("rain_20240701.tif"), true)
    }

    @Test func scenesWithoutAFaultAreReadOnce() throws {
        let (trial, watch) = (try trial(withSideCar: false), ReadWatch())
        _ = try watch.watching { try SceneResolver(request: trial.request).resolve(checkingRadiometry: true) }
        expectTrue(watch.faults.isEmpty && !watch.mayMissFailures)
    }
}

/// A node that shares this machine's disk and fails one request.
private final class FailingNode: PeerFileSource {
    let reads = Atomic(0)
    private let failing: Int

    init(at number: Int) { failing = number }

    private func ask() throws {
        guard reads.add(1, ordering: .relaxed).newValue == failing else { return }
        throw RasterError("the node cannot be reached", .unreachable)
    }

    func status(node: String, path: String) throws -> PeerFileStatus? {
        try ask()
        var facts = stat()
        guard stat(path, &facts) == 0 else { return nil }
        return PeerFileStatus(
            size: facts.st_size, modified: 1_000_000_000, isFolder: facts.st_mode & S_IFMT == S_IFDIR,
            version: 1)
    }

    func read(
        node: String, path: String, version: UInt64, offset: Int, into target: UnsafeMutableRawBufferPointer
    ) throws -> Int {
        let count = target.count
        try ask()
        return Array(try Data(contentsOf: URL(filePath: path)).dropFirst(offset).prefix(count)).copyBytes(
            to: target)
    }

    func list(node: String, path: String) throws -> [String] {
        try ask()
        return try FileManager.default.contentsOfDirectory(atPath: path)
    }
}
