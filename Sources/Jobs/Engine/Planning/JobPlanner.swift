public import Blobs
import Foundation
public import Mosaic
public import Raster
public import Scenes
import Threads

/// A job ready to run: what was asked, the plan made of it, and the key of each task.
public struct RenderPlan: Sendable {
    public let request: MosaicRequest
    public let plan: MosaicPlan
    /// In task order.
    public let keys: [ContentHash]
    /// Of the engine that runs the tasks.
    let fingerprint: String
    /// The ways to the plan's files; no part of any key.
    public let sources: any SourceOpener
    private let need: Lazy<MemoryNeed>
    /// Is set if `keys` came with the plan.
    private var verifier: Lazy<TaskKeys>?

    /// - Parameters:
    ///   - fingerprint: of the engine that will run the tasks; part of their keys.
    ///   - sources: the ways to the files, as planning found them.
    public init(
        request: MosaicRequest, plan: MosaicPlan, fingerprint: String,
        sources: any SourceOpener = SourceLocations()
    ) {
        self.init(
            request, plan, fingerprint, sources,
            keys: plan.tasks.map(TaskKeys(of: plan, fingerprint: fingerprint).key))
    }

    /// Takes the keys of another node. Each is verified before its task is rendered.
    init(
        request: MosaicRequest, plan: MosaicPlan, fingerprint: String, sources: any SourceOpener,
        givenKeys: [ContentHash]
    ) {
        self.init(request, plan, fingerprint, sources, keys: givenKeys)
        verifier = Lazy { TaskKeys(of: plan, fingerprint: fingerprint) }
    }

    private init(
        _ request: MosaicRequest, _ plan: MosaicPlan, _ fingerprint: String, _ sources: any SourceOpener,
        keys: [ContentHash]
    ) {
        (self.request, self.plan, self.fingerprint, self.sources, self.keys) = (
            request, plan, fingerprint, sources, keys
        )
        need = Lazy { MemoryNeed(plan, png: request.png) }
    }

    /// What the job takes of a machine's memory.
    public var memoryNeed: MemoryNeed { need.value }

    /// - Throws: `EngineError` if a task's result would be stored under the key of other pixels.
    func verifyKey(ofTask number: Int) throws {
        guard let verifier, verifier.value.key(of: plan.tasks[number]) != keys[number] else { return }
        throw EngineError("task \(number) does not match its key in the plan; submit the job again")
    }

    /// Names the job: equal requests over equal scenes have equal names.
    public var identity: ContentHash {
        let periods = (plan.periods ?? []).flatMap { Array($0.name.utf8) }
        return ContentHash(of: keys.flatMap(\.bytes) + periods)
    }

    /// The mosaic of one period as a job of its own (`MosaicPlan.mosaic`), and the numbers that its tasks
    /// have in this job.
    public func mosaic(_ number: Int) -> (job: RenderPlan, tasks: [Int]) {
        guard plan.periods != nil else { return (self, Array(keys.indices)) }
        let (part, tasks) = plan.mosaic(number)
        return (RenderPlan(request, part, fingerprint, sources, keys: tasks.map { keys[$0] }), tasks)
    }
}

/// From a request to a plan: finds the scenes, asks PROJ where they lie, and lets `Planner` decide.
public struct JobPlanner {
    private let request: MosaicRequest
    private let owners: SceneOwners
    private let found: FoundFiles
    /// The memory for open files and pixel samples. Scenes, models and shapes reserve their own.
    private static let workingBytes = 12 << 20

    /// - Parameters:
    ///   - owners: the nodes on whose disks the request's files lie, where that is not this machine.
    ///   - signer: of the files of found scenes; nil: they are read as they stand.
    /// - Throws: `RequestError` when the request's values make no sense.
    public init(
        _ request: MosaicRequest, owners: SceneOwners = SceneOwners(), signer: (any FileSigner)? = nil
    ) throws {
        try request.validate()
        (self.request, self.owners) = (request, owners)
        found = try FoundFiles(of: request, signedBy: signer)
    }

