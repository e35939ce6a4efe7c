import Mosaic
import Raster
import Vectors

/// The area of a mosaic: what the request asks for, else what its clip leaves of the scenes.
struct JobArea {
    /// In degrees; nil: all that the scenes cover.
    let degrees: Area?
    let clip: Clip?
    private let request: MosaicRequest

    /// - Parameter file: the way to the request's clip; nil without one.
    /// - Throws: `EngineError` when the clip cannot be read or lies elsewhere.
    init(_ request: MosaicRequest, _ scenes: [Scene], _ bands: Set<String>, clip file: SourceAccess?) throws {
        self.request = request
        guard let file, let path = request.clip else {
            (clip, degrees) = (nil, request.area)
            return
        }
        let near = try request.area ?? ScenePlacement.area(of: scenes, bands)
        let clip = try Self.naming(path) { try Clip.read(file, near: near) }
        self.clip = clip
        guard let area = request.area ?? clip.area(within: near) else {
            throw EngineError(
                "cannot use the clip \(path.onOneLine): it is outside the mosaic, whose scenes "
                    + "cover \(near.sentence); check `clip`, whose coordinates are longitude, then "
                    + "latitude")
        }
        degrees = area
    }

    /// The area in the job's system; nil: all that the scenes cover.
    ///
    /// - Parameter placements: not empty.
    /// - Throws: a sentence when the area has no place in the system, or lies outside all scenes.
    func bounds(in crs: CRS, _ placements: [Placement]) throws -> Bounds? {
        if let area = request.area {
            let bounds = try area.bounds(in: crs)
            try checkTouch(area, bounds, crs, placements)
            return bounds
        }
        guard let clip, let degrees else { return nil }
        var reach = placements.dropFirst().reduce(placements[0].extent) { $0.union($1.extent) }
        if try CoordinateSystem(crs).isGeographic { reach = reach.intersection(try degrees.bounds(in: crs)) }
        return try Self.naming(request.clip) { try clip.extent(in: crs, within: reach) }
    }

    /// The grid without the rows and columns at its edges of which the clip keeps no pixel: an edge that lies
    /// on one of the grid leaves it by a hair when it was brought from another system. One that was asked for
    /// stays.
    ///
    /// - Throws: `EngineError` when the clip leaves nothing of the grid.
    func cut(_ grid: Grid) throws -> Grid {
        guard let clip else { return grid }
        let kept = try Self.naming(request.clip) { () throws -> PixelWindow in
            if request.area != nil { _ = try clip.extent(in: grid.crs, within: grid.bounds) }
            guard let window = try clip.window(on: grid) else {
                throw RasterError(
                    "its polygons contain no pixel centre, because they are smaller than a pixel or lie "
                        + "between two (pixel size \(grid.pixelWidth) in \(grid.crs)); choose a finer "
                        + "`resolution`, or draw them larger")
            }
            return window
        }
        guard request.area == nil else { return grid }
        let corner = grid.bounds(of: kept)
        var cut = grid
        (cut.originX, cut.originY, cut.columns, cut.rows) = (corner.left, corner.top, kept.width, kept.height)
        return cut
    }

    /// - Throws: `EngineError` when hardly any of the grid is covered.
    func check(_ grid: Grid, _ placements: [Placement]) throws {
        let share = Self.share(of: grid.bounds, placements)
        let pixels = Double(grid.columns) * Double(grid.rows)
        let size = "the mosaic would have \(grid.columns) × \(grid.rows) pixels, nearly all of them empty: "
        if share < 0.05, pixels > 0x1p20, let area = request.area,
            let meant = Self.meant(area, in: grid.crs, placements, atLeast: max(0.1, 10 * share))
        {
            throw EngineError(
                size + "`bbox` takes west,south,east,north; did you mean `bbox=\(meant.numbers)`?")
        }
        guard share < 0.001, pixels > 0x1p24 else { return }
        guard request.area == nil else {
            throw EngineError(
                size + "the scenes cover less than a thousandth of the area; choose a smaller `bbox`")
        }
        throw EngineError(
            size + "the scenes are far apart; make one mosaic per group, or choose an area with `bbox`")
    }

    private func checkTouch(_ area: Area, _ bounds: Bounds, _ crs: CRS, _ placements: [Placement]) throws {
        guard !placements.contains(where: { $0.extent.intersects(bounds) }) else { return }
        let union = placements.dropFirst().reduce(placements[0].extent) { $0.union($1.extent) }
        var covered = "\(union.left),\(union.bottom) to \(union.right),\(union.top) in \(crs)"
        if let degrees = try? Area(covering: union, in: crs) {
            covered = degrees.sentence
        }
        let remedy =
            Self.meant(area, in: crs, placements, atLeast: 0.01).map { "did you mean `bbox=\($0.numbers)`?" }
            ?? "check `bbox` (west,south,east,north), or add scenes"
        throw EngineError(
            "the area (\(area.sentence)) is outside all scenes (\(covered)); \(remedy)")
    }

    /// How much of `bounds` the scenes cover, from 0 to 1; what several cover counts more than once.
    private static func share(of bounds: Bounds, _ placements: [Placement]) -> Double {
        placements.reduce(0) { $0 + $1.extent.intersection(bounds).size } / bounds.size
    }

    /// The area that the same numbers give in another order, where the scenes cover more of it.
    private static func meant(
        _ area: Area, in crs: CRS, _ placements: [Placement], atLeast least: Double
    ) -> Area? {
        let orders = area.otherOrders.map { order in
            // An area without a place in the system is none that anybody meant.
            guard let bounds = try? order.bounds(in: crs) else {
                return (order, 0.0)
            }
            return (order, share(of: bounds, placements))
        }
        return orders.filter { $0.1 >= least }.max { $0.1 < $1.1 }?.0
    }

    /// Runs `body` and names the clip's file in what it throws.
    private static func naming<T>(_ path: String?, _ body: () throws -> T) throws -> T {
        do {
            return try body()
        } catch let error as RasterError {
            throw EngineError("cannot use the clip \((path ?? "").onOneLine): \(error)")
        }
    }
}
