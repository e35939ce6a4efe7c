import Basics
import Formats
import Foundation
public import Plans
public import Platform
import Projection
import Render
public import Requests
public import Scenes
import Threads

/// Turns a request into a plan: it resolves the scenes, projects their extents, and calls `Planner`.
public struct JobPlanner {
    private let request: MosaicRequest
    private let providers: SceneProviders
    private let found: FoundFiles
    private let scope: PlanScope
    /// The memory for open files and pixel samples. Scenes, models and shapes reserve their own.
    private static let workingBytes = 12 << 20

    /// - Parameters:
    ///   - providers: the nodes that store the request's files, for files that are not on this machine.
    ///   - signer: signs the URLs of scenes from a catalogue. If it is nil, they are read unsigned.
    /// - Throws: `RequestError` when the request's values make no sense.
    public init(
        _ request: MosaicRequest, providers: SceneProviders = SceneProviders(),
        signer: (any FileSigner)? = nil, scope: PlanScope = .job
    ) throws {
        try request.validate()
        self.scope = scope
        self.request = request
        self.providers = providers
        found = try FoundFiles(of: request, signedBy: signer)
    }

    /// Returns only the plan, for callers that read no pixels.
    public func plan(checkRadiometry: Bool = true) throws -> MosaicPlan {
        try planned(checkRadiometry: checkRadiometry).plan
    }

    /// Makes the plan. Reads headers and a coarse sample of the scenes, no more.
    ///
    /// - Parameters:
    ///   - checkRadiometry: compare metadata with pixels (Radiometry.md, Checking the offset).
    ///   - work: sets how many scenes are inspected concurrently, and receives progress.
    /// - Returns: the plan, and the opener of its input files.
    /// - Throws: an error about the request, a scene or the area; a transient `RasterError` if a source is
    ///   unreachable.
    public func planned(
        checkRadiometry: Bool = true, work: PlanningWork = PlanningWork(threads: MachineSize.cores)
    ) throws -> (plan: MosaicPlan, sources: PlanSources) {
        let draft = try stableDraft(checkRadiometry: checkRadiometry, work: work) {
            if case .job = scope, checkRadiometry { PixelCheck.prefetch(for: request, providers, found) }
        } finish: { draft in
            // The job of a sheet has been checked as a whole, with its sample.
            if case .sheet = scope { return }
            try complete(
                &draft.plan, for: draft.request, from: draft.sources, checkRadiometry: checkRadiometry)
        }
        return (draft.plan, draft.sources)
    }

    /// A plan that gives the job's values, but lacks the colour ranges and warnings that need rendered
    /// samples.
    package struct Draft: Sendable {
        package var plan: MosaicPlan
        package let sources: PlanSources
        /// The request with all its names resolved.
        package let request: MosaicRequest
    }

    /// Plans for a preview. Only the option `type` may need a rendered sample.
    package func draft(work: PlanningWork, checkRadiometry: Bool = true) throws -> Draft {
        try stableDraft(checkRadiometry: checkRadiometry, work: work) { draft in
            let uses = try BandUses(draft.request)
            try draft.plan.describeOutputs(of: draft.request)
            try Self.assignStorage(in: &draft.plan, for: draft.request, from: draft.sources)
            draft.plan.jobWarnings = try Self.warnings(of: draft.plan, draft.request, uses)
        }
    }

    private func stableDraft(
        checkRadiometry: Bool, work: PlanningWork, begin: () -> Void = {},
        finish: (inout Draft) throws -> Void
    )
        throws -> Draft
    {
        try PlanningAttempts.retryUntilStable(
            key: \.plan, files: \.plan.addresses, snapshotTime: work.cache?.snapshotTime
        ) { () -> Draft in
            try MemoryAccount.holding(Self.workingBytes, for: "planning") {
                defer { Cube.clearSampleCache() }
                begin()
                var draft = try attempt(checkRadiometry: checkRadiometry, work: work)
                try finish(&draft)
                return draft
            }
        }
    }

