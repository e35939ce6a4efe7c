import Testing

@testable import Mosaic

@Suite struct ReducerTests {
    private struct Dated: SeriesReducer {
        let name = "dated"
        let needsDates = true

        func scratchBytes(dates: Int, bands: Int) -> Int { 0 }
        func reduce(_ series: PixelSeries, scratch: UnsafeMutableRawPointer, into result: ReducerResult) {}
    }

    private func scenes(_ dates: [Double?]) -> [Scene] {
        dates.enumerated().map { number, date in
            var scene = TinyPlan.scene("s\(number)", TinyPlan.grid(10, 10))
            scene.acquired = date
            return scene
        }
    }

    @Test func scenesComeInTheOrderOfTime() throws {
        #expect(try SelectionRule.median.order(scenes([30, 10, 20, 10]), for: Dated()) == [1, 3, 2, 0])
    }

    @Test func aSceneWithoutADateIsRefused() {
        let error = #expect(throws: PlanError.self) {
            try SelectionRule.median.order(scenes([30, nil]), for: Dated())
        }
        #expect(error?.description.contains("scene s1 has no acquisition date") == true)
    }

    @Test func datesArePartOfTheKeyOnlyWhereTheyDecide() throws {
        func key(_ date: Double, _ reducer: any Reducer) throws -> [UInt8] {
            let plan = try TinyPlan.plan(TinyPlan.grid(10, 10), scenes([date]))
            return plan.description(of: plan.tasks[0], passes: nil, by: reducer).bytes
        }
        #expect(try key(1, Dated()) != key(2, Dated()))
        #expect(try key(1, Median()) == key(2, Median()))
        #expect(try key(1, Median()) != key(1, Quartile()))
    }

    /// A mosaic has one file for an index: a rule with more outputs needs names for theirs.
    @Test(arguments: SelectionRule.offered) func eachRuleHasOneOutput(rule: SelectionRule) {
        #expect(rule.reducer.outputs.map(\.unit) == [rule == .count ? .count : .input])
    }
}
