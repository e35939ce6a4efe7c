import Foundation
import TestSupport
import Testing

@testable import Basics
@testable import Plans
@testable import Requests

/// Tests the grouping of scenes into calendar periods, such as days or months, each of which gets a mosaic.
struct MosaicPeriodTests {
    private static func seconds(_ text: String) throws -> Double {
        try Date(text, strategy: .iso8601).timeIntervalSince1970
    }

    private func scene(_ id: String, _ date: String, _ grid: Grid) throws -> Scene {
        var scene = TinyPlan.scene(id, grid)
        scene.acquired = try Self.seconds(date)
        return scene
    }

    private func plan(_ scenes: [Scene], each rule: PeriodRule?, _ grid: Grid) throws -> MosaicPlan {
        let one = try TinyPlan.plan(grid, scenes)
        let periods = try rule.map {
            try MosaicPeriod.all(of: scenes, each: $0, layerCount: one.layers.count)
        }
        return MosaicPlan(
            grid: grid, scenes: scenes, extents: one.extents, layers: one.layers, rules: one.rules,
            taskEdge: 512, result: .rasters(.init(periods: periods)))
    }

    @Test func datesAreThoseOfTheCalendar() throws {
        var calendar = Calendar(identifier: .gregorian)
        calendar.timeZone = try unwrap(TimeZone(secondsFromGMT: 0))
        // Checks every 97th day from 1583 to 2500, at midnight and one second before.
        for day in stride(from: -141_000.0, to: 193_000, by: 97) {
            for seconds in [day * 86_400 - 1, day * 86_400] {
                let parts = calendar.dateComponents(
                    [.year, .month, .day], from: Date(timeIntervalSince1970: seconds))
                let date = try unwrap(CivilDate(secondsSince1970: seconds))
                expectEqual([date.year, date.month, date.day], [parts.year, parts.month, parts.day])
            }
        }
        expectTrue(
            CivilDate(secondsSince1970: 253_402_300_800) == nil && CivilDate(secondsSince1970: .nan) == nil)
        expectEqual(CivilDate(secondsSince1970: -62_135_596_800)?.text(.date), "0001-01-01")
    }

    /// Each day of some years belongs to the period that begins and ends around it, and periods leave no gap.
    @Test(arguments: PeriodRule.allCases)
    func periodsFollowEachOther(rule: PeriodRule) {
        var last = rule.days(with: CivilDate(1999, 12, 1)).last
        for number in (last.number + 1)..<CivilDate(2025, 3, 1).number {
            let day = CivilDate(number: number)
            expectEqual(CivilDate(day.year, day.month, day.day).number, number)
            let period = rule.days(with: day)
            expectTrue(period.first.number <= number && number <= period.last.number)
            guard number > last.number else {
                expectEqual(period.last, last, "\(rule) of \(day)")
                continue
            }
            expectEqual(period.first, day, "\(rule) begins on \(day)")
            last = period.last
        }
    }

    @Test func periodsWithoutANameSayTheirFirstAndLastDay() {
        func names(_ year: Int, _ month: Int, _ day: Int) -> [String] {
            [.tenDays, .sixteenDays, .season].map { CivilDate(year, month, day).text($0) }
        }
        expectEqual(
            names(2024, 2, 29),
            ["2024-02-21_2024-02-29", "2024-02-18_2024-03-04", "2023-12-01_2024-02-29"])
        expectEqual(
            names(2023, 12, 31),
            ["2023-12-21_2023-12-31", "2023-12-19_2023-12-31", "2023-12-01_2024-02-29"])
        expectEqual(
            names(2024, 6, 10), ["2024-06-01_2024-06-10", "2024-06-09_2024-06-24", "2024-06-01_2024-08-31"])
    }