    private func attempt(checkRadiometry: Bool, work: PlanningWork) throws -> Draft {
        if case .sheet(let whole, _, let part) = scope, request.found?.isEmpty == true {
            return Draft(
                plan: try whole.emptySheet(part, each: request.each), sources: PlanSources(), request: request
            )
        }
        try CoordinateSystem.checkDatabase()
        let requestedCRS = try wantedCRS()
        var resolver = SceneResolver(
            request: request, needed: try request.neededBands(), providers: providers, found: found,
            work: work)
        try resolver.readModels()
        let like = try resolver.likeGrid()
        let (found, resolved, warnings, unused) = try resolver.resolved(checkingRadiometry: checkRadiometry)
        var placed = try resolved.measuringWindows(on: found)
        let bands = try placed.neededBands()
        try placed.resampling.checkNames(among: bands.union((placed.layers ?? [:]).keys))
        let groups = try BandGroups(placed)
        for scene in found { try check(scene, has: groups.required(of: Set(scene.bands.keys))) }
        var scenes = try placed.select.order(found).map { found[$0] }
        placed.area = try like.map { try Area(covering: $0.bounds, in: $0.crs) } ?? request.area
        let fields = try JobFields(placed, providers)
        if placed.area != nil || placed.clip != nil || fields != nil || requestedCRS != nil {
            scenes = try ScenePlacement.recentred(
                scenes, for: placed.area, keeping: like?.crs ?? requestedCRS)
        }
        let inputs = ResolvedInputs(request: placed, scenes: scenes, bands: bands, resolver: resolver)
        var plan: MosaicPlan
        switch scope {
        case .sheet(let whole, let area, let part):
            plan = try sheet(inputs, of: whole, area, part)
            plan.jobWarnings = warnings.isEmpty ? nil : warnings
            return Draft(plan: plan, sources: resolver.sources, request: placed)
        case .sample(let grid, let area, let window): plan = try sample(inputs, of: grid, area, window)
        case .job:
            if let fields, try fields.needsZones(on: scenes, bands) {
                plan = try inZones(inputs, fields)
            } else {
                plan = try onOneGrid(inputs, fields, like: like, crs: requestedCRS)
            }
            if fields != nil, plan.rules.areaValues != nil {
                plan.rules.areaValues?.mosaic = try onOneGrid(inputs, nil, like: like, crs: requestedCRS)
                    .areaMosaic
            }
        }
        try plan.checkTime()
        let outside = Set(plan.scenes.indices).subtracting(plan.tasks.lazy.flatMap(\.scenes))
        let names = request.found == nil ? outside.map { plan.scenes[$0].id } : []
        let allUnused = unused + [UnusedInputs(.scene, names, "outside the area")].compactMap(\.self)
        plan.unused = allUnused.isEmpty ? nil : allUnused
        plan.jobWarnings = try warnings + plan.assignLayerMonths()
        return Draft(plan: plan, sources: resolver.sources, request: placed)
    }

    /// Checks a plan against samples of its pixels, and adds its colour ranges and warnings.
    private func complete(
        _ plan: inout MosaicPlan, for request: MosaicRequest, from sources: PlanSources,
        checkRadiometry: Bool
    ) throws {
        if plan.rules.areaValues != nil, !plan.makesTables,
            try OutputLayer.unranged(request).contains(where: { !$0.areaStatistics.isEmpty })
        {
            plan = try plan.estimatingAreaStatistics(from: sources)
        }
        // The plan fixes the colour ranges that the request leaves unspecified.
        let uses = try BandUses(request)
        var first = PixelCheck(plan: plan, request: request, uses: uses, sources: sources)
        let (ranges, samples) = try Self.readSamples(for: first, isChecked: checkRadiometry)
        first.knownSamples = samples
        plan.layers = try OutputLayer.resolve(request, ranges: ranges)
        try plan.describeOutputs(of: request, unlisted: first.bandsWithUnlistedClasses)
        try Self.assignStorage(in: &plan, for: request, from: sources)
        let check = PixelCheck(
            plan: plan, request: request, uses: uses, sources: sources, knownSamples: samples)
        if checkRadiometry { try check.checkTotals() }
        let sampled =
            checkRadiometry
            ? try check.checkClasses() + check.warnings
                + OutputSample.thresholdWarnings(of: plan, from: sources) : []
        plan.jobWarnings = try Self.warnings(of: plan, request, uses, sampled: sampled)
    }

