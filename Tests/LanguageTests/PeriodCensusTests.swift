import Basics
import Plans
import TestSupport
import Testing

@testable import Requests

/// Tests that a few short searches find exactly the periods that have scenes.
struct PeriodCensusTests {
    @Test(arguments: 1...20) func everyMonthWithScenesIsFound(seed: Int) throws {
        let months = (0..<120).filter { ($0 * $0 * 7 + $0 * seed) % 23 < seed }.map {
            "\(2016 + $0 / 12)-\($0 % 12 < 9 ? "0" : "")\($0 % 12 + 1)"
        }
        let scenes = (seed.isMultiple(of: 2) ? months : months.reversed()).flatMap { month in
            ["01T00:00:00Z", "15T10:00:00Z", "28T23:59:59Z"].map { day in
                var scene = FoundScene(id: month + day, collection: "c", sensor: .plain)
                scene.datetime = SceneTime("\(month)-\(day)")
                return scene
            }
        }
        var request = MosaicRequest()
        request.each = .month
        let first = try unwrap(Timestamp.seconds("2016-01-01T00:00:00Z"))
        let last = try unwrap(Timestamp.seconds("2025-12-31T23:59:59Z"))
        var census = try PeriodCensus(of: request, within: first...last, known: [scenes[scenes.count / 2]])
        var searches = 0
        while let gap = census.gap {
            searches += 1
            try #require(searches <= 2 * months.count)
            let dates = (gap.start ?? first)...(gap.end ?? last)
            census.take(Array(scenes.filter { dates.contains($0.acquired ?? 0) }.prefix(2)))
        }
        expectEqual(census.times.map { String(Timestamp.text($0).prefix(7)) }, months.flatMap { [$0, $0] })
        expectEqual(census.witnesses.count, months.count - 1)
    }
}
