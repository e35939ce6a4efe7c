import Basics
import Plans
import Projection
import Requests
import Vectors

/// Groups the fields of a zonal statistics job into zones that share a pixel grid. Each field gets the grid
/// that a job with only that field and the scenes touching it would use (ZonalStatistics.md, Pixel grid).
struct FieldZoning {
    /// Scenes with the same grids, such as the dates of a tile.
    private struct Footprint {
        /// The scene numbers in ascending order.
        var scenes: [Int]
        /// The extent and pixel size in the scenes' native CRS.
        let placement: Placement
        let degrees: Bounds
    }

    /// A zone while its fields are gathered.
    private struct ZoneDraft {
        let baseGrid: Grid
        /// The CRSs of the scenes that touch the zone's fields.
        let sceneCRSs: Set<CRS>
        var periods: [String]?
        var rows: [Int] = []
    }

    private let request: MosaicRequest
    private let fields: JobFields
    private let scenes: [Scene]
    private let bands: Set<String>
    /// The footprints, in the order of their first scenes.
    private var footprints: [Footprint] = []
    /// Caches the reprojected footprints by CRS and footprint number.
    private var placements: [CRS: [Int: Placement]] = [:]
    /// The bounding box of each field in degrees.
    private let degrees: [Bounds?]

    /// Whether any field uses scenes that must be resampled to its grid.
    private(set) var resamples = false

    /// Returns whether zones are needed: the scenes have several grids, and the request prescribes none. A
    /// resolution alone prescribes a grid, as long as one projection can cover the scenes.
    static func isNeeded(for request: MosaicRequest, _ scenes: [Scene], _ bands: Set<String>) throws -> Bool {
        let grids = Set(scenes.compactMap { ScenePlacement.finest($0, bands) })
        guard request.crs == nil, request.like == nil,
            let first = scenes.first.flatMap({ ScenePlacement.finest($0, bands) }),
            grids.contains(where: { $0.offset(in: first) == nil })
        else { return false }
        guard request.resolution != nil else { return true }
        let area = try ScenePlacement.area(of: scenes, bands)
        return grids.contains { $0.crs != first.crs } && area.unwrappedEast - area.west > 60
    }

    init(_ request: MosaicRequest, _ fields: JobFields, _ scenes: [Scene], _ bands: Set<String>) throws {
        self.request = request
        self.fields = fields
        self.scenes = scenes
        self.bands = bands
        degrees = try fields.withErrorContext {
            try fields.file.bounds(of: fields.file.names.indices, in: .wgs84)
        }
        var known: [[Grid?]: Int] = [:]
        for (number, scene) in scenes.enumerated() {
            let grids = bands.sorted().map { scene.bands[$0]?.grid }
            if let index = known[grids] {
                footprints[index].scenes.append(number)
            } else if let crs = ScenePlacement.finest(scene, bands)?.crs {
                let placement = try ScenePlacement.placements(of: [scene], bands, in: crs)[0]
                let area = try Area(covering: placement.extent, in: crs)
                known[grids] = footprints.count
                footprints.append(
                    Footprint(scenes: [number], placement: placement, degrees: try area.bounds(in: .wgs84)))
            }
        }
    }

    // MARK: The map

    /// A grid in degrees around an area, with pixels of about 100 m, and the extents of the scenes there.
    func map(of area: Area) throws -> (grid: Grid, extents: [Bounds]) {
        let pixel = 0x1p-10
        let baseGrid = Grid(
            crs: .wgs84, originX: 0, originY: 0, pixelWidth: pixel, pixelHeight: pixel, columns: 0, rows: 0)
        let grid = baseGrid.cut(to: try area.bounds(in: .wgs84).widened(x: pixel / 100, y: pixel / 100))
        var extents = [Bounds](repeating: grid.bounds, count: scenes.count)
        for footprint in footprints {
            for scene in footprint.scenes { extents[scene] = footprint.degrees.shifted(near: grid.bounds) }
        }
        return (grid, extents)
    }

    // MARK: Zones