    /// Chooses how the outputs are stored as integers, and checks that against a sample of their values.
    private static func assignStorage(
        in plan: inout MosaicPlan, for request: MosaicRequest, from sources: PlanSources
    )
        throws
    {
        // A function gets its inputs as float32, and `type` applies to its results.
        guard request.function == nil, request.margin == nil else { return }
        var sampled = plan
        sampled.layers = plan.makesTables ? [] : plan.layers.filter(request.checksStorage)
        let values = sampled.layers.isEmpty ? [] : try OutputSample.values(of: sampled, from: sources)
        let stored = try request.assigningStorage(
            to: plan.layers,
            samples: Dictionary(uniqueKeysWithValues: zip(sampled.layers.map(\.name), values)))
        plan.layers = stored.outputs
        plan.jobWarnings = (plan.jobWarnings ?? []) + stored.warnings
    }

    /// Returns all warnings about a job as a whole, or nil if there are none.
    private static func warnings(
        of plan: MosaicPlan, _ request: MosaicRequest, _ uses: BandUses, sampled: [JobWarning] = []
    ) throws -> [JobWarning]? {
        var warnings = plan.jobWarnings ?? []
        warnings += try request.expressionWarnings(for: plan.scenes) + plan.shortSeriesWarnings(by: uses)
        warnings += sampled + plan.gridWarnings(for: request)
        warnings += try [
            plan.trendWarning, plan.referenceWarning, plan.singleDateWarning,
            request.seasonWarning(for: plan.scenes),
            request.changeWarning(for: plan.scenes),
        ].compactMap(\.self)
        return warnings.isEmpty ? nil : warnings
    }

    /// Reads the pixels for the colour ranges and for the check together, because all nodes wait meanwhile.
    private static func readSamples(for check: PixelCheck, isChecked: Bool) throws -> (
        [String: ValueRange], [Band: [Double]]
    ) {
        let found = Monitor<(ranges: [String: ValueRange], samples: [Band: [Double]])>(([:], [:]))
        // The dates of a data cube share their chunks, which are cached only for one reader after the other.
        let bands = isChecked && check.plan.cubeBands.isEmpty ? check.sampledBands : []
        var reads: [@Sendable () throws -> Void] = [
            {
                let outputs = try check.plan.describing(
                    OutputLayer.unranged(check.request), of: check.request)
                let ranges = try SampledRange.ranges(of: outputs, in: check.plan, check.sources)
                found.withLock { $0.ranges = ranges }
            }
        ]
        for band in bands {
            reads.append {
                let numbers = check.numbers(of: band)
                found.withLock { $0.samples[band] = numbers }
            }
        }
        try PlanningWork.overlap(reads, of: bands.map(\.file.address))
        return found.withLock { $0 }
    }

    /// The inputs to planning that are known before the grid is chosen.
    struct ResolvedInputs {
        let request: MosaicRequest
        /// The scenes in plan order.
        let scenes: [Scene]
        let bands: Set<String>
        let resolver: SceneResolver
    }

    private func onOneGrid(
        _ inputs: ResolvedInputs, _ fields: JobFields?, like: Grid?, crs requestedCRS: CRS?
    )
        throws
        -> MosaicPlan
    {
        let bands = inputs.bands
        let request = try fields?.placed(near: inputs.scenes, bands) ?? inputs.request
        let layers = try OutputLayer.resolve(request)
        let area = try JobArea(request, inputs.scenes, bands, clip: providers.clip(of: request))
        let crs =
            try like?.crs ?? requestedCRS ?? ScenePlacement.commonCRS(inputs.scenes, bands, area.degrees)
        var (scenes, placements) = try placed(inputs, layers, in: crs, near: area.degrees, like: like)
        // The longitudes of a reference grid may run up to 360.
        let overlapsScenes = placements.contains { like?.bounds.intersects($0.extent) == true }
        let bounds = try overlapsScenes ? like?.bounds : area.bounds(in: crs, placements)
        let uncutGrid = try Planner.grid(
            request: request, crs: crs, placements: placements,
            area: fields?.widened(bounds, placements) ?? bounds)
        if fields == nil, like == nil { try area.check(uncutGrid, placements) }
        let grid = try area.cut(like ?? uncutGrid)
        scenes.fitConditions(placed: placements, on: grid, by: request.resampling.kernel)
        AdjoiningTiles.join(
            &scenes, &placements, on: grid, by: request.resampling.kernel,
            added: try BandUses(request).summed.onlyOverTime)
        let edge = taskEdge(for: layers, on: grid)
        if fields == nil { try Planner.checkTasks(columns: grid.columns, rows: grid.rows, edge: edge) }
        var rules = try rules(
            for: layers, maskBuffer: maskBuffer(grid), clip: area.clip?.text, inputs)
        rules.auxiliaryLayers = try inputs.resolver.auxiliaryLayers(over: grid)
        let computation = PlanResult.Computation(
            periods: try MosaicPeriod.all(
                of: scenes, request.timeRules, layers: layers, isTable: request.makesTables))
        // Without fields, the whole area is measured as one.
        let tables =
            try fields?.tables(on: grid)
            ?? (request.makesTables ? PlannedTables(.statistics, of: FieldOutlines(covering: grid)) : nil)
        return MosaicPlan(
            grid: grid, scenes: scenes, extents: placements.map(\.extent), layers: layers, rules: rules,
            taskEdge: edge, result: tables.map { .tables($0, computation) } ?? .rasters(computation)
        ).fittedToDepth.fittedToAssembly
    }