    /// The plan alone, for whoever reads no pixel of it.
    public func plan(checkRadiometry: Bool = true) throws -> MosaicPlan {
        try planned(checkRadiometry: checkRadiometry).plan
    }

    /// Makes the plan. Reads headers and a coarse sample of the scenes, no more.
    ///
    /// - Parameters:
    ///   - checkRadiometry: compare metadata with pixels (Radiometry.md, Guard).
    ///   - work: how many scenes are looked at side by side, and who is told.
    /// - Returns: the plan, and the ways to its files.
    /// - Throws: a sentence about the request, a scene or the area; a `RasterError` that `passes` when a
    ///   source cannot be reached now.
    public func planned(
        checkRadiometry: Bool = true, work: PlanningWork = PlanningWork(threads: MachineSize.cores)
    ) throws -> (plan: MosaicPlan, sources: PlanSources) {
        try PlanningAttempts.settled(key: \.plan, files: \.plan.addresses) {
            try MemoryAccount.holding(Self.workingBytes, for: "planning") {
                try attempt(checkRadiometry: checkRadiometry, work: work)
            }
        }
    }

    private func attempt(checkRadiometry: Bool, work: PlanningWork) throws -> (
        plan: MosaicPlan, sources: PlanSources
    ) {
        try CoordinateSystem.checkRegister()
        defer { Cube.endLooks() }
        let named = try wantedCRS()
        var resolver = SceneResolver(
            request: request, needed: try request.neededBands(), owners: owners, found: found, work: work)
        let models = try resolver.readModels()
        let like = try resolver.likeGrid()
        let (found, warnings, ownBands) = try resolver.resolved(checkingRadiometry: checkRadiometry)
        var placed = try request.reading(own: ownBands).calling(models).measuringWindows(on: found)
        let bands = try placed.neededBands()
        let groups = try BandGroups(placed)
        for scene in found { try check(scene, has: groups.required(of: Set(scene.bands.keys))) }
        let scenes = try placed.select.order(found).map { found[$0] }
        placed.area = try like.map { try Area(covering: $0.bounds, in: $0.crs) } ?? request.area
        let fields = try JobFields(placed, owners)
        let given = Given(
            request: placed, scenes: scenes, bands: bands, ownBands: ownBands, models: models,
            resolver: resolver)
        var plan: MosaicPlan
        if let fields, try FieldZoning.isNeeded(for: placed, scenes, bands) {
            plan = try inZones(given, fields)
        } else {
            plan = try onOneGrid(given, fields, like: like, crs: named)
        }
        let request = placed
        try plan.checkTime()
        let sources = resolver.sources
        // What the request leaves open of the ranges of colours is the plan's from here on.
        let ranges = try SampledRange.ranges(of: SpectralIndex.unranged(request), in: plan, sources)
        plan.indices = try SpectralIndex.resolve(request, ranges: ranges)
        let uses = try BandUses(request)
        plan.describeOutputs(by: uses)
        let check = PixelCheck(plan: plan, request: request, uses: uses, sources: sources)
        var all = try warnings + request.expressionWarnings() + plan.shortSeries(by: uses)
        if checkRadiometry {
            all +=
                try check.checkClasses() + check.warnings
                + OutputSample.thresholdWarnings(of: plan, from: sources)
        }
        all += plan.gridWarnings(for: request)
        all += try [
            plan.trendWarning, plan.referenceWarning, request.seasonWarning(for: plan.scenes),
            request.changeWarning(for: plan.scenes),
        ].compactMap(\.self)
        plan.jobWarnings = all.isEmpty ? nil : all
        return (plan, sources)
    }

    /// What is known before a grid is.
    private struct Given {
        let request: MosaicRequest
        /// In plan order.
        let scenes: [Scene]
        let bands: Set<String>
        let ownBands: [String]
        let models: [String: PlannedModel]?
        let resolver: SceneResolver
    }