    /// The zones, in the order of their first fields.
    ///
    /// - Parameters:
    ///   - periods: the periods that are measured independently, each on the grid of its own scenes.
    ///   - ordersPasses: whether the scenes of one overpass are ordered in a way that depends on the grid.
    ///   - maskBuffer: returns the mask buffer in pixels of a grid.
    /// - Throws: `EngineError` when no scene touches a field.
    mutating func zones(
        for periods: [MosaicPeriod]?, clip: Clip?, ordersPasses: Bool, maskBuffer: (Grid) throws -> Double
    ) throws
        -> [FieldZone]
    {
        var zones: [FieldZone] = []
        for draft in try drafts(for: periods) {
            guard let grid = try grid(of: draft, clip: clip) else { continue }
            let reach = try Area(covering: grid.bounds, in: grid.crs).bounds(in: .wgs84)
            var extents: [Int: Bounds] = [:]
            for (number, footprint) in footprints.enumerated()
            where draft.sceneCRSs.contains(footprint.placement.finest.crs) && footprint.degrees.isNear(reach)
            {
                let extent = try placement(of: number, in: grid.crs).extent
                for scene in footprint.scenes where extent.intersects(grid.bounds) { extents[scene] = extent }
            }
            var numbers = extents.keys.sorted()
            if ordersPasses {
                let zoneScenes = numbers.map { scenes[$0] }
                numbers = Overpasses(zoneScenes).order(zoneScenes, in: grid.crs).map { [numbers] in
                    numbers[$0]
                }
            }
            let outlines = try fields.withErrorContext { try fields.file.outlines(of: draft.rows, on: grid) }
            zones.append(
                FieldZone(
                    grid: grid, scenes: numbers, extents: numbers.compactMap { extents[$0] },
                    rows: draft.rows,
                    fields: outlines, maskBuffer: try maskBuffer(grid)))
            zones[zones.count - 1].periods = draft.periods
        }
        guard !zones.isEmpty else {
            guard request.area == nil, clip == nil else {
                throw EngineError(
                    "no field within `bbox` or `clip` is covered by a scene; check these options")
            }
            throw fields.outside(try ScenePlacement.area(of: scenes, bands))
        }
        return zones
    }

    private mutating func drafts(for periods: [MosaicPeriod]?) throws -> [ZoneDraft] {
        struct GridKey: Hashable {
            let footprints: [Int]
            let utm: CRS
        }
        let footprintOfScene = Dictionary(
            uniqueKeysWithValues: footprints.indices.flatMap { index in
                footprints[index].scenes.map { ($0, index) }
            })
        let footprintsByPeriod =
            periods?.map { ($0.name, Set($0.scenes.compactMap { footprintOfScene[$0] })) } ?? [
                ("", Set(footprints.indices))
            ]
        var drafts = [ZoneDraft]()
        var known = [GridKey: [Int]]()
        func findOrAppend(of draft: ZoneDraft, in all: inout [ZoneDraft], byPeriods: Bool) -> Int {
            let found = all.firstIndex {
                $0.sceneCRSs == draft.sceneCRSs && draft.baseGrid.offset(in: $0.baseGrid) != nil
                    && (!byPeriods || $0.periods == draft.periods)
            }
            if found == nil { all.append(draft) }
            return found ?? all.count - 1
        }
        for (row, numbers) in try touchingFootprints().enumerated() {
            guard !numbers.isEmpty, let centre = degrees[row]?.centre else { continue }
            let key = GridKey(footprints: numbers, utm: .utm(longitude: centre.x, latitude: centre.y))
            if known[key] == nil {
                var grids = [ZoneDraft]()
                var seen = [[Int]: Int]()
                for (name, present) in footprintsByPeriod {
                    let inPeriod = present.intersection(numbers).sorted()
                    guard !inPeriod.isEmpty else { continue }
                    let grid =
                        try seen[inPeriod]
                        ?? findOrAppend(of: draft(of: inPeriod, utm: key.utm), in: &grids, byPeriods: false)
                    seen[inPeriod] = grid
                    grids[grid].periods?.append(name)
                }
                if grids.count == 1 { grids[0].periods = nil }
                known[key] = grids.map { findOrAppend(of: $0, in: &drafts, byPeriods: true) }
            }
            for zone in known[key] ?? [] { drafts[zone].rows.append(row) }
        }
        return drafts
    }

    /// Starts a zone on the grid of the given footprints, or in `utm` if their CRSs differ.
    private mutating func draft(of numbers: [Int], utm: CRS) throws -> ZoneDraft {
        let sceneCRSs = Set(numbers.map { footprints[$0].placement.finest.crs })
        let crs = sceneCRSs.count == 1 ? footprints[numbers[0]].placement.finest.crs : utm
        let placements = try numbers.map { try placement(of: $0, in: crs) }
        let baseGrid = try Planner.grid(request: request, crs: crs, placements: placements, area: nil)
        if placements.contains(where: { $0.finest.offset(in: baseGrid) == nil }) { resamples = true }
        return ZoneDraft(baseGrid: baseGrid, sceneCRSs: sceneCRSs, periods: [])
    }

