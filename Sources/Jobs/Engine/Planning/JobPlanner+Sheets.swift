public import Basics
public import Plans
import Projection
public import Requests
import Scenes

/// The part of a job that is planned. Both kinds of parts have the area that one search for the job would
/// cover.
public indirect enum PlanScope: Codable, Sendable {
    case job
    /// A window of a job's grid, from which the outputs and rules of all sheets are taken.
    case sample(of: Grid, Area, PixelWindow)
    /// One sheet of a mosaic whose plan has placeholders instead of scenes.
    case sheet(of: MosaicPlan, Area, SheetPart)
}

/// Plans the parts of a job whose sheets search for their own scenes (ChildJobs.md, Sheets that search).
extension JobPlanner {
    /// Plans a window without the clip, which might leave nothing of it.
    func sample(_ inputs: ResolvedInputs, of grid: Grid, _ area: Area, _ window: PixelWindow) throws
        -> MosaicPlan
    {
        let layers = try OutputLayer.resolve(inputs.request)
        let (scenes, placements, rules) = try placed(inputs, layers, on: grid, area)
        try Planner.checkUpsampling(of: inputs.request, in: grid.crs, placements)
        return MosaicPlan(
            grid: grid.part(window), scenes: scenes, extents: placements.map(\.extent), layers: layers,
            rules: rules,
            taskEdge: taskEdge(for: layers, on: grid),
            result: .rasters(
                .init(periods: try MosaicPeriod.all(of: scenes, inputs.request.timeRules, layers: layers)))
        ).fittedToDepth
    }

    /// Puts a sheet's scenes into the plan of the whole mosaic, and cuts the sheet out of that.
    ///
    /// - Throws: `EngineError` if the scenes call for other rules or periods than the mosaic has.
    func sheet(_ inputs: ResolvedInputs, of whole: MosaicPlan, _ area: Area, _ part: SheetPart) throws
        -> MosaicPlan
    {
        let request = inputs.request
        let (scenes, placements, rules) = try placed(inputs, whole.renderedLayers, on: whole.grid, area)
        var filled = whole
        filled.scenes = scenes
        filled.extents = placements.map(\.extent)
        let reach = whole.grid.bounds(of: part.window.padded(by: whole.margin))
        guard filled.extents.contains(where: reach.intersects) else {
            return try whole.emptySheet(part, each: request.each)
        }
        var own = filled
        own.layers = try OutputLayer.resolve(request)
        own.rules = rules
        try own.describeOutputs(of: request)
        let plan = try filled.part(part, each: request.each)
        if let difference = Self.difference(of: own, from: whole) ?? Self.newPeriod(in: plan, of: whole) {
            throw EngineError("this sheet does not match the rest of the mosaic: \(difference)")
        }
        return plan.tasks.isEmpty ? try whole.emptySheet(part, each: request.each) : plan
    }

    private func placed(_ inputs: ResolvedInputs, _ layers: [OutputLayer], on grid: Grid, _ area: Area) throws
        -> ([Scene], [Placement], RenderRules)
    {
        var (scenes, placements) = try placed(inputs, layers, in: grid.crs, near: area, like: grid)
        scenes.fitConditions(placed: placements, on: grid, by: inputs.request.resampling.kernel)
        AdjoiningTiles.join(
            &scenes, &placements, on: grid, by: inputs.request.resampling.kernel,
            added: try BandUses(inputs.request).summed.onlyOverTime)
        var rules = try rules(for: layers, maskBuffer: maskBuffer(grid), clip: nil, inputs)
        rules.auxiliaryLayers = try inputs.resolver.auxiliaryLayers(over: grid)
        return (scenes, placements, rules)
    }

    /// Says how the rules that a sheet would choose by itself differ from the mosaic's, with a remedy.
    private static func difference(of sheet: MosaicPlan, from whole: MosaicPlan) -> String? {
        guard sheet.rules.auxiliaryLayers == whole.rules.auxiliaryLayers,
            sheet.rules.models?.mapValues(\.digest) == whole.rules.models?.mapValues(\.digest)
        else { return "a layer or a model has changed since the job began; submit the job again" }
        var names = [\RenderRules.ownBands, \.maskBands, \.loneBands].flatMap { list in
            Set(sheet.rules[keyPath: list] ?? []).symmetricDifference(whole.rules[keyPath: list] ?? [])
        }
        for (ours, theirs) in zip(sheet.layers, whole.renderedLayers)
        where ours.isClasses != theirs.isClasses
            || Set([ours.bandUnit, theirs.bandUnit].compactMap(\.self)).count > 1
        {
            names.append(ours.name)
        }
        return names.min().map {
            "its scenes, such as \(sheet.scenes[0].id), store \($0) as another kind of values or in "
                + "another unit; "
                + "select one kind of scenes with `filter`, or describe them with `product`"
        }
    }

    private static func newPeriod(in sheet: MosaicPlan, of whole: MosaicPlan) -> String? {
        let known = Set((whole.computation.inputPeriods ?? []).map(\.name))
        return sheet.computation.inputPeriods?.first { !known.contains($0.name) }.map {
            "it has scenes for \($0.name), for which the catalogue had none when the job began; submit "
                + "the job again"
        }
    }
}
