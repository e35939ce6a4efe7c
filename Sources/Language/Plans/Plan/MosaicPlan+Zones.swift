public import Basics

/// Gives each zone of a plan a plan of its own, and validates the zones.
extension MosaicPlan {
    /// The zones, which are groups of fields on one grid. It is empty if all tasks use the plan's grid.
    public var zones: [FieldZone] {
        switch result {
        case .rasters, .overview: []
        case .tables(let tables, _): tables.zones
        case .chunks(let zones, _): zones
        }
    }

    /// Whether tasks use the grids of their zones instead of the plan's grid.
    public var hasZones: Bool { !zones.isEmpty }

    /// Returns the plan with a zone's grid, extents and fields, or unchanged for nil. Scenes and tasks keep
    /// their numbers.
    public func zone(_ number: Int?) -> MosaicPlan {
        guard let number, hasZones else { return self }
        let zone = zones[number]
        var plan = self
        switch result {
        case .tables(let tables, let computation):
            plan.result = .tables(PlannedTables(tables.kind, of: zone.fields), computation)
        case .rasters, .overview, .chunks: plan.result = .rasters(computation)
        }
        plan.grid = zone.grid
        plan.rules.maskBuffer = zone.maskBuffer
        plan.extents = Array(repeating: .nowhere, count: scenes.count)
        for (scene, extent) in zip(zone.scenes, zone.extents) { plan.extents[scene] = extent }
        return plan
    }

    /// One plan per zone, or just this plan if it has no zones.
    public var zonePlans: [MosaicPlan] { hasZones ? zones.indices.map(zone) : [self] }

    /// The grids on which tasks render: that of each zone, or just the plan's.
    public var taskGrids: [Grid] { hasZones ? zones.map(\.grid) : [grid] }

    /// The grid of which a task's window is a part.
    public func grid(of task: MosaicTask) -> Grid {
        guard let zone = task.zone, hasZones else { return grid }
        return zones[zone].grid
    }

    /// Returns the fields on the grid of a zone, or on the plan's grid for nil. Only tables have any.
    func fields(inZone number: Int?) -> FieldOutlines? {
        guard case .tables(let tables, _) = result else { return nil }
        guard let number, !tables.zones.isEmpty else { return tables.fields }
        return tables.zones[number].fields
    }

    /// Returns the indices among the plan's fields of those that touch a task, in ascending order.
    public func fieldNumbers(of task: MosaicTask) -> [Int] {
        let inZone = fields(of: task)?.fields(in: task.window) ?? []
        guard let zone = task.zone, hasZones else { return inZone }
        let rows = zones[zone].rows
        return inZone.map { rows[$0] }
    }

    /// Restricts the zones to some scenes, given a map from old to new scene indices.
    mutating func renumberScenesOfZones(_ numbers: [Int: Int]) {
        let renumbered = zones.map { $0.renumbered(numbers) }
        switch result {
        case .rasters, .overview: break
        case .tables(let tables, let computation):
            result = .tables(PlannedTables(tables.kind, of: tables.fields, zones: renumbered), computation)
        case .chunks(_, let periods): result = .chunks(renumbered, periods: periods)
        }
    }

    /// Returns each field's zone (0 if the plan has no zones) and its index in that zone. An entry is nil if
    /// no scene touches the field.
    public func zoneAndIndexOfFields(ofMosaic mosaic: Int) -> [(zone: Int, field: Int)?] {
        guard case .tables(let tables, _) = result else { return [] }
        let count = tables.fields.count
        guard hasZones else { return (0..<count).map { (0, $0) } }
        var zonesAndIndices = [(zone: Int, field: Int)?](repeating: nil, count: count)
        for (number, zone) in zones.enumerated() where zone.isActive(in: period(ofMosaic: mosaic)?.name) {
            for (field, row) in zone.rows.enumerated() { zonesAndIndices[row] = (number, field) }
        }
        return zonesAndIndices
    }

    /// The distinct CRSs of the grids on which tasks render.
    public var distinctCRSs: [CRS] {
        var seen: Set<CRS> = []
        return taskGrids.map(\.crs).filter { seen.insert($0).inserted }
    }

    /// - Parameter check: throws for an invalid grid.
    /// - Throws: `PlanError` if the zones are inconsistent.
    func checkZones(by check: (Grid) throws -> Void) throws {
        guard case .tables(let tables, _) = result else { return }
        let zones = tables.zones
        let names = Set(zones.flatMap { $0.periods ?? [] } + [""])
        // No field may belong to two zones in the same period.
        var isValid = Set(names.map { name in zones.map { $0.isActive(in: name) } }).allSatisfy { isActive in
            let rows = zip(zones, isActive).filter(\.1).flatMap(\.0.rows)
            return Set(rows).count == rows.count
        }
        for zone in zones {
            try check(zone.grid)
            let maxCoordinate = 1e15 * min(zone.grid.pixelWidth, zone.grid.pixelHeight)
            isValid =
                isValid && zone.rows == zone.rows.sorted()
                && zone.rows.allSatisfy((0..<tables.fields.count).contains)
                && zone.rows.count == zone.fields.count
                && (zone.fields.columns, zone.fields.rows) == (zone.grid.columns, zone.grid.rows)
                && (0...512).contains(zone.maskBuffer)
                && zone.scenes.count == zone.extents.count && Set(zone.scenes).count == zone.scenes.count
                && zone.scenes.allSatisfy(scenes.indices.contains)
                && zone.extents.allSatisfy {
                    !$0.isEmpty
                        && max(abs($0.left), abs($0.right), abs($0.bottom), abs($0.top)) < maxCoordinate
                }
        }
        guard isValid else { throw PlanError("the plan's fields have invalid grids") }
    }
}

extension Bounds {
    /// An empty extent that intersects nothing. It is used for scenes that belong to other zones.
    static let nowhere = Bounds(left: 1e30, bottom: 1e30, right: -1e30, top: -1e30)
}