    /// Returns for each field the sorted footprints that touch its bounding box in their native CRS.
    private func touchingFootprints() throws -> [[Int]] {
        var touchingFootprints = [[Int]](repeating: [], count: degrees.count)
        for (crs, numbers) in Dictionary(
            grouping: footprints.indices, by: { footprints[$0].placement.finest.crs })
        {
            // A projection gives meaningless coordinates on the far side of the Earth.
            let first = footprints[numbers[0]].degrees
            let reach = numbers.reduce(first) { $0.union(footprints[$1].degrees.shifted(near: first)) }
            let rows = degrees.indices.filter { degrees[$0]?.isNear(reach) == true }
            let isGeographic = try CoordinateSystem(crs).isGeographic
            let boxes = try fields.withErrorContext { try fields.file.bounds(of: rows, in: crs) }
            for case (let row, let box?) in zip(rows, boxes) {
                touchingFootprints[row] += numbers.filter { number in
                    let extent = footprints[number].placement.extent
                    let bounds = isGeographic ? box.shifted(near: extent) : box
                    // A point on the scene's upper or left edge falls in one of its pixels.
                    return bounds.isEmpty
                        ? (extent.left..<extent.right).contains(bounds.left) && bounds.top > extent.bottom
                            && bounds.top <= extent.top
                        : bounds.intersects(extent)
                }
            }
        }
        return touchingFootprints.map { $0.sorted() }
    }

    private mutating func placement(of footprint: Int, in crs: CRS) throws -> Placement {
        let native = footprints[footprint]
        if native.placement.finest.crs == crs { return native.placement }
        let placed =
            try placements[crs]?[footprint]
            ?? ScenePlacement.placements(of: [scenes[native.scenes[0]]], bands, in: crs)[0]
        placements[crs, default: [:]][footprint] = placed
        return placed
    }

    /// Crops a zone's grid to its fields. Returns nil if the request's area or clip excludes them all.
    private func grid(of draft: ZoneDraft, clip: Clip?) throws -> Grid? {
        let baseGrid = draft.baseGrid
        let crs = draft.baseGrid.crs
        var boxes = try fields.withErrorContext { try fields.file.bounds(of: draft.rows, in: crs) }
            .compactMap(\.self)
        if try CoordinateSystem(crs).isGeographic {
            let extents = footprints.filter { $0.placement.finest.crs == crs }.map(\.placement.extent)
            let all = extents.reduce(baseGrid.bounds) { $0.union($1) }
            boxes = boxes.map { $0.shifted(near: all) }
        }
        guard let first = boxes.first else { return nil }
        var bounds = boxes.reduce(first) { $0.union($1) }.widened(
            x: baseGrid.pixelWidth, y: baseGrid.pixelHeight)
        if let area = request.area {
            // The area is cropped first, because it may exceed the domain of the zone's CRS.
            let around = try Area(covering: bounds, in: crs).bounds(in: .wgs84).widened(x: 0.01, y: 0.01)
            guard let common = Area(around: [around], within: area) else { return nil }
            bounds = bounds.intersection(try common.bounds(in: crs))
        }
        if let clip, !bounds.isEmpty {
            // `extent` throws if the clip does not overlap the bounds.
            guard let kept = try? clip.extent(in: crs, within: bounds) else { return nil }
            bounds = kept
        }
        let grid = baseGrid.cut(to: bounds)
        return bounds.isEmpty || grid.window.isEmpty ? nil : grid
    }
}

extension Grid {
    /// Returns the grid with the same pixel alignment that covers an area.
    fileprivate func cut(to area: Bounds) -> Grid {
        let window = windowCovering(area)
        var grid = self
        (grid.originX, grid.originY) = (bounds(of: window).left, bounds(of: window).top)
        (grid.columns, grid.rows) = (window.width, window.height)
        return grid
    }
}

extension Bounds {
    /// Shifts the box by a multiple of 360° to lie closest to another.
    fileprivate func shifted(near other: Bounds) -> Bounds {
        let turn = ((other.centre.x - centre.x) / 360).rounded() * 360
        return Bounds(left: left + turn, bottom: bottom, right: right + turn, top: top)
    }

    /// Returns whether two boxes in degrees are less than a kilometre apart.
    fileprivate func isNear(_ other: Bounds) -> Bool {
        shifted(near: other).widened(x: 0.01, y: 0.01).intersects(other)
    }
}
