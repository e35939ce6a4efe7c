import Foundation
import Plans
import Requests
import TestSupport
import Testing
import Threads

@testable import Basics
@testable import Engine
@testable import Formats
@testable import Platform
@testable import Render

/// Tests that tasks over many dates give the same bytes whatever memory and cores are available.
struct LongSeriesTests {
    private static let (dates, columns, rows) = (40, 520, 300)

    private func blob(_ job: RenderPlan, cores: Int, bytes: Int) throws -> [UInt8] {
        let context = RenderContext(
            plan: job.plan, cache: BlockCache(limit: 1 << 25), sources: job.sources,
            resources: RenderResources(cores: Cores(cores), seriesBytes: bytes))
        let renderer = try TaskRenderer(context)
        let rendered = try unwrap(renderer.render(job.plan.tasks[0]))
        expectTrue(rendered.failures == [] && rendered.counts[0][.valid] > 100_000)
        return withExtendedLifetime(renderer) { Array(rendered.blob.bytes.prefix(rendered.blob.count)) }
    }

    /// Without free memory, the time series of a block spills to disk.
    @Test(arguments: [
        (SelectionRule.median, true), (.median, false), (.medoid, false), (.mean, false), (.max, false),
    ])
    func memoryAndCoresDoNotChangeTheBytes(rule: SelectionRule, isWarped: Bool) throws {
        let trial = try TrialJob.series(dates: Self.dates, images: 5, columns: Self.columns, rows: Self.rows)
        (trial.request.select, trial.request.provenance) = (rule, true)
        trial.request.crs = isWarped ? "EPSG:32632" : nil
        let job = try trial.job(edge: 1024)
        try expectEqual(blob(job, cores: 1, bytes: 0), blob(job, cores: 3, bytes: 1 << 28))
    }

    @Test(arguments: [false, true]) func aSeriesOnTheDiskIsDecodedOnce(hasSteps: Bool) throws {
        let trial = try TrialJob.series(dates: Self.dates, images: 3, columns: Self.columns, rows: Self.rows)
        (trial.request.select, trial.request.step) = (.median, hasSteps ? .date : nil)
        let job = try trial.job(edge: 1024)
        func renderer(spillingTo folder: String) throws -> (RenderContext, TaskRenderer) {
            let context = RenderContext(
                plan: job.plan, cache: BlockCache(limit: 1 << 22), sources: job.sources,
                resources: RenderResources(spillFolder: folder))
            return (context, try TaskRenderer(context))
        }
        let (context, spilling) = try renderer(spillingTo: trial.folder)
        let before = try trial.names(in: "")
        try expectEqual(spilling.render(job.plan.tasks[0])?.blob.array, blob(job, cores: 2, bytes: 1 << 28))
        expectTrue(context.resources.spill.size > 0 && context.cache.decoded == Self.dates * 3 * 6)
        try expectEqual(trial.names(in: ""), before)
        let failed = try unwrap(
            try renderer(spillingTo: trial.folder + "/gone").1.render(job.plan.tasks[0]))
        #expect(failed.counts[0][.readFailed] >= 512 * Self.rows)
        expectEqual(failed.failures.map { $0.description.hasSuffix("or raise `memory`") }, [true])
    }

    @Test func aStepThatFailedIsReadAgain() throws {
        let trial = try TrialJob.series(dates: 25, images: 2, columns: 30, rows: 10)
        (trial.request.each, trial.request.fill) = (.tenDays, .linear(30))
        let (job, file) = (try trial.job(), trial.folder + "/d7/B08.tif")
        let renderer = try TaskRenderer(
            plan: job.plan, cache: BlockCache(limit: 1 << 24), sources: job.sources)
        try FileManager.default.moveItem(atPath: file, toPath: file + ".away")
        expectEqual(renderer.render(job.plan.tasks[1])?.counts[0][.readFailed], 300)
        try FileManager.default.moveItem(atPath: file + ".away", toPath: file)
        expectEqual(renderer.render(job.plan.tasks[1])?.failures, [])
    }

    @Test func aFileThatIsGoneMarksItsPixelsAndIsNamed() throws {
        let trial = try TrialJob.series(dates: 20, images: 2, columns: 30, rows: 10)
        trial.request.select = .median
        let job = try trial.job()
        try FileManager.default.removeItem(atPath: trial.folder + "/d7/B08.tif")
        let renderer = try TaskRenderer(
            plan: job.plan, cache: BlockCache(limit: 1 << 24), sources: job.sources)
        let rendered = try unwrap(renderer.render(job.plan.tasks[0]))
        expectEqual(rendered.counts[0][.readFailed], 300)
        expectEqual(rendered.failures.map { $0.description.contains("d7/B08.tif") }, [true])
    }
}
