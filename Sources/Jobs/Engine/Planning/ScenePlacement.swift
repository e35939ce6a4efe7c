import Foundation
import Mosaic
import Raster

/// Where scenes lie in the system of a mosaic, and which system that is.
enum ScenePlacement {
    /// The scenes' own system; the UTM zone of the centre of `area` when they have several.
    ///
    /// - Parameter area: of the mosaic; nil: that of the scenes.
    static func commonCRS(_ scenes: [Scene], _ bands: Set<String>, _ area: Area?) throws -> CRS {
        let systems = Set(scenes.flatMap { scene in bands.compactMap { scene.bands[$0]?.grid.crs } })
        if systems.count == 1, let only = systems.first { return only }
        let area = try area ?? Self.area(of: scenes, bands)
        let longitude = (area.west + area.unwrappedEast) / 2
        return CRS.utm(
            longitude: longitude > 180 ? longitude - 360 : longitude, latitude: (area.south + area.north) / 2)
    }

    /// The area of all scenes together, on the side of the globe where the first one lies.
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
            let turn = (((area.west + area.unwrappedEast) / 2 - middle) / 360).rounded() * 360
            union = (
                min(known.west, area.west - turn), min(known.south, area.south),
                max(known.east, area.unwrappedEast - turn), max(known.north, area.north)
            )
        }
        guard let union else { throw EngineError("the job has no scenes; add at least one") }
        let east = union.east > 180 ? union.east - 360 : union.east
        return Area(west: union.west, south: union.south, east: east, north: union.north)
    }

    static func finest(_ scene: Scene, _ bands: Set<String>) -> Grid? {
        bands.sorted().compactMap { scene.bands[$0]?.grid }.min { $0.pixelWidth < $1.pixelWidth }
    }

    /// Where each scene lies in `crs`, and how large its finest pixels are there.
    ///
    /// - Parameter area: of the mosaic. It stands for a scene that is too wide for `crs`.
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
        var (extent, near) = (finest.bounds, finest)
        do { extent = try transform.bounds(of: finest.bounds) } catch {
            guard let area else { throw error }
            let (own, wanted) = try (area.bounds(in: finest.crs).centre, area.bounds(in: crs))
            (near.originX, near.originY, near.columns, near.rows) = (own.x, own.y, 0, 0)
            // The mosaic's grid is rounded outward to whole pixels.
            let margin = max(pixelSide(of: finest, at: own, by: transform), wanted.right - wanted.left)
            extent = wanted.widened(x: margin, y: margin)
        }
        let metric = try CoordinateSystem(crs).metresPerUnit == CoordinateSystem(finest.crs).metresPerUnit
        let width = metric ? finest.pixelWidth : Self.rounded(try pixelSide(of: near, by: transform))
        return Placement(
            extent: extent, finest: finest, pixelWidth: width,
            pixelHeight: metric ? finest.pixelHeight : width)
    }

    /// The side of a square with the area that a pixel has in the target system at the raster's middle:
    /// 10 m stay 10 m across zones.
    ///
    /// Around a pole pixels are as wide as a continent in degrees. Where one lies inside, the pixels halfway
    /// to the edges count: as many of that side cover the raster as it has.
    private static func pixelSide(of grid: Grid, by transform: CoordinateTransform) throws -> Double {
        let (bounds, centre) = (grid.bounds, grid.bounds.centre)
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

    /// Three significant digits.
    private static func rounded(_ value: Double) -> Double { Double(String(format: "%.2e", value)) ?? value }

    /// Whether a system in metres ends at the 180° meridian, as web mercator does: places on both sides of it
    /// lie a world apart.
    private static func endsAtSeam(_ crs: CRS) throws -> Bool {
        let system = try CoordinateSystem(crs)
        guard !system.isGeographic else { return false }
        var (x, y) = ([179.999, -179.999], [0.0, 0])
        try CoordinateTransform(from: .wgs84, to: crs).transform(x: &x, y: &y)
        return abs(x[0] - x[1]) * system.metresPerUnit > 1e7
    }

    /// - Parameter area: of the mosaic; nil: that of the scenes.
    /// - Throws: `EngineError` when it crosses the meridian: its mosaic would reach around the globe.
    static func checkSeam(of crs: CRS, _ area: Area?, _ scenes: [Scene], _ bands: Set<String>) throws {
        // A corner of a tile may lie off the globe. In its own system it crosses nothing.
        guard area != nil || scenes.contains(where: { finest($0, bands)?.crs != crs }), try endsAtSeam(crs)
        else { return }
        let area = try area ?? Self.area(of: scenes, bands)
        guard area.crossesAntimeridian || area.west < -180 else { return }
        throw EngineError(
            "the mosaic crosses the 180° meridian, where \(crs) ends; choose another `crs` "
                + "(EPSG:4326 or a UTM zone), or crop the mosaic there with `bbox`")
    }

    /// Counts longitudes so that all scenes lie on the side of the globe where the mosaic does.
    ///
    /// - Parameter area: of the mosaic, in `crs`; nil: that of the scenes.
    static func turn(
        _ placements: inout [Placement], _ scenes: inout [Scene], to area: Bounds?, in crs: CRS
    ) {
        let middle = (area ?? placements[0].extent).centre.x
        for number in scenes.indices {
            let turn = ((middle - placements[number].extent.centre.x) / 360).rounded() * 360
            placements[number].turn(by: turn, in: crs)
            scenes[number].turn(by: turn, in: crs)
        }
        if let area { addTurned(&placements, &scenes, reaching: area, in: crs) }
    }

    /// A raster around the globe lies on both sides of its seam: where an area crosses that, it is laid
    /// twice.
    private static func addTurned(
        _ placements: inout [Placement], _ scenes: inout [Scene], reaching area: Bounds, in crs: CRS
    ) {
        for number in scenes.indices.reversed() where placements[number].finest.crs == crs {
            for degrees in [-360.0, 360] {
                var (placement, scene) = (placements[number], scenes[number])
                placement.turn(by: degrees, in: crs)
                guard placement.extent.intersects(area) else { continue }
                scene.turn(by: degrees, in: crs)
                placements.insert(placement, at: number + 1)
                scenes.insert(scene, at: number + 1)
            }
        }
    }
}

/// Longitudes that go on counting past the 180° meridian, so that neighbours across it stay neighbours.
extension Placement {
    /// - Parameters:
    ///   - degrees: a multiple of 360.
    ///   - crs: geographic; a grid of another system is left alone.
    mutating func turn(by degrees: Double, in crs: CRS) {
        extent.left += degrees
        extent.right += degrees
        if finest.crs == crs { finest.originX += degrees }
    }
}

extension Scene {
    mutating func turn(by degrees: Double, in crs: CRS) {
        for (name, band) in bands where band.grid.crs == crs { bands[name]?.grid.originX += degrees }
        if classification?.grid.crs == crs {
            classification?.grid.originX += degrees
            for part in classification?.parts?.indices ?? 0..<0 {
                classification?.parts?[part].grid.originX += degrees
            }
        }
    }
}
