import Basics
import Requests

/// Keeps the JSON of released plans, in which optional keys tell what a plan produces. Nodes identify a plan
/// by the hash of these bytes, and open the plans of all earlier releases.
extension MosaicPlan: Codable {
    private enum CodingKeys: String, CodingKey {
        case grid, scenes, extents, rules, taskEdge, tasks, jobWarnings, unused
        case layers = "indices"
    }

    /// - Throws: `PlanError` if the keys describe no `PlanResult`.
    public init(from decoder: any Decoder) throws {
        let keys = try decoder.container(keyedBy: CodingKeys.self)
        grid = try keys.decode(Grid.self, forKey: .grid)
        scenes = try keys.decode([Scene].self, forKey: .scenes)
        extents = try keys.decode([Bounds].self, forKey: .extents)
        layers = try keys.decode([OutputLayer].self, forKey: .layers)
        rules = try keys.decode(RenderRules.self, forKey: .rules)
        taskEdge = try keys.decode(Int.self, forKey: .taskEdge)
        tasks = try keys.decode([MosaicTask].self, forKey: .tasks)
        jobWarnings = try keys.decodeIfPresent([JobWarning].self, forKey: .jobWarnings)
        unused = try keys.decodeIfPresent([UnusedInputs].self, forKey: .unused)
        result = try StoredResult(from: decoder).result()
    }

    /// - Throws: `PlanError` for chunks, which have no stored form.
    public func encode(to encoder: any Encoder) throws {
        var keys = encoder.container(keyedBy: CodingKeys.self)
        try keys.encode(grid, forKey: .grid)
        try keys.encode(scenes, forKey: .scenes)
        try keys.encode(extents, forKey: .extents)
        try keys.encode(layers, forKey: .layers)
        try keys.encode(rules, forKey: .rules)
        try keys.encode(taskEdge, forKey: .taskEdge)
        try keys.encode(tasks, forKey: .tasks)
        try keys.encodeIfPresent(jobWarnings, forKey: .jobWarnings)
        try keys.encodeIfPresent(unused, forKey: .unused)
        try StoredResult(result).encode(to: encoder)
    }
}

/// The keys that a `PlanResult` adds to the object of its plan.
private struct StoredResult: Codable {
    var periods: [MosaicPeriod]?
    var fields: StoredFields?
    var zones: [StoredZone]?
    var function: StoredFunction?
    /// The overview of a function's sheets has this key in `function` instead.
    var overview: StoredOverview?

    init(_ result: PlanResult) throws {
        switch result {
        case .rasters(let computation): store(computation)
        case .tables(let tables, let computation):
            store(computation)
            fields = StoredFields(outlines: tables.fields, kind: tables.kind)
            zones = tables.zones.isEmpty ? nil : tables.zones.map { StoredZone($0, kind: tables.kind) }
        case .overview(let computation, let sheets):
            store(computation)
            let stored = StoredOverview(side: sheets.side, scale: sheets.scale, sheets: sheets.digest)
            if function == nil { overview = stored } else { function?.overview = stored }
        case .chunks: throw PlanError("the plan of a function's input cannot be stored")
        }
    }

    private mutating func store(_ computation: PlanResult.Computation) {
        switch computation {
        case .mosaic: break
        case .series(let series): periods = series
        case .function(let planned): function = StoredFunction(planned: planned)
        }
    }

    /// - Throws: `PlanError` for a combination of keys that no release writes.
    func result() throws -> PlanResult {
        guard function == nil || periods == nil else {
            throw PlanError("the plan has both a function and periods")
        }
        let computation = function.map { .function($0.planned) } ?? PlanResult.Computation(periods: periods)
        guard let fields else {
            guard zones == nil else { throw PlanError("the plan has zones, but no fields") }
            guard let overview = function?.overview ?? overview else { return .rasters(computation) }
            return .overview(
                computation, .init(side: overview.side, scale: overview.scale, digest: overview.sheets))
        }
        guard function?.overview == nil, overview == nil else {
            throw PlanError("the plan has both an overview and fields")
        }
        guard zones?.isEmpty != true else { throw PlanError("the plan has an empty list of zones") }
        guard (zones ?? []).allSatisfy({ $0.fields.kind == fields.kind }) else {
            throw PlanError("the plan's zones make different kinds of tables")
        }
        let tables = PlannedTables(fields.kind, of: fields.outlines, zones: zones?.map(\.zone) ?? [])
        return .tables(tables, computation)
    }
}

/// Outlines, with the kind of their table as one more key.
private struct StoredFields {
    let outlines: FieldOutlines
    let kind: PlannedTables.Kind
}

extension StoredFields: Codable {
    private enum CodingKeys: String, CodingKey { case listsPixels, sumsArea }

    init(from decoder: any Decoder) throws {
        let keys = try decoder.container(keyedBy: CodingKeys.self)
        outlines = try FieldOutlines(from: decoder)
        kind =
            try keys.decodeIfPresent(Bool.self, forKey: .listsPixels) == true
            ? .pixels : keys.contains(.sumsArea) ? .areaSums : .statistics
    }

    func encode(to encoder: any Encoder) throws {
        try outlines.encode(to: encoder)
        var keys = encoder.container(keyedBy: CodingKeys.self)
        if kind == .pixels { try keys.encode(true, forKey: .listsPixels) }
        if kind == .areaSums { try keys.encode(true, forKey: .sumsArea) }
    }
}

/// A zone, whose fields repeat the kind of the table.
private struct StoredZone: Codable {
    let grid: Grid
    let scenes: [Int]
    let extents: [Bounds]
    let rows: [Int]
    let fields: StoredFields
    let maskBuffer: Double
    let periods: [String]?

    init(_ zone: FieldZone, kind: PlannedTables.Kind) {
        grid = zone.grid
        scenes = zone.scenes
        extents = zone.extents
        rows = zone.rows
        fields = StoredFields(outlines: zone.fields, kind: kind)
        maskBuffer = zone.maskBuffer
        periods = zone.periods
    }

    var zone: FieldZone {
        var zone = FieldZone(
            grid: grid, scenes: scenes, extents: extents, rows: rows, fields: fields.outlines,
            maskBuffer: maskBuffer)
        zone.periods = periods
        return zone
    }
}

/// A function, with the sheets of an overview as one more key.
private struct StoredFunction {
    let planned: PlannedFunction
    var overview: StoredOverview?
}

extension StoredFunction: Codable {
    private enum CodingKeys: String, CodingKey { case overview }

    init(from decoder: any Decoder) throws {
        let keys = try decoder.container(keyedBy: CodingKeys.self)
        planned = try PlannedFunction(from: decoder)
        overview = try keys.decodeIfPresent(StoredOverview.self, forKey: .overview)
    }

    func encode(to encoder: any Encoder) throws {
        try planned.encode(to: encoder)
        var keys = encoder.container(keyedBy: CodingKeys.self)
        try keys.encodeIfPresent(overview, forKey: .overview)
    }
}

private struct StoredOverview: Codable {
    let side, scale: Int
    let sheets: String
}
