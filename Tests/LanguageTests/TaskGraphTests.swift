import TestSupport
import Testing

@testable import Basics
@testable import Plans
@testable import Requests

/// Tests the computation graph of a task: the memory for its time series, its size, and opening stored plans.
struct TaskGraphTests {
    private static let blocks = TinyPlan.grid(1024, 1024).window.blocks

    private func days(_ count: Int) -> [Double] { (0..<count).map { 1_609_495_200 + 86_400 * Double($0) } }

    private func request(_ formula: String? = nil, select: SelectionRule = .first) -> MosaicRequest {
        var request = MosaicRequest()
        (request.scenes, request.indices, request.select) = (["a"], ["ndvi"], select)
        request.expressions = formula.map { [NamedExpression(name: "x", formula: $0)] } ?? []
        return request
    }

    private func memory(_ request: MosaicRequest) throws -> TaskMemory {
        let plan = try TinyPlan.plan(request, times: days(365))
        return TaskMemory(PlanGraph(plan).graph(of: plan.tasks[0]))
    }

    @Test(
        arguments: [
            "mean(ndvi)", "mean(ndvi > 0) where count(ndvi) > 3", "max(red[2021-03]) - min(red)",
            "latest(doy where ndvi > 0.4)",
        ],
        [SelectionRule.first, .max, .count])
    func incrementalStatisticsStoreNoSeries(formula: String, rule: SelectionRule) throws {
        try expectEqual(memory(request(formula, select: rule)).seriesBytes, 0)
    }

    @Test func outputsShareOneSeries() throws {
        try expectEqual(
            memory(request("p90(ndvi) - std(ndvi) + mean(red)", select: .median)).seriesBytes, 4 * 365)
    }

    @Test func temporalResamplingStoresOneIntervalAtATime() throws {
        var request = request("sen(ndvi)", select: .median)
        request.step = .month
        let memory = try memory(request)
        expectTrue(memory.seriesBytes == 4 * 31 && memory.stepBytes == 5 * 12)
    }

    @Test func blocksStayTogetherWhileMemoryAndDiskHoldTheirSeries() throws {
        let memory = try memory(request(select: .median))
        func sizes(_ bytes: Int, disk: Int) -> [Int] {
            memory.batches(of: Self.blocks, bytes: bytes, diskBytes: disk).map(\.count)
        }
        expectEqual(sizes(memory.wantedBytes(pixels: 1 << 20, withSteps: true), disk: 0), [4])
        expectTrue(sizes(100 << 20, disk: 2 << 30) == [4] && sizes(100 << 20, disk: 700 << 20) == [2, 2])
        expectEqual(sizes(0, disk: 2 << 30), [1, 1, 1, 1])
    }

    @Test(arguments: [(SelectionRule.median, 17, 1024), (.median, 16, 512), (.first, 17, 512)])
    func deepTasksHaveTheSizeOfSourceBlocks(rule: SelectionRule, dates: Int, edge: Int) throws {
        try expectEqual(
            TinyPlan.plan(request(select: rule), times: days(dates), edge: 512).fittedToDepth.taskEdge,
            edge)
    }

    @Test(arguments: [(20, 4, 2048), (19, 4, 1024), (20, 5, 1024)])
    func aLargeMosaicOfFewScenesHasLargeTasks(tasksAcross: Int, scenes: Int, edge: Int) throws {
        let grid = TinyPlan.grid(tasksAcross * 1024, 10 * 1024)
        let plan = try TinyPlan.plan(grid, (0..<scenes).map { TinyPlan.scene("s\($0)", grid) }, edge: 1024)
        expectEqual(plan.fittedToAssembly.taskEdge, edge)
    }

    @Test func theFilledPeriodsOfAPlaceFollowEachOtherAndStoredOnesStillOpen() throws {
        var request = request()
        (request.each, request.fill) = (.month, .linear(60))
        let plan = try TinyPlan.plan(request, times: days(90), edge: 512)
        expectTrue(
            plan.tasks(ofMosaic: 1) == [1, 4, 7, 10] && plan.mosaicsOfTasks.prefix(4) == [0, 1, 2, 0])
        let stored = MosaicPlan(
            grid: plan.grid, scenes: plan.scenes, extents: plan.extents, layers: plan.layers,
            rules: plan.rules,
            taskEdge: 512, result: plan.result, isByPeriod: true)
        expectTrue(stored.tasks(ofMosaic: 1) == [4, 5, 6, 7] && stored.mosaic(1).plan == plan.mosaic(1).plan)
        for one in [plan, stored] { try one.check(answering: request) }
    }

    @Test func aStoredPlanWhoseOutputsAreAllOverTimeStillOpens() throws {
        let request = request("count(ndvi)")
        var (plan, outputs) = (try TinyPlan.plan(request, times: days(3)), try RequestedOutputs(request))
        try plan.check(answering: request)
        expectEqual(plan.layers.map(\.isOverTime), [false, true])
        outputs.areAllOverTime = true
        plan.layers = try outputs.layers(ranges: [:]).map(\.layer)
        try plan.check(answering: request)
    }
}