    private func onOneGrid(_ given: Given, _ fields: JobFields?, like: Grid?, crs named: CRS?) throws
        -> MosaicPlan
    {
        var scenes = given.scenes
        let (bands, request) = (given.bands, try fields?.placed(near: scenes, given.bands) ?? given.request)
        let indices = try SpectralIndex.resolve(request)
        let area = try JobArea(request, scenes, bands, clip: owners.clip(of: request))
        let crs = try like?.crs ?? named ?? ScenePlacement.commonCRS(scenes, bands, area.degrees)
        if ordersPasses(indices) {
            scenes = Overpasses(scenes).order(scenes, in: crs).map { scenes[$0] }
        }
        try CoordinateSystem.checkOutputs(in: crs)
        var placements = try ScenePlacement.placements(of: scenes, bands, in: crs, near: area.degrees)
        try ScenePlacement.checkSeam(of: crs, area.degrees, scenes, bands)
        if try CoordinateSystem(crs).isGeographic {
            try ScenePlacement.turn(
                &placements, &scenes, to: like?.bounds ?? area.degrees?.bounds(in: crs), in: crs)
        }
        // The degrees of a given grid may be counted up to 360.
        let isMet = placements.contains { like?.bounds.intersects($0.extent) == true }
        let bounds = try isMet ? like?.bounds : area.bounds(in: crs, placements)
        let wide = try Planner.grid(
            request: request, crs: crs, placements: placements,
            area: fields?.widened(bounds, placements) ?? bounds)
        if fields == nil, like == nil { try area.check(wide, placements) }
        let grid = try area.cut(like ?? wide)
        if request.resampling != .nearest { AdjoiningTiles.join(&scenes, &placements, on: grid) }
        let largest =
            indices.count > TaskDepth.manyOutputs
            ? MosaicPlan.blockEdge : request.makesTables ? JobFields.largestEdge : .max
        let edge = min(largest, Planner.taskEdge(columns: grid.columns, rows: grid.rows))
        if fields == nil { try Planner.checkTasks(columns: grid.columns, rows: grid.rows, edge: edge) }
        var rules = try rules(
            for: indices, maskBuffer: maskBuffer(grid), clip: area.clip?.text, given)
        rules.layers = try given.resolver.layers(over: grid)
        return MosaicPlan(
            grid: grid, scenes: scenes, extents: placements.map(\.extent), indices: indices, rules: rules,
            taskEdge: edge,
            periods: try MosaicPeriod.all(
                of: scenes, request.timeRules, indices: indices, isTable: request.makesTables),
            fields: try fields?.outlines(on: grid)
                ?? (request.makesTables ? FieldOutlines(covering: grid) : nil)
        ).fittedToDepth
    }

    /// A table whose fields are measured on the grids of their own scenes.
    private func inZones(_ given: Given, _ fields: JobFields) throws -> MosaicPlan {
        let (request, scenes) = (given.request, given.scenes)
        let indices = try SpectralIndex.resolve(request)
        var around = request
        let area = try fields.area(within: Area(west: -180, south: -90, east: 180, north: 90))
        around.area = area
        let clip = try JobArea(around, scenes, given.bands, clip: owners.clip(of: request)).clip
        var zoning = try FieldZoning(request, fields, scenes, given.bands)
        let periods = try MosaicPeriod.all(of: scenes, request.timeRules, indices: indices, isTable: true)
        // A row of pixels has all periods, and filled periods need each other.
        let areApart = request.pixels != true && request.fill == nil
        let zones = try zoning.zones(
            for: areApart ? periods : nil,
            clip: clip, ordersPasses: ordersPasses(indices),
            maskBuffer: maskBuffer)
        let map = try zoning.map(of: area)
        var rules = try rules(for: indices, maskBuffer: 0, clip: clip?.text, given)
        rules.layers = try given.resolver.layers(over: map.grid)
        var outlines = try fields.outlines(on: map.grid, zones: zones)
        if zoning.resamples {
            outlines.notes.append("scenes of one row lie on several grids, and are resampled (`resampling`)")
        }
        return MosaicPlan(
            grid: map.grid, scenes: scenes, extents: map.extents, indices: indices, rules: rules,
            taskEdge: JobFields.largestEdge,
            periods: periods, fields: outlines, zones: zones)
    }

