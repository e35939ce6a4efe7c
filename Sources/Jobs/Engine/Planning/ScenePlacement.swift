import Basics
import Foundation
import Plans
import Projection
import Requests

/// Chooses a mosaic's CRS, and computes the extent and pixel size of each scene in it.
enum ScenePlacement {
    /// Returns the scenes' common CRS, or the UTM zone at the centre of `area` if they have several.
    ///
    /// - Parameter area: the mosaic's area, or nil for the extent of the scenes.
    static func commonCRS(_ scenes: [Scene], _ bands: Set<String>, _ area: Area?) throws -> CRS {
        let sceneCRSs = Set(scenes.flatMap { scene in bands.compactMap { scene.bands[$0]?.grid.crs } })
        if sceneCRSs.count == 1, let only = sceneCRSs.first { return only }
        let area = try area ?? Self.area(of: scenes, bands)
        let longitude = (area.west + area.unwrappedEast) / 2
        return CRS.utm(
            longitude: longitude > 180 ? longitude - 360 : longitude, latitude: (area.south + area.north) / 2)
    }

    /// Returns the bounding box of all scenes, with longitudes unwrapped around the first scene.
    static func area(of scenes: [Scene], _ bands: Set<String>) throws -> Area {
        var union: (west: Double, south: Double, east: Double, north: Double)?
        var grids: Set<Grid> = []
        for scene in scenes {
            guard let grid = finest(scene, bands), grids.insert(grid).inserted else { continue }
            let area = try Area(covering: grid.bounds, in: grid.crs)
            guard let known = union else {
                union = (area.west, area.south, area.unwrappedEast, area.north)
                continue
            }
            let middle = (known.west + known.east) / 2
            let shift = (((area.west + area.unwrappedEast) / 2 - middle) / 360).rounded() * 360
            union = (
                min(known.west, area.west - shift), min(known.south, area.south),
                max(known.east, area.unwrappedEast - shift), max(known.north, area.north)
            )
        }
        guard let union else { throw EngineError("the job has no scenes; add at least one") }
        let east = union.east > 180 ? union.east - 360 : union.east
        return Area(west: union.west, south: union.south, east: east, north: union.north)
    }

    static func finest(_ scene: Scene, _ bands: Set<String>) -> Grid? {
        bands.sorted().compactMap { scene.bands[$0]?.grid }.min { $0.pixelWidth < $1.pixelWidth }
    }

    /// Returns the extent of each scene in `crs`, and the size of its finest pixels there.
    ///
    /// - Parameter area: the mosaic's area, which replaces the extent of a scene too wide for `crs`.
    static func placements(of scenes: [Scene], _ bands: Set<String>, in crs: CRS, near area: Area? = nil)
        throws -> [Placement]
    {
        var known: [[Grid?]: Placement] = [:]
        return try scenes.map { scene in
            let grids = bands.map { scene.bands[$0]?.grid }
            let placement = try known[grids] ?? placement(of: scene, bands, in: crs, near: area)
            known[grids] = placement
            return placement
        }
    }

    private static func placement(of scene: Scene, _ bands: Set<String>, in crs: CRS, near area: Area?) throws
        -> Placement
    {
        guard let finest = finest(scene, bands) else { throw EngineError("scene \(scene.id) has no bands") }
        guard finest.crs != crs else {
            let extent = bands.compactMap { scene.bands[$0]?.grid.bounds }.reduce(finest.bounds) {
                $0.union($1)
            }
            return Placement(
                extent: extent, finest: finest, pixelWidth: finest.pixelWidth, pixelHeight: finest.pixelHeight
            )
        }
        let transform = try CoordinateTransform(from: finest.crs, to: crs)
        var extent = finest.bounds
        var near = finest
        do { extent = try transform.bounds(of: finest.bounds) } catch {
            guard let area else { throw error }
            let (centre, wanted) = try (area.bounds(in: finest.crs).centre, area.bounds(in: crs))
            near.originX = centre.x
            near.originY = centre.y
            near.columns = 0
            near.rows = 0
            // The mosaic's grid is rounded outward to whole pixels.
            let margin = max(pixelSide(of: finest, at: centre, by: transform), wanted.right - wanted.left)
            extent = wanted.widened(x: margin, y: margin)
        }
        let hasSameUnit =
            try CoordinateSystem(crs).metresPerUnit == CoordinateSystem(finest.crs).metresPerUnit
        let width = hasSameUnit ? finest.pixelWidth : Self.rounded(try pixelSide(of: near, by: transform))
        return Placement(
            extent: extent, finest: finest, pixelWidth: width,
            pixelHeight: hasSameUnit ? finest.pixelHeight : width)
    }

    /// Returns the side of a square with the area of the raster's central pixel in the target CRS, so that 10
    /// m stay 10 m across UTM zones.
    ///
    /// Near a pole, pixels span many degrees. If the raster contains a pole, the pixels halfway to its edges
    /// are measured instead, which preserves the total pixel count.
    private static func pixelSide(of grid: Grid, by transform: CoordinateTransform) throws -> Double {
        let bounds = grid.bounds
        let centre = grid.bounds.centre
        guard transform.isTargetGeographic, try transform.hasPole(in: bounds) else {
            return pixelSide(of: grid, at: centre, by: transform)
        }
        let (across, up) = ((bounds.right - bounds.left) / 4, (bounds.top - bounds.bottom) / 4)
        return [(-across, 0.0), (across, 0), (0, -up), (0, up)].map { step in
            pixelSide(of: grid, at: (centre.x + step.0, centre.y + step.1), by: transform)
        }.min() ?? 0
    }