    /// Returns the scenes in plan order, and where they lie in the job's CRS.
    ///
    /// - Parameter like: the job's grid, if it does not depend on the scenes.
    func placed(_ inputs: ResolvedInputs, _ layers: [OutputLayer], in crs: CRS, near area: Area?, like: Grid?)
        throws -> ([Scene], [Placement])
    {
        var scenes = inputs.scenes
        if ordersPasses(layers) {
            scenes = Overpasses(scenes).order(scenes, in: crs).map { scenes[$0] }
        }
        try CoordinateSystem.checkOutputs(in: crs)
        var placements = try ScenePlacement.placements(of: scenes, inputs.bands, in: crs, near: area)
        try ScenePlacement.checkAntimeridian(of: crs, area, scenes, inputs.bands)
        if try CoordinateSystem(crs).isGeographic {
            try ScenePlacement.shiftLongitudes(
                &placements, &scenes, to: like?.bounds ?? area?.bounds(in: crs), in: crs)
        }
        return (scenes, placements)
    }

    func taskEdge(for layers: [OutputLayer], on grid: Grid) -> Int {
        let largest =
            layers.count > TaskDepth.manyOutputs
            ? Grid.blockEdge : request.makesTables ? JobFields.maxTaskEdge : .max
        return min(largest, Planner.taskEdge(columns: grid.columns, rows: grid.rows))
    }

    /// Plans zonal statistics in which each field is measured on the grid of its own scenes.
    private func inZones(_ inputs: ResolvedInputs, _ fields: JobFields) throws -> MosaicPlan {
        let request = inputs.request
        let scenes = inputs.scenes
        let layers = try OutputLayer.resolve(request)
        var fieldsRequest = request
        let area = try fields.area(within: Area(west: -180, south: -90, east: 180, north: 90))
        fieldsRequest.area = area
        let clip = try JobArea(fieldsRequest, scenes, inputs.bands, clip: providers.clip(of: request)).clip
        var zoning = try FieldZoning(request, fields, scenes, inputs.bands)
        let periods = try MosaicPeriod.all(of: scenes, request.timeRules, layers: layers, isTable: true)
        // Periods must share a grid if they share a row of a pixel table, fill each other's gaps, or form the
        // chunks of a function.
        let arePeriodsIndependent =
            request.pixels != true && request.fill == nil && request.function == nil && request.margin == nil
        let zones = try zoning.zones(
            for: arePeriodsIndependent ? periods : nil,
            clip: clip, ordersPasses: ordersPasses(layers),
            maskBuffer: maskBuffer)
        let map = try zoning.map(of: area)
        var rules = try rules(for: layers, maskBuffer: 0, clip: clip?.text, inputs)
        rules.auxiliaryLayers = try inputs.resolver.auxiliaryLayers(over: map.grid)
        let note =
            "some table rows combine scenes with different pixel grids, so these scenes "
            + "are resampled (see `resampling`)"
        let tables = try fields.tables(on: map.grid, zones: zones, notes: zoning.resamples ? [note] : [])
        return MosaicPlan(
            grid: map.grid, scenes: scenes, extents: map.extents, layers: layers, rules: rules,
            taskEdge: JobFields.maxTaskEdge, result: .tables(tables, .init(periods: periods)))
    }

    private func check(_ scene: Scene, has bands: Set<String>) throws {
        for name in bands.sorted() where scene.bands[name] == nil {
            throw EngineError(
                "scene \(scene.id) has no band \(name), which the indices need; it has "
                    + scene.bands.keys.sorted().joined(separator: ", ")
                    + ". Remove the scene, assign the band with `bands`, or choose another index")
        }
    }

