import CDiskFaults
import CGDAL
import Foundation
import Mosaic
import Scenes
import Synchronization
import TestSupport
import Testing

@testable import Engine
@testable import Raster

/// Each single read of planning fails in turn, and the plan is the same or there is none.
@Suite(.serialized) struct PlanningFaultTests {
    /// Scenes whose plan hangs on what is easily passed over: floats that hold 0 to 10,000, an offset that
    /// was applied already, a mask, a nodata value in a side-car, and the colours of two expressions.
    private func trial(withSideCar: Bool) throws -> Trial {
        let trial = try Trial()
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
    /// - Parameter plan: plans while the read of this number fails, 0 for none; tells how many there were.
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
        #expect(try plan(0).result.get() == whole)
    }

    private func plan(_ request: MosaicRequest, _ owners: SceneOwners = SceneOwners()) -> Result<
        MosaicPlan, any Error
    > {
        Result { try JobPlanner(request, owners: owners).planned(work: PlanningWork()).plan }
    }

    @Test(arguments: [false, true]) func ofADisk(withSideCar: Bool) throws {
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

    @Test func ofANode() throws {
        let trial = try trial(withSideCar: true)
        try expectTheSamePlanOrNone(least: 50) { number in
            let node = FailingNode(at: number)
            let source = PeerFileSystem.begin(node)
            defer { PeerFileSystem.end(source) }
            var owners = SceneOwners()
            for scene in trial.request.scenes {
                owners.nodes[scene] = PeerDisk(node: "00000000000000f1", source: source)
            }
            let result = plan(trial.request, owners)
            if case .failure(let error) = result {
                #expect(
                    (error as? RasterError)?.failure == .unreachable, "a job would not wait after: \(error)")
            }
            return (result, node.reads.load(ordering: .relaxed))
        }
    }

    /// A status that GDAL does not ask again for, and an answer that breaks off.
    @Test(.tags(.sockets), arguments: [FileServer.Manner.refuse(403), .refuse(507), .cut])
    func ofAServer(manner: FileServer.Manner) throws {
        let trial = try Trial()
        let band = TinyBand(columns: 200, rows: 100) { Double(600 + ($0 * 7 + $1 * 13) % 2000) }
        try band.with { $0.type = GDT_Float32 }.write(trial.folder + "/rain_20240701.tif")
        let failing = Atomic(0)
        let server = try FileServer(
            trial.folder, manner: { $0.number == failing.load(ordering: .relaxed) ? manner : .good },
            headers: { _ in ["ETag: \"1\""] })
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
        let trial = try Trial()
        try TinyBand(columns: 200, rows: 100) { Double($0 + $1) }.write(trial.folder + "/rain_20240701.tif")
        let server = try FileServer(
            trial.folder, manner: { $0.range?.lowerBound ?? 0 > 0 ? .refuse(status) : .good })
        trial.request.scenes = ["\(server.address)/rain_20240701.tif"]
        trial.request.expressions = [NamedExpression(name: "twice", formula: "2 * b1")]
        let error = #expect(throws: RasterError.self) { try plan(trial.request).get() }
        #expect(error?.description.contains("rain_20240701.tif") == true)
    }

    @Test func scenesWithoutAFaultAreReadOnce() throws {
        let (trial, watch) = (try trial(withSideCar: false), ReadWatch())
        _ = try watch.watching { try SceneResolver(request: trial.request).resolve(checkingRadiometry: true) }
        #expect(watch.faults.isEmpty && !watch.isBlind)
    }
}

/// A node that shares this machine's disk, and does not answer one question.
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