    private static func pixelSide(
        of grid: Grid, at centre: (x: Double, y: Double), by transform: CoordinateTransform
    ) -> Double {
        var x = [centre.x, centre.x, centre.x + grid.pixelWidth, centre.x - grid.pixelWidth]
        var y = [centre.y, centre.y + grid.pixelHeight, centre.y, centre.y]
        transform.transform(x: &x, y: &y)
        // The pixel is a parallelogram there. Between the centre and one of its neighbours may lie the 180°
        // meridian.
        let areas = [2, 3].map { ((x[$0] - x[0]) * (y[1] - y[0]) - (x[1] - x[0]) * (y[$0] - y[0])).magnitude }
        return min(areas[0], areas[1]).squareRoot()
    }

    /// Rounds to three significant digits.
    private static func rounded(_ value: Double) -> Double { Double(String(format: "%.2e", value)) ?? value }

    /// Returns whether a projected CRS is discontinuous at the antimeridian, as Web Mercator is.
    private static func endsAtAntimeridian(_ crs: CRS) throws -> Bool {
        let system = try CoordinateSystem(crs)
        guard !system.isGeographic else { return false }
        var (x, y) = ([179.999, -179.999], [0.0, 0])
        try CoordinateTransform(from: .wgs84, to: crs).transform(x: &x, y: &y)
        return abs(x[0] - x[1]) * system.metresPerUnit > 1e7
    }

    /// - Parameter area: the mosaic's area, or nil for the extent of the scenes.
    /// - Throws: `EngineError` when it crosses the meridian: its mosaic would reach around the globe.
    static func checkAntimeridian(of crs: CRS, _ area: Area?, _ scenes: [Scene], _ bands: Set<String>) throws
    {
        // A tile's corner may lie off the globe, but in its native CRS the tile crosses no discontinuity.
        guard area != nil || scenes.contains(where: { finest($0, bands)?.crs != crs }),
            try endsAtAntimeridian(crs)
        else { return }
        let area = try area ?? Self.area(of: scenes, bands)
        guard area.crossesAntimeridian || area.west < -180 else { return }
        throw EngineError(
            "the mosaic crosses the 180° meridian, where \(crs) ends; choose another `crs` "
                + "(EPSG:4326 or a UTM zone), or crop the mosaic there with `bbox`")
    }

    /// Gives scenes that extend past the edge of their projection an equivalent CRS that is centred on them.
    ///
    /// - Parameters:
    ///   - area: the mosaic's area. Scenes keep their CRS if it overlaps them without crossing 180°.
    ///   - kept: the CRS that the request prescribes.
    static func recentred(_ scenes: [Scene], for area: Area?, keeping kept: CRS?) throws -> [Scene] {
        var scenes = scenes
        let grids = Set(scenes.lazy.flatMap { $0.bands.values.lazy.map(\.grid) })
        for (crs, group) in Dictionary(grouping: grids, by: \.crs) where crs != kept {
            let extent = group.reduce(group[0].bounds) { $0.union($1.bounds) }
            guard let moved = try crs.recentred(on: extent, tolerance: group.map(\.pixelWidth).reduce(0, max))
            else { continue }
            if let area, !area.crossesAntimeridian, try area.bounds(in: crs).intersects(extent) { continue }
            for number in scenes.indices { scenes[number].changeGrids(in: crs) { $0.crs = moved } }
        }
        return scenes
    }

    /// Shifts the scenes' longitudes by multiples of 360° to lie closest to the mosaic.
    ///
    /// - Parameter area: the mosaic's bounds in `crs`, or nil to use the first scene's.
    static func shiftLongitudes(
        _ placements: inout [Placement], _ scenes: inout [Scene], to area: Bounds?, in crs: CRS
    ) {
        let middle = (area ?? placements[0].extent).centre.x
        for number in scenes.indices {
            let degrees = ((middle - placements[number].extent.centre.x) / 360).rounded() * 360
            placements[number].shiftLongitudes(by: degrees, in: crs)
            scenes[number].shiftLongitudes(by: degrees, in: crs)
        }
        if let area { addShiftedCopies(&placements, &scenes, reaching: area, in: crs) }
    }

    /// Adds a copy of a global raster, shifted by 360°, where the area extends past the raster's edge.
    private static func addShiftedCopies(
        _ placements: inout [Placement], _ scenes: inout [Scene], reaching area: Bounds, in crs: CRS
    ) {
        for number in scenes.indices.reversed() where placements[number].finest.crs == crs {
            for degrees in [-360.0, 360] {
                var (placement, scene) = (placements[number], scenes[number])
                placement.shiftLongitudes(by: degrees, in: crs)
                guard placement.extent.intersects(area) else { continue }
                scene.shiftLongitudes(by: degrees, in: crs)
                placements.insert(placement, at: number + 1)
                scenes.insert(scene, at: number + 1)
            }
        }
    }
}

/// Unwraps longitudes past the antimeridian, so that neighbours across it stay adjacent.
extension Placement {
    /// - Parameters:
    ///   - degrees: a multiple of 360.
    ///   - crs: a geographic CRS. A grid in another CRS is left unchanged.
    mutating func shiftLongitudes(by degrees: Double, in crs: CRS) {
        extent.left += degrees
        extent.right += degrees
        if finest.crs == crs { finest.originX += degrees }
    }
}

extension Scene {
    mutating func shiftLongitudes(by degrees: Double, in crs: CRS) {
        changeGrids(in: crs) { $0.originX += degrees }
    }

    fileprivate mutating func changeGrids(in crs: CRS, _ change: (inout Grid) -> Void) {
        func changed(_ band: Band) -> Band {
            var band = band
            if band.grid.crs == crs { change(&band.grid) }
            band.parts = band.parts?.map(changed)
            return band
        }
        (bands, classification) = (bands.mapValues(changed), classification.map(changed))
    }
}
