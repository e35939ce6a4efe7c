@testable import Basics
@testable import Plans
@testable import Requests

/// A small plan of each kind that a node stores, with the request that it answers.
enum PlanKind: CaseIterable {
    case mosaic, series, statistics, pixelSeries, pixelsInZones
    case function, functionSheet, functionOverview, functionInZones

    private static let grid = TinyPlan.grid(8, 8)

    private var hasFunction: Bool {
        [.function, .functionSheet, .functionOverview, .functionInZones].contains(self)
    }

    var request: MosaicRequest {
        var request = MosaicRequest()
        request.scenes = ["/a"]
        if [.series, .pixelSeries, .function].contains(self) { request.each = .month }
        if tables != nil { request.fields = "parcels.gpkg" }
        if hasFunction { request.function = "m.py:f" }
        return request
    }

    private var tables: PlannedTables? {
        var fields = FieldOutlines(columns: 8, rows: 8)
        fields.add("a", [[FieldOutlines.Ring(x: [0, 4, 4, 0], y: [0, 0, 4, 0])]])
        var zone = FieldZone(
            grid: Self.grid, scenes: [0], extents: [Self.grid.bounds], rows: [0], fields: fields,
            maskBuffer: 2)
        if self == .pixelsInZones { zone.periods = [""] }
        return switch self {
        case .mosaic, .series, .function, .functionSheet, .functionOverview: nil
        case .statistics: PlannedTables(.statistics, of: fields)
        case .pixelSeries: PlannedTables(.pixels, of: fields)
        case .pixelsInZones: PlannedTables(.pixels, of: fields, zones: [zone])
        case .functionInZones: PlannedTables(.statistics, of: fields, zones: [zone])
        }
    }

    func plan() throws -> MosaicPlan {
        var scene = Scene(id: "a", sensor: .plain, bands: [:])
        scene.acquired = 1_720_000_000
        let layers = try OutputLayer.resolve(request)
        let periods = try MosaicPeriod.all(of: [scene], request.timeRules, layers: layers)
        let computation = PlanResult.Computation(periods: periods)
        let result: PlanResult = tables.map { .tables($0, computation) } ?? .rasters(computation)
        var plan = MosaicPlan(
            grid: Self.grid, scenes: [scene], extents: [Self.grid.bounds], layers: layers,
            rules: RenderRules(), taskEdge: 512, result: result)
        if self == .series { plan.jobWarnings = [JobWarning(.time, "late")] }
        guard hasFunction else { return plan }
        plan = try applyingFunction(to: plan)
        guard self == .functionSheet || self == .functionOverview else { return plan }
        let part = SheetPart(plan: "whole", window: Self.grid.window, side: 512)
        return try plan.part(part, each: nil, isOverview: self == .functionOverview)
    }

    private func applyingFunction(to input: MosaicPlan) throws -> MosaicPlan {
        let output = FunctionProbe.Output(name: "f", hasTime: false)
        var function = PlannedFunction(input: input, of: request)
        function.program = PlannedFunction.Program(
            name: "m.py:f", code: PlannedFunction.File(source: "s", digest: "d"), arguments: [:], files: [:])
        function.probe = FunctionProbe(
            outputs: [output], imports: [], python: "3.11", localModules: "", baseBytes: 1, bytesPerPixel: 2)
        let variable = OutputLayer(
            output, of: request, inputs: input.layers, sampled: ValueRange(low: 0, high: 1))
        return try input.applying(function, giving: [variable])
    }
}
