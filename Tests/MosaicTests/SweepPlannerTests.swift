import Testing

@testable import Mosaic

@Suite struct SweepPlannerTests {
    private static let grid = TinyPlan.grid(1024, 1024)
    private static let blocks = grid.window.blocks

    private func plan(_ rule: SelectionRule, dates: Int, indices: [String] = ["ndvi"], edge: Int = 1024)
        throws -> MosaicPlan
    {
        var (request, rules) = (MosaicRequest(), RenderRules())
        (request.indices, rules.select) = (indices, rule)
        let scenes = (0..<dates).map { TinyPlan.scene("s\($0)", Self.grid) }
        return MosaicPlan(
            grid: Self.grid, scenes: scenes, extents: scenes.map { _ in Self.grid.bounds },
            indices: try SpectralIndex.resolve(request), rules: rules, taskEdge: edge)
    }

    private func batches(_ plan: MosaicPlan, bytes: Int) -> [BlockBatch] {
        SweepPlanner(plan).batches(of: Self.blocks, scenes: Array(plan.scenes.indices), bytes: bytes)
    }

    @Test func fewScenesGoBlockByBlock() throws {
        #expect(
            batches(try plan(.median, dates: 16), bytes: 1 << 30).map(\.blocks) == Self.blocks.map { [$0] })
    }

    @Test(arguments: [SelectionRule.median, .medoid, .mean, .highest("ndvi")])
    func withTheMemoryThatItWantsATaskReadsItsScenesOnce(rule: SelectionRule) throws {
        let plan = try plan(rule, dates: 365)
        let wanted = SweepPlanner(plan).wantedBytes(of: Self.blocks, scenes: Array(0..<365))
        let batches = batches(plan, bytes: wanted)
        #expect(batches.map(\.blocks) == [Self.blocks] && batches[0].sweeps.count == 1)
        #expect(rule.reducer.isStacked ? wanted > 365 * 4_000_000 : wanted < 20_000_000)
    }

    @Test func indicesWithoutACommonBandTakeTurns() throws {
        let plan = try plan(.median, dates: 100, indices: ["ndvi", "ndsi"])
        let wanted = SweepPlanner(plan).wantedBytes(of: Self.blocks, scenes: Array(0..<100))
        #expect(wanted < 100 * 4 << 20)
        #expect(batches(plan, bytes: wanted).map { $0.sweeps.map(\.choices) } == [[[0], [1]]])
    }

    @Test(arguments: [0, 1 << 20, 100 << 20, 400 << 20, 1 << 30], [17, 365, 3650])
    func anyMemoryIsKeptAndGivesEachRowOnce(bytes: Int, dates: Int) throws {
        let plan = try plan(.median, dates: dates)
        let (batches, own) = (batches(plan, bytes: bytes), SweepPlanner(plan).minBytes(scenes: dates))
        #expect(batches.flatMap(\.blocks) == Self.blocks)
        for batch in batches {
            let rows = batch.sweeps.map { $0.rows ?? 0..<512 }
            #expect(Array(rows.joined()) == Array(0..<512))
            #expect(rows.allSatisfy { $0.count * 512 * batch.blocks.count * dates * 4 <= own + bytes })
        }
    }

    @Test func deepTasksHaveTheSizeOfSourceBlocks() throws {
        #expect(try plan(.median, dates: 17, edge: 512).fittedToDepth.taskEdge == 1024)
        #expect(try plan(.median, dates: 16, edge: 512).fittedToDepth.taskEdge == 512)
        #expect(try plan(.first, dates: 17, edge: 512).fittedToDepth.taskEdge == 512)
    }
}