    @Test func scenesGoToTheirDayMonthOrYear() throws {
        let grid = TinyPlan.grid(8, 8)
        let scenes = [
            try scene("a", "2024-07-31T23:59:59Z", grid), try scene("b", "2024-08-01T00:00:00Z", grid),
            try scene("c", "2024-07-03T10:00:00Z", grid), try scene("d", "2023-07-03T10:00:00Z", grid),
            try scene("e", "2024-07-03T10:00:20Z", grid),
        ]
        func periods(_ rule: PeriodRule) throws -> [String: [Int]] {
            let found = try MosaicPeriod.all(of: scenes, each: rule, layerCount: 1)
            expectEqual(found.map(\.name), found.map(\.name).sorted())
            return Dictionary(uniqueKeysWithValues: found.map { ($0.name, $0.scenes) })
        }
        try expectEqual(
            periods(.date),
            ["2023-07-03": [3], "2024-07-03": [2, 4], "2024-07-31": [0], "2024-08-01": [1]])
        try expectEqual(periods(.month), ["2023-07": [3], "2024-07": [0, 2, 4], "2024-08": [1]])
        try expectEqual(periods(.year), ["2023": [3], "2024": [0, 1, 2, 4]])
    }

    @Test func impossibleInputIsAnError() throws {
        let grid = TinyPlan.grid(8, 8)
        func errorMessage(_ scenes: [Scene], layerCount: Int = 1) -> String {
            do {
                _ = try MosaicPeriod.all(of: scenes, each: .date, layerCount: layerCount)
                return ""
            } catch { return "\(error)" }
        }
        let dated = try scene("a", "2024-07-31T00:00:00Z", grid)
        expectEqual(
            errorMessage([dated, TinyPlan.scene("bare", grid)]),
            "cannot make a mosaic for each date: scene bare has no acquisition date; "
                + "put a date such as 2024-07-03 into the name of its file or of each band, "
                + "put its STAC item next to it, remove the scene, or leave out `each`"
                + FormulaNames.inspectHint)
        #expect(errorMessage([dated], layerCount: 10001).contains("would make 10001 mosaics"))
        expectEqual(errorMessage([dated], layerCount: 2000), "")
    }

    /// A period's tasks are those of a job of its scenes alone: their results are shared.
    @Test func aPeriodHasTheTasksOfASeparateJob() throws {
        let grid = TinyPlan.grid(1100, 700)
        let small = TinyPlan.grid(600, 500)
        let scenes = [
            try scene("a", "2024-07-31T00:00:00Z", grid), try scene("b", "2024-08-01T00:00:00Z", small),
            try scene("c", "2024-07-03T00:00:00Z", small),
        ]
        let whole = try plan(scenes, each: .month, grid)
        expectTrue(whole.periods.map(\.taskCount) == [6, 2] && whole.tasks.map(\.number) == Array(0..<8))
        expectEqual(whole.outputs.map(\.name), ["ndvi_2024-07", "ndvi_2024-08"])
        for (number, members) in [[0, 2], [1]].enumerated() {
            let alone = try plan(members.map { scenes[$0] }, each: nil, grid)
            let (mosaic, tasks) = whole.mosaic(number)
            expectTrue(mosaic.tasks == alone.tasks && mosaic.scenes == alone.scenes && tasks[0] == number * 6)
            expectTrue(mosaic.period?.name == "2024-0\(7 + number)" && mosaic.mosaicCount == 1)
            for task in alone.tasks {
                let same = whole.description(of: whole.tasks[tasks[task.number]]).bytes
                expectEqual(same, alone.description(of: task).bytes)
            }
        }
    }

    @Test func aPlanFromElsewhereHasThePeriodsOfItsRequest() throws {
        let grid = TinyPlan.grid(600, 500)
        let scenes = [
            try scene("a", "2024-07-31T00:00:00Z", grid), try scene("b", "2024-08-01T00:00:00Z", grid),
        ]
        var request = MosaicRequest()
        request.scenes = ["/a", "/b"]
        let one = try plan(scenes, each: nil, grid)
        let months = try plan(scenes, each: .month, grid)
        try one.check(answering: request)
        #expect(throws: PlanError.self) { try months.check(answering: request) }
        request.each = .month
        try months.check(answering: request)
        #expect(throws: PlanError.self) { try one.check(answering: request) }
        request.each = .year
        #expect(throws: PlanError.self) { try months.check(answering: request) }
        let written = try JSONEncoder().encode(months)
        try expectEqual(JSONDecoder().decode(MosaicPlan.self, from: written), months)
        // A plan without periods omits the field, which older nodes do not know.
        #expect(!String(decoding: try JSONEncoder().encode(one), as: UTF8.self).contains("periods"))
    }
}
