public import Basics

/// Gives each zone of a plan a plan of its own, and validates the zones.
extension MosaicPlan {
    /// Returns the plan with a zone's grid, extents and fields, or unchanged for nil. Scenes and tasks keep
    /// their numbers.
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

    /// One plan per zone, or just this plan if it has no zones.
    public var zonePlans: [MosaicPlan] { zones?.indices.map(zone) ?? [self] }

    /// The grid of which a task's window is a part.
    public func grid(of task: MosaicTask) -> Grid { task.zone.flatMap { zones?[$0].grid } ?? grid }

    /// Returns each field's zone (0 if the plan has no zones) and its index in that zone. An entry is nil if
    /// no scene touches the field.
    public func zoneAndIndexOfFields(ofMosaic mosaic: Int) -> [(zone: Int, field: Int)?] {
        let count = fields?.count ?? 0
        guard let zones else { return (0..<count).map { (0, $0) } }
        var places = [(zone: Int, field: Int)?](repeating: nil, count: count)
        for (number, zone) in zones.enumerated() where zone.isActive(in: periods?[mosaic].name) {
            for (field, row) in zone.rows.enumerated() { places[row] = (number, field) }
        }
        return places
    }

    /// The distinct CRSs of the grids on which tasks render.
    public var distinctCRSs: [CRS] {
        var seen: Set<CRS> = []
        return (zones?.map(\.grid.crs) ?? [grid.crs]).filter { seen.insert($0).inserted }
    }

    /// - Parameter check: throws for an invalid grid.
    /// - Throws: `PlanError` if the zones are inconsistent.
    func checkZones(by check: (Grid) throws -> Void) throws {
        guard let zones else { return }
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
                && zone.rows.allSatisfy((0..<(fields?.count ?? 0)).contains)
                && zone.rows.count == zone.fields.count
                && (zone.fields.columns, zone.fields.rows) == (zone.grid.columns, zone.grid.rows)
                && zone.fields.listsPixels == fields?.listsPixels && (0...512).contains(zone.maskBuffer)
                && zone.scenes.count == zone.extents.count && Set(zone.scenes).count == zone.scenes.count
                && zone.scenes.allSatisfy(scenes.indices.contains)
                && zone.extents.allSatisfy {
                    !$0.isEmpty
                        && max(abs($0.left), abs($0.right), abs($0.bottom), abs($0.top)) < maxCoordinate
                }
        }
        guard isValid, fields != nil, !zones.isEmpty else {
            throw PlanError("the plan's fields have invalid grids")
        }
    }
}

extension Bounds {
    /// An empty extent that intersects nothing. It is used for scenes that belong to other zones.
    static let nowhere = Bounds(left: 1e30, bottom: 1e30, right: -1e30, top: -1e30)
}
