import Fuzzing
import TestSupport
import Testing

@testable import Requests

/// Tests every statistic over time on one short series. A new statistic needs one entry in `expected`.
struct StatisticTests {
    /// One value per scene, in plan order. The scenes' cloud cover is 5, 1, 4, 0, 3 and 6 %.
    private static let values: [Float] = [2, 8, .nan, 4, 1, 10]
    private static let years: [Double] = [1, 5, 4, 2, 0, 3]
    private static let expected: [String: Float] = [
        "first": 2, "last": 10, "newest": 8, "least-cloud": 4, "mean": 5, "median": 4, "quartile": 2,
        "medoid": 4, "min": 1, "max": 10, "count": 5, "sum": 25, "std": 3.872_983, "earliest": 1, "latest": 8,
        "slope": 25 / 14.8, "sen": 1.5, "geomedian": 4, "p90": 9.2, "kendall": 0.0864, "mode": 1,
    ]

    @Test(arguments: Statistic.all.map(\.name) + ["p90"]) func valueOfASeriesAndOfAnEmptyOne(name: String)
        throws
    {
        let statistic = try unwrap(Statistic.named(name))
        var request = MosaicRequest()
        request.indices = ["red"]
        // With a second method (p1) in the request, the statistic has to order the scenes itself.
        request.select = try unwrap(SelectionRule(rawValue: statistic.givesBands ? name : name + ",p1"))
        let found = try TinyPlan.evaluate(request, times: Self.years.map { $0 * 365.25 * 86_400 }) {
            [Self.values[$1], .nan]
        }
        #expect(abs(found[0] - (try unwrap(Self.expected[name]))) < 1e-3, "\(found)")
        #expect(statistic.empty.isNaN ? found[1].isNaN : found[1] == statistic.empty)
    }

    @Test(arguments: Statistic.all.filter { $0.running != nil }.map(\.name))
    func incrementalAndBatchResultsAreIdentical(name: String) throws {
        let statistic = try unwrap(Statistic.named(name))
        let running = try unwrap(statistic.running)
        var chance = Fuzzer(seed: Fuzzer.seed(otherwise: 70))
        let (dates, pixels) = (6, 512)
        let memory = UnsafeMutablePointer<Float>.allocate(capacity: 16 * pixels)
        let chosen = UnsafeMutablePointer<UInt16>.allocate(capacity: pixels)
        defer {
            memory.deallocate()
            chosen.deallocate()
        }
        memory.initialize(repeating: 0, count: 16 * pixels)
        for place in 0..<dates * pixels {
            let value = [0, -0.0, 1e20, -1e20, 3e38, Float.random(in: -1...1, using: &chance)].randomElement(
                using: &chance)!
            memory[place] = Bool.random(using: &chance) ? .nan : value
        }
        let planes = (0..<dates + 3).map { memory + $0 * pixels }
        let accumulator: Statistic.Running.Memory = (
            planes[dates + 1], UnsafeMutableRawPointer(planes[dates + 2]), pixels
        )
        accumulator.result.update(repeating: running.start, count: pixels)
        for date in running.isOrdered ? Array(0..<dates) : (0..<dates).shuffled(using: &chance) {
            running.add(planes[date], Float(date + 1), accumulator)
        }
        running.finish(accumulator)
        statistic.kernel(
            Statistic.Call(
                values: planes.prefix(dates).map { UnsafePointer($0) }, others: [], years: [],
                results: [planes[dates]],
                chosen: chosen, scratch: accumulator.state, pixels: pixels))
        #expect((0..<pixels).allSatisfy { planes[dates][$0].bitPattern == accumulator.result[$0].bitPattern })
    }
}