    /// - Throws: `RequestError` if PROJ does not know the requested CRS.
    private func wantedCRS() throws -> CRS? {
        do {
            return try request.crs.map { try CoordinateSystem(text: $0).crs }
        } catch let error as RasterError {
            throw RequestError("`crs`: \(error)")
        }
    }

    /// Returns whether the scenes of each overpass are sorted by priority. A composite that selects among all
    /// scenes keeps the order of its compositing method.
    private func ordersPasses(_ layers: [OutputLayer]) -> Bool {
        request.select.countsPasses || layers.allSatisfy(\.isOverTime)
    }

    func rules(
        for layers: [OutputLayer], maskBuffer: Double, clip: String?, _ inputs: ResolvedInputs
    )
        throws -> RenderRules
    {
        let request = inputs.request
        let customBands = inputs.request.storedBands
        // The values of a custom mask file, including those that the request names, are read as classes.
        let mask = request.maskFile == nil ? request.mask : .automatic
        var rules = RenderRules(
            select: request.select, mask: mask, maskBuffer: maskBuffer,
            clamp: request.clamp, resampling: request.resampling.kernel, averaging: request.averaging,
            clip: clip,
            provenance: request.provenance, guide: try GuideIndex(of: request))
        rules.condition = try SceneCondition(of: request)
        rules.ownBands = customBands.isEmpty ? nil : customBands
        rules.models = inputs.resolver.models
        rules.areas = AreaRules(of: request)
        rules.statistics = request.statistics.map { names in
            FieldStatistic.allCases.filter { names.contains($0.rawValue) }
        }
        let masks = inputs.bands.filter { name in
            inputs.scenes.contains { $0.bands[name]?.isRawQualityBand == true }
        }
        rules.maskBands = masks.isEmpty ? nil : masks.sorted()
        let formulas =
            layers.map(\.formula) + [rules.guide?.formula, rules.condition?.formula].compactMap(\.self)
        if formulas.contains(where: { $0.operations.contains(.seasonDay) }) {
            rules.season = SeasonStart(of: request, scenes: inputs.scenes)
        }
        rules.time = request.timeRules(for: layers)
        if layers.contains(where: { !$0.areaStatistics.isEmpty }) { rules.areaValues = AreaValues() }
        rules.keepsOrder = !ordersPasses(layers) && layers.contains(where: \.isOverTime) ? true : nil
        return rules
    }

    /// The mask buffer in pixels of the job grid at its centre.
    func maskBuffer(_ grid: Grid) throws -> Double {
        guard request.maskBuffer > 0 else { return 0 }
        let system = try CoordinateSystem(grid.crs)
        guard !system.isGeographic else {
            throw EngineError(
                "`mask_buffer` needs a CRS in metres, but \(grid.crs) is in degrees; add `crs=EPSG:…`")
        }
        let pixels = request.maskBuffer / (grid.pixelWidth * system.metresPerUnit * (try Self.scale(grid)))
        guard pixels <= 512 else {
            throw EngineError(
                "`mask_buffer` \(request.maskBuffer) is \(pixels.rounded()) pixels in this "
                    + "mosaic; the limit is 512 pixels"
            )
        }
        return pixels
    }

    /// Returns the ground metres per CRS metre at the grid's centre, such as 0.5 for Web Mercator at 60° N.
    /// It returns 1 for UTM, whose 0.04 % would only push a buffer past an integer pixel count.
    private static func scale(_ grid: Grid) throws -> Double {
        let centre = grid.bounds.centre
        let reach = 1000 / (try CoordinateSystem(grid.crs).metresPerUnit)
        var x = [centre.x, centre.x + reach]
        var y = [centre.y, centre.y]
        try CoordinateTransform(from: grid.crs, to: .wgs84).transform(x: &x, y: &y)
        let degree = 111_195.0  // on a sphere of 6371 km
        let east = (x[1] - x[0]).remainder(dividingBy: 360) * degree * cos(y[0] * .pi / 180)
        let scale = (east * east + (y[1] - y[0]) * (y[1] - y[0]) * degree * degree).squareRoot() / 1000
        return scale.isFinite && abs(scale - 1) > 0.02 ? scale : 1
    }
}

extension MosaicPlan {
    /// The addresses of all files that the tasks read.
    package var addresses: Set<String> {
        Set(scenes.flatMap(\.addresses) + auxiliaryBands.flatMap(\.addresses))
    }
}
