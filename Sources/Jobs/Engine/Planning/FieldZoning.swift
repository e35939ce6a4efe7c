import Mosaic
import Raster
import Vectors

/// Gives each field of a table the grid that a job has with that field and the scenes that touch it alone
/// (ZonalStatistics.md, Which grid). Fields with the same grid make a zone.
struct FieldZoning {
    /// Scenes with the same grids, such as the dates of a tile.
    private struct Footprint {
        /// Ascending.
        var scenes: [Int]
        /// In its own system.
        let placement: Placement
        let degrees: Bounds
    }

    /// A zone while its fields are gathered.
    private struct Draft {
        let lattice: Grid
        /// Those of the scenes that touch its fields.
        let systems: Set<CRS>
        var periods: [String]?
        var rows: [Int] = []
    }

    private let request: MosaicRequest
    private let fields: JobFields
    private let scenes: [Scene]
    private let bands: Set<String>
    /// In the order of their first scenes.
    private var footprints: [Footprint] = []
    /// Of footprints, by their numbers, in the systems of zones.
    private var placements: [CRS: [Int: Placement]] = [:]
    /// Around each field.
    private let degrees: [Bounds?]

    /// Whether a row is made of scenes that do not all lie on its grid.
    private(set) var resamples = false

    /// Whether fields need grids of their own: the scenes lie on several, and the request asks for none. A
    /// pixel size alone asks for one, as long as one map can hold the scenes.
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
        (self.request, self.fields, self.scenes, self.bands) = (request, fields, scenes, bands)
        degrees = try fields.naming { try fields.file.bounds(of: fields.file.names.indices, in: .wgs84) }
        var known: [[Grid?]: Int] = [:]
        for (number, scene) in scenes.enumerated() {
            let grids = bands.sorted().map { scene.bands[$0]?.grid }
            if let place = known[grids] {
                footprints[place].scenes.append(number)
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
        let lattice = Grid(
            crs: .wgs84, originX: 0, originY: 0, pixelWidth: pixel, pixelHeight: pixel, columns: 0, rows: 0)
        let grid = lattice.cut(to: try area.bounds(in: .wgs84).widened(x: pixel / 100, y: pixel / 100))
        var extents = [Bounds](repeating: grid.bounds, count: scenes.count)
        for footprint in footprints {
            for scene in footprint.scenes { extents[scene] = footprint.degrees.turned(near: grid.bounds) }
        }
        return (grid, extents)
    }

    // MARK: Zones

    /// The zones, in the order of their first fields.
    ///
    /// - Parameters:
    ///   - periods: those that are measured each by itself, and so on the grid of their own scenes.
    ///   - ordersPasses: scenes of one pass are laid in an order that depends on the grid.
    ///   - maskBuffer: gives it in pixels of a grid.
    /// - Throws: `EngineError` when no scene touches a field.
    mutating func zones(
        for periods: [MosaicPeriod]?, clip: Clip?, ordersPasses: Bool, maskBuffer: (Grid) throws -> Double
    ) throws
        -> [FieldZone]
    {
        var zones: [FieldZone] = []
        for draft in try drafts(for: periods) {
            guard let grid = try grid(of: draft, clip: clip) else { continue }
            let near = try Area(covering: grid.bounds, in: grid.crs).bounds(in: .wgs84)
            var extents: [Int: Bounds] = [:]
            for (number, footprint) in footprints.enumerated()
            where draft.systems.contains(footprint.placement.finest.crs) && footprint.degrees.isNear(near) {
                let extent = try placement(of: number, in: grid.crs).extent
                for scene in footprint.scenes where extent.intersects(grid.bounds) { extents[scene] = extent }
            }
            var own = extents.keys.sorted()
            if ordersPasses {
                let laid = own.map { scenes[$0] }
                own = Overpasses(laid).order(laid, in: grid.crs).map { [own] in own[$0] }
            }
            var outlines = try fields.naming { try fields.file.outlines(of: draft.rows, on: grid) }
            outlines.listsPixels = request.pixels == true
            zones.append(
                FieldZone(
                    grid: grid, scenes: own, extents: own.compactMap { extents[$0] }, rows: draft.rows,
                    fields: outlines, maskBuffer: try maskBuffer(grid)))
            zones[zones.count - 1].periods = draft.periods
        }
        guard !zones.isEmpty else {
            guard request.area == nil, clip == nil else {
                throw EngineError("no field lies both in a scene and within `bbox` or `clip`; check these")
            }
            throw fields.outside(try ScenePlacement.area(of: scenes, bands))
        }
        return zones
    }

    private mutating func drafts(for periods: [MosaicPeriod]?) throws -> [Draft] {
        struct Company: Hashable {
            let footprints: [Int]
            let utm: CRS
        }
        let owners = Dictionary(
            uniqueKeysWithValues: footprints.indices.flatMap { own in footprints[own].scenes.map { ($0, own) }
            })
        let times =
            periods?.map { ($0.name, Set($0.scenes.compactMap { owners[$0] })) } ?? [
                ("", Set(footprints.indices))
            ]
        var (drafts, known) = ([Draft](), [Company: [Int]]())
        func place(of draft: Draft, in all: inout [Draft], byPeriods: Bool) -> Int {
            let found = all.firstIndex {
                $0.systems == draft.systems && draft.lattice.offset(in: $0.lattice) != nil
                    && (!byPeriods || $0.periods == draft.periods)
            }
            if found == nil { all.append(draft) }
            return found ?? all.count - 1
        }
        for (row, own) in try touching().enumerated() {
            guard !own.isEmpty, let centre = degrees[row]?.centre else { continue }
            let company = Company(footprints: own, utm: .utm(longitude: centre.x, latitude: centre.y))
            if known[company] == nil {
                var (grids, seen) = ([Draft](), [[Int]: Int]())
                for (name, present) in times {
                    let then = present.intersection(own).sorted()
                    guard !then.isEmpty else { continue }
                    let grid =
                        try seen[then]
                        ?? place(of: draft(of: then, utm: company.utm), in: &grids, byPeriods: false)
                    seen[then] = grid
                    grids[grid].periods?.append(name)
                }
                if grids.count == 1 { grids[0].periods = nil }
                known[company] = grids.map { place(of: $0, in: &drafts, byPeriods: true) }
            }
            for place in known[company] ?? [] { drafts[place].rows.append(row) }
        }
        return drafts
    }

    /// The grid of some footprints, in `utm` where they have several systems.
    private mutating func draft(of own: [Int], utm: CRS) throws -> Draft {
        let systems = Set(own.map { footprints[$0].placement.finest.crs })
        let crs = systems.count == 1 ? footprints[own[0]].placement.finest.crs : utm
        let placements = try own.map { try placement(of: $0, in: crs) }
        let lattice = try Planner.grid(request: request, crs: crs, placements: placements, area: nil)
        if placements.contains(where: { $0.finest.offset(in: lattice) == nil }) { resamples = true }
        return Draft(lattice: lattice, systems: systems, periods: [])
    }

    /// For each field the footprints that touch the rectangle around it in their own system, ascending.
    private func touching() throws -> [[Int]] {
        var touching = [[Int]](repeating: [], count: degrees.count)
        for (crs, numbers) in Dictionary(
            grouping: footprints.indices, by: { footprints[$0].placement.finest.crs })
        {
            // A map has no true places for the other side of the Earth.
            let first = footprints[numbers[0]].degrees
            let near = numbers.reduce(first) { $0.union(footprints[$1].degrees.turned(near: first)) }
            let rows = degrees.indices.filter { degrees[$0]?.isNear(near) == true }
            let isGeographic = try CoordinateSystem(crs).isGeographic
            let boxes = try fields.naming { try fields.file.bounds(of: rows, in: crs) }
            for case (let row, let box?) in zip(rows, boxes) {
                touching[row] += numbers.filter { number in
                    let extent = footprints[number].placement.extent
                    let own = isGeographic ? box.turned(near: extent) : box
                    // A point on the upper or left edge has its pixel inside.
                    return own.isEmpty
                        ? (extent.left..<extent.right).contains(own.left) && own.top > extent.bottom
                            && own.top <= extent.top
                        : own.intersects(extent)
                }
            }
        }
        return touching.map { $0.sorted() }
    }

    private mutating func placement(of footprint: Int, in crs: CRS) throws -> Placement {
        let own = footprints[footprint]
        if own.placement.finest.crs == crs { return own.placement }
        let placed =
            try placements[crs]?[footprint]
            ?? ScenePlacement.placements(of: [scenes[own.scenes[0]]], bands, in: crs)[0]
        placements[crs, default: [:]][footprint] = placed
        return placed
    }

    /// The part of a zone's lattice around its fields; nil when the request's area or clip leaves none of it.
    private func grid(of draft: Draft, clip: Clip?) throws -> Grid? {
        let (lattice, crs) = (draft.lattice, draft.lattice.crs)
        var boxes = try fields.naming { try fields.file.bounds(of: draft.rows, in: crs) }.compactMap(\.self)
        if try CoordinateSystem(crs).isGeographic {
            let extents = footprints.filter { $0.placement.finest.crs == crs }.map(\.placement.extent)
            let all = extents.reduce(lattice.bounds) { $0.union($1) }
            boxes = boxes.map { $0.turned(near: all) }
        }
        guard let first = boxes.first else { return nil }
        var bounds = boxes.reduce(first) { $0.union($1) }.widened(
            x: lattice.pixelWidth, y: lattice.pixelHeight)
        if let area = request.area {
            // Only what is near: the area may be larger than the zone's system can show.
            let around = try Area(covering: bounds, in: crs).bounds(in: .wgs84).widened(x: 0.01, y: 0.01)
            guard let common = Area(around: [around], within: area) else { return nil }
            bounds = bounds.intersection(try common.bounds(in: crs))
        }
        if let clip, !bounds.isEmpty {
            // It throws where it has nothing.
            guard let kept = try? clip.extent(in: crs, within: bounds) else { return nil }
            bounds = kept
        }
        let grid = lattice.cut(to: bounds)
        return bounds.isEmpty || grid.window.isEmpty ? nil : grid
    }
}

extension Grid {
    /// The pixels of its lattice that cover an area.
    fileprivate func cut(to area: Bounds) -> Grid {
        let window = windowCovering(area)
        var grid = self
        (grid.originX, grid.originY) = (bounds(of: window).left, bounds(of: window).top)
        (grid.columns, grid.rows) = (window.width, window.height)
        return grid
    }
}

extension Bounds {
    /// In degrees: on the side of the globe where another rectangle is counted.
    fileprivate func turned(near other: Bounds) -> Bounds {
        let turn = ((other.centre.x - centre.x) / 360).rounded() * 360
        return Bounds(left: left + turn, bottom: bottom, right: right + turn, top: top)
    }

    /// In degrees: whether two rectangles are less than a kilometre apart.
    fileprivate func isNear(_ other: Bounds) -> Bool {
        turned(near: other).widened(x: 0.01, y: 0.01).intersects(other)
    }
}