    private func check(_ scene: Scene, has bands: Set<String>) throws {
        for name in bands.sorted() where scene.bands[name] == nil {
            throw EngineError(
                "scene \(scene.id) has no band \(name), which the indices need; it has "
                    + scene.bands.keys.sorted().joined(separator: ", ")
                    + ". Remove the scene, assign the band with `bands`, or choose another index")
        }
    }

    /// - Throws: `RequestError` when the request names a system that PROJ does not know.
    private func wantedCRS() throws -> CRS? {
        do {
            return try request.crs.map { try CoordinateSystem(text: $0).crs }
        } catch let error as RasterError {
            throw RequestError("`crs`: \(error)")
        }
    }

    /// Whether the plan has the scenes of each pass in the order in which they count. A composite that picks
    /// among all scenes keeps the order of its rule.
    private func ordersPasses(_ indices: [SpectralIndex]) -> Bool {
        request.select.countsPasses || indices.allSatisfy(\.isOverTime)
    }

    private func rules(for indices: [SpectralIndex], maskBuffer: Double, clip: String?, _ given: Given)
        throws -> RenderRules
    {
        let (request, ownBands) = (given.request, given.ownBands)
        // The numbers of an own mask count as classes, those that the request names among them.
        let mask = request.maskFile == nil ? request.mask : .automatic
        var rules = RenderRules(
            select: request.select, mask: mask, maskBuffer: maskBuffer,
            clamp: request.clamp, resampling: request.resampling, averaging: request.averaging, clip: clip,
            provenance: request.provenance, guide: try GuideIndex(of: request))
        rules.condition = try SceneCondition(of: request)
        rules.ownBands = ownBands.isEmpty ? nil : ownBands
        (rules.models, rules.areas) = (given.models, AreaRules(of: request))
        let masks = given.bands.filter { name in given.scenes.contains { $0.bands[name]?.isMask == true } }
        rules.maskBands = masks.isEmpty ? nil : masks.sorted()
        let formulas =
            indices.map(\.formula) + [rules.guide?.formula, rules.condition?.formula].compactMap(\.self)
        if formulas.contains(where: { $0.operations.contains(.seasonDay) }) {
            rules.season = SeasonStart(of: request, scenes: given.scenes)
        }
        rules.time = request.timeRules(for: indices)
        rules.keepsOrder = !ordersPasses(indices) && indices.contains(where: \.isOverTime) ? true : nil
        return rules
    }

    /// The mask buffer in pixels of the job grid at its centre.
    private func maskBuffer(_ grid: Grid) throws -> Double {
        guard request.maskBuffer > 0 else { return 0 }
        let system = try CoordinateSystem(grid.crs)
        guard !system.isGeographic else {
            throw EngineError(
                "`mask_buffer` needs a coordinate system in metres, but \(grid.crs) is in "
                    + "degrees; add `crs=EPSG:…`")
        }
        let pixels = request.maskBuffer / (grid.pixelWidth * system.metresPerUnit * (try Self.scale(grid)))
        guard pixels <= 512 else {
            throw EngineError(
                "`mask_buffer` \(request.maskBuffer) is \(pixels.rounded()) pixels in this "
                    + "mosaic; the limit is 512"
            )
        }
        return pixels
    }

    /// Metres on the ground for a metre of the grid's system at its centre: 0.5 for web mercator at 60°
    /// north. 1 for UTM, whose own 0.04 % would only move the edge of whole numbers of pixels.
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
    /// Those of all files that its tasks read.
    fileprivate var addresses: Set<String> {
        Set((scenes.flatMap(\.allBands) + layers).flatMap(\.files).map(\.address))
    }
}
