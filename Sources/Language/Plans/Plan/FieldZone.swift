/// The fields of a table that are measured on one grid, where the job's scenes lie on several
/// (ZonalStatistics.md, Which grid). To its tasks a zone is the plan.
public struct FieldZone: Codable, Hashable, Sendable {
    public var grid: Grid
    /// Indices into the plan's scenes, in the order in which they are laid here.
    public var scenes: [Int]
    /// Of each of these, in the grid's system.
    public var extents: [Bounds]
    /// Numbers of its fields among those of the plan, ascending.
    public var rows: [Int]
    /// The same in pixels of the grid, without names.
    public var fields: FieldOutlines
    /// Pixels of the grid by which masked areas grow.
    public var maskBuffer: Double
    /// The names of the periods in which its fields are measured here; nil: all.
    public var periods: [String]?

    public init(
        grid: Grid, scenes: [Int], extents: [Bounds], rows: [Int], fields: FieldOutlines, maskBuffer: Double
    ) {
        (self.grid, self.scenes, self.extents) = (grid, scenes, extents)
        (self.rows, self.fields, self.maskBuffer) = (rows, fields, maskBuffer)
    }

    func counts(in period: String?) -> Bool { periods?.contains(period ?? "") ?? true }

    /// The zone with some of the plan's scenes alone, under their new numbers.
    func renumbered(_ places: [Int: Int]) -> FieldZone {
        var zone = self
        zone.extents = zip(scenes, extents).filter { places[$0.0] != nil }.map(\.1)
        zone.scenes = scenes.compactMap { places[$0] }
        return zone
    }
}

extension MosaicPlan {
    /// The plan as the tasks of a zone see it: with that zone's grid, extents and fields. Scenes and tasks
    /// keep their numbers. The plan itself for nil, the zone of all tasks where there are none.
    public func zone(_ number: Int?) -> MosaicPlan {
        guard let number, let zone = zones?[number] else { return self }
        var plan = self
        (plan.grid, plan.fields, plan.zones, plan.rules.maskBuffer) = (
            zone.grid, zone.fields, nil, zone.maskBuffer
        )
        plan.extents = Array(repeating: .nowhere, count: scenes.count)
        for (scene, extent) in zip(zone.scenes, zone.extents) { plan.extents[scene] = extent }
        return plan
    }

    /// The plan of each zone; the plan alone where it has none.
    public var zonePlans: [MosaicPlan] { zones?.indices.map(zone) ?? [self] }

    /// The grid of which a task's window is a part.
    public func grid(of task: MosaicTask) -> Grid { task.zone.flatMap { zones?[$0].grid } ?? grid }

    /// For each field its zone, 0 where the plan has none, and its number there; nil: no scene touches it.
    public func fieldPlaces(ofMosaic mosaic: Int) -> [(zone: Int, field: Int)?] {
        let count = fields?.count ?? 0
        guard let zones else { return (0..<count).map { (0, $0) } }
        var places = [(zone: Int, field: Int)?](repeating: nil, count: count)
        for (number, zone) in zones.enumerated() where zone.counts(in: periods?[mosaic].name) {
            for (field, row) in zone.rows.enumerated() { places[row] = (number, field) }
        }
        return places
    }

    /// The coordinate systems in which pixels are made, each once.
    public var systems: [CRS] {
        var seen: Set<CRS> = []
        return (zones?.map(\.grid.crs) ?? [grid.crs]).filter { seen.insert($0).inserted }
    }

    /// - Parameter check: throws for a grid that cannot be.
    /// - Throws: `PlanError` when no planner makes these zones.
    func checkZones(by check: (Grid) throws -> Void) throws {
        guard let zones else { return }
        let names = Set(zones.flatMap { $0.periods ?? [] } + [""])
        var isSound = Set(names.map { name in zones.map { $0.counts(in: name) } }).allSatisfy { counts in
            let rows = zip(zones, counts).filter(\.1).flatMap(\.0.rows)
            return Set(rows).count == rows.count
        }
        for zone in zones {
            try check(zone.grid)
            let reach = 1e15 * min(zone.grid.pixelWidth, zone.grid.pixelHeight)
            isSound =
                isSound && zone.rows == zone.rows.sorted()
                && zone.rows.allSatisfy((0..<(fields?.count ?? 0)).contains)
                && zone.rows.count == zone.fields.count
                && (zone.fields.columns, zone.fields.rows) == (zone.grid.columns, zone.grid.rows)
                && zone.fields.listsPixels == fields?.listsPixels && (0...512).contains(zone.maskBuffer)
                && zone.scenes.count == zone.extents.count && Set(zone.scenes).count == zone.scenes.count
                && zone.scenes.allSatisfy(scenes.indices.contains)
                && zone.extents.allSatisfy {
                    !$0.isEmpty && max(abs($0.left), abs($0.right), abs($0.bottom), abs($0.top)) < reach
                }
        }
        guard isSound, fields != nil, !zones.isEmpty else {
            throw PlanError("the plan's fields have invalid grids")
        }
    }
}

extension Bounds {
    /// The extent of a scene that lies on other grids: it touches nothing.
    static let nowhere = Bounds(left: 1e30, bottom: 1e30, right: -1e30, top: -1e30)
}
