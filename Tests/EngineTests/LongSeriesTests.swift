import Foundation
import Mosaic
import Testing
import Threads

@testable import Engine
@testable import Raster

/// Tasks of many dates: their pixels, and that neither memory nor cores decide a byte.
@Suite struct LongSeriesTests {
    private static let (dates, columns, rows) = (40, 520, 300)

    private func blob(_ job: RenderPlan, cores: Int, bytes: Int) throws -> [UInt8] {
        let context = RenderContext(
            plan: job.plan, cache: BlockCache(limit: 1 << 25), sources: job.sources,
            resources: RenderResources(cores: Cores(cores), seriesBytes: bytes))
        let renderer = try TaskRenderer(context)
        let rendered = try #require(renderer.render(job.plan.tasks[0]))
        #expect(rendered.failures == [] && rendered.counts[0][.valid] > 100_000)
        return withExtendedLifetime(renderer) { Array(rendered.blob.bytes.prefix(rendered.blob.count)) }
    }

    /// Without memory to borrow, the median of a block takes two sweeps.
    @Test(arguments: [
        (SelectionRule.median, true), (.median, false), (.medoid, false), (.mean, false), (.max, false),
    ])
    func memoryAndCoresLeaveTheBytes(rule: SelectionRule, isWarped: Bool) throws {
        let trial = try Trial.series(dates: Self.dates, images: 5, columns: Self.columns, rows: Self.rows)
        (trial.request.select, trial.request.provenance) = (rule, true)
        trial.request.crs = isWarped ? "EPSG:32632" : nil
        let job = try trial.job(edge: 1024)
        #expect(try blob(job, cores: 1, bytes: 0) == blob(job, cores: 3, bytes: 1 << 28))
    }

    /// Days from the first scene to the highest value, and that value.
    private struct Peak: SeriesReducer {
        let name = "peak"
        let needsDates = true
        let outputs = [ReducerOutput("day", unit: .count), ReducerOutput("height", unit: .input)]

        func scratchBytes(dates: Int, bands: Int) -> Int { 0 }

        func reduce(_ series: PixelSeries, scratch: UnsafeMutableRawPointer, into result: ReducerResult) {
            for (plane, date) in zip(series.values, series.dates) {
                for pixel in 0..<result.count
                where !plane![pixel].isNaN && !(plane![pixel] <= result.values[1][pixel]) {
                    result.values[0][pixel] = Float((date - 1_577_872_800) / 86_400)
                    result.values[1][pixel] = plane![pixel]
                }
            }
        }
    }

    @Test func aNewStatisticGetsValuesAndDatesAndFillsItsOutputs() throws {
        let trial = try Trial.series(dates: 20, columns: 30, rows: 10)
        trial.request.select = .median
        let job = try trial.job()
        let context = RenderContext(
            plan: job.plan, by: Peak(), cache: BlockCache(limit: 1 << 24), sources: job.sources,
            resources: RenderResources())
        let task = job.plan.tasks[0]
        let picture = try BlockRenderer(context).render(task.window, of: task, rows: 0..<10)
        defer { picture.giveBack() }
        #expect(picture.planes.map(\.depth) == [2])
        for pixel in 0..<300 {
            let seen = (0..<20).compactMap { date -> (day: Float, ndvi: Float)? in
                let noise = (0..<3).map { Trial.noise(pixel % 30, pixel / 30, date: date, band: $0) }
                let (red, nir) = (Float(1100 + noise[0]), Float(1100 + noise[1]))
                return noise[2] % 5 == 0 ? nil : (Float(date), (nir - red) / (nir + red))
            }
            let peak = try #require(seen.max { $0.ndvi < $1.ndvi })
            #expect(
                picture.planes[0].values[pixel] == peak.day
                    && picture.planes[0].values[300 + pixel] == peak.ndvi)
        }
    }

    @Test func aFileThatIsGoneMarksItsPixelsAndIsNamed() throws {
        let trial = try Trial.series(dates: 20, images: 2, columns: 30, rows: 10)
        trial.request.select = .median
        let job = try trial.job()
        try FileManager.default.removeItem(atPath: trial.folder + "/d7/B08.tif")
        let renderer = try TaskRenderer(
            plan: job.plan, cache: BlockCache(limit: 1 << 24), sources: job.sources)
        let rendered = try #require(renderer.render(job.plan.tasks[0]))
        #expect(rendered.counts[0][.readFailed] == 300)
        #expect(rendered.failures.map { $0.description.contains("d7/B08.tif") } == [true])
    }
}
