import Foundation
import Plans
import Requests
import Synchronization
import TestSupport
import Testing

@testable import Basics
@testable import Engine
@testable import Files
@testable import Formats
@testable import Platform
@testable import Render

/// Tests that the cost of a job grows linearly with its number of dates. Cost is counted in opened files,
/// decoded blocks and HTTP requests, so that machine speed does not matter.
@Suite(.serialized) struct SeriesCostTests {
    enum Job: CaseIterable {
        case median, mean, medoid, eachDate, eachMonth, table, colourByMedian, colourByNdvi

        var isColour: Bool { self == .colourByMedian || self == .colourByNdvi }
        var bands: Int { self == .colourByMedian ? 4 : self == .colourByNdvi ? 5 : 3 }

        func configure(_ request: inout MosaicRequest) {
            if isColour { request.indices = ["truecolor"] }
            switch self {
            case .median, .colourByMedian: request.select = .median
            case .mean: request.select = .mean
            case .medoid: request.select = .medoid
            case .colourByNdvi: request.select = .highest("ndvi")
            case .eachDate: request.each = .date
            case .eachMonth: (request.each, request.select) = (.month, .median)
            case .table:
                request.each = .date
                request.fields = FieldTests.fields([("a", FieldTests.box(5000, 0, 5200, 100))])
            }
        }
    }

    /// Writes a series in which two output blocks overlap the single block of each source file.
    private func trial(_ job: Job, dates: Int) throws -> TrialJob {
        let trial = try TrialJob.series(
            dates: dates, images: 3, columns: 528, rows: 16, tile: (1024, 16), colours: job.isColour)
        job.configure(&trial.request)
        return trial
    }

    private func run(_ trial: TrialJob) throws -> (opened: Int, decoded: Int) {
        let runner = JobRunner(
            job: try trial.job(edge: 1024), store: try trial.store(),
            limits: MachineLimits(threads: 2, memory: 1 << 30))
        let summary = try runner.run(into: trial.folder + "/out")
        expectEqual(summary.failures, [])
        return (runner.progress.filesOpened, try unwrap(summary.blocksDecoded))
    }

    /// With 77 dates, there are more files than two threads keep open. With 170 dates, there are also more
    /// outputs than are assembled at once.
    @Test(arguments: Job.allCases) func eachFileIsOpenedOnceAndEachBlockDecodedOnce(job: Job) throws {
        for dates in [17, job == .eachDate ? 170 : 77] {
            let (opened, decoded) = try run(try trial(job, dates: dates))
            expectEqual(decoded, dates * job.bands)
            // A task with few scenes may reuse the files that the other thread opened.
            let files = dates * job.bands
            #expect((files...(job == .eachDate || job == .table ? 2 : 1) * files).contains(opened))
        }
    }

    @Test(arguments: [Job.median, .table]) func theFilledPeriodsOfAPlaceReadEachSceneOnce(job: Job) throws {
        let trial = try TrialJob.series(dates: 60, images: 3, columns: 1040, rows: 16, tile: (1024, 16))
        job.configure(&trial.request)
        (trial.request.each, trial.request.fill) = (.tenDays, .linear(30))
        let runner = JobRunner(
            job: try trial.job(), store: try trial.store(), limits: MachineLimits(threads: 1, memory: 1 << 30)
        )
        let (summary, places) = (try runner.run(into: trial.folder + "/out"), job == .table ? 1 : 2)
        expectTrue(summary.blocksDecoded == 180 * places && runner.progress.filesOpened == 180 * places)
    }

    /// The source blocks reach beyond the grid, and beyond the field.
    @Test(arguments: [false, true]) func aSweepKeepsNoDecodedBlock(isTable: Bool) throws {
        let trial = try trial(.mean, dates: 18)
        if isTable { trial.request.fields = FieldTests.fields([("a", FieldTests.box(0, 0, 100, 100))]) }
        let job = try trial.job(edge: 1024)
        let open = UnfinishedTasks(job.plan)
        let cache = BlockCache(limit: 1 << 30) { open.mayRead($0, in: $1) }
        let resources = RenderResources(seriesBytes: 1 << 28)
        let context = RenderContext(plan: job.plan, cache: cache, sources: job.sources, resources: resources)
        try expectEqual(TaskRenderer(context).render(job.plan.tasks[0])?.failures, [])
        expectEqual(cache.decoded, 18 * 3)
        #expect(!job.plan.files.contains { cache.has(BlockKey(address: $0, band: 1, column: 0, row: 0)) })
    }

    @Test(arguments: [Job.median, .table]) func tenTimesTheDatesAreTenTimesTheRequests(job: Job) throws {
        for dates in [17, 170] {
            let trial = try trial(job, dates: dates)
            let server = try MockServer(serving: trial.folder)
            trial.read(from: server)
            _ = try run(trial)
            // A file's requests are for its date and size, its header, and the rest of its block.
            let asked = Dictionary(
                grouping: server.requests.filter { $0.target.hasSuffix(".tif") }, by: \.target)
            expectEqual(asked.count, dates * 3)
            #expect(
                asked.values.allSatisfy { $0.count <= 3 }, "\(asked.values.filter { $0.count > 3 }.prefix(2))"
            )
        }
    }

    /// The first twenty requests for files are refused; there are too few others to bring the limit back.
    @Test(arguments: [429, 503]) func aBusyServerGetsFewerRequestsAtOnce(status: Int) throws {
        let trial = try trial(.median, dates: 18)
        let local = try trial.run(into: "local")
        let refused = Mutex<Set<String>>([])
        let server = try MockServer(serving: trial.folder) { request in
            let isBusy =
                request.target.hasSuffix(".tif")
                && refused.withLock { $0.count < 20 && $0.insert(request.target).inserted }
            return isBusy ? .refuse(status) : .good
        }
        trial.read(from: server)
        let remote = try trial.run(threads: 2)
        expectTrue(try remote.summary.failures == [] && remote.bytes("ndvi.tif") == local.bytes("ndvi.tif"))
        let limit = HostRequests.shared.limit(of: String(server.address.dropFirst("http://".count)))
        expectTrue(limit.maximum == 32 && limit.current <= 16, "\(limit)")
    }
}
