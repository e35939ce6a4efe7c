import Basics
import Files
import Plans
import Projection
import Requests
import Vectors

/// Determines a mosaic's extent: the requested bounding box, or the part of the scenes inside the clip.
struct JobArea {
    /// The bounding box in degrees, or nil for the full extent of the scenes.
    let degrees: Area?
    let clip: Clip?
    private let request: MosaicRequest

    /// - Parameter file: the request's clip file, if it has one.
    /// - Throws: `EngineError` if the clip cannot be read or is outside the scenes.
    init(_ request: MosaicRequest, _ scenes: [Scene], _ bands: Set<String>, clip file: SourceAccess?) throws {
        try self.init(request, clip: file) { try ScenePlacement.area(of: scenes, bands) }
    }

    /// - Parameter areaOfScenes: is asked only if the request has a clip and no bounding box.
    init(_ request: MosaicRequest, clip file: SourceAccess?, areaOfScenes: () throws -> Area) throws {
        self.request = request
        guard let file, let path = request.clip else {
            clip = nil
            degrees = request.area
            return
        }
        let near = try request.area ?? areaOfScenes()
        let clip = try Self.withErrorContext(path) { try Clip.read(file, near: near) }
        self.clip = clip
        guard let area = request.area ?? clip.area(within: near) else {
            throw EngineError(
                "cannot use the clip \(path.onOneLine): it is outside the mosaic, whose scenes cover "
                    + "\(near.sentence); check that `clip` gives longitude first, then latitude")
        }
        degrees = area
    }

    /// Returns the bounding box in the job's CRS, or nil for the full extent of the scenes.
    ///
    /// - Parameter placements: the scenes' extents in `crs`. There must be at least one.
    /// - Throws: an error if the area cannot be transformed to the CRS, or is outside all scenes.
    func bounds(in crs: CRS, _ placements: [Placement]) throws -> Bounds? {
        if let area = request.area {
            let bounds = try area.bounds(in: crs)
            try checkOverlap(area, bounds, crs, placements)
            return bounds
        }
        guard let clip, let degrees else { return nil }
        var reach = placements.dropFirst().reduce(placements[0].extent) { $0.union($1.extent) }
        if try CoordinateSystem(crs).isGeographic { reach = reach.intersection(try degrees.bounds(in: crs)) }
        return try Self.withErrorContext(request.clip) { try clip.extent(in: crs, within: reach) }
    }

    /// Trims the outer rows and columns in which the clip keeps no pixel. They arise when reprojection moves
    /// a clip edge slightly past a pixel edge. An explicitly requested area is not trimmed.
    ///
    /// - Throws: `EngineError` when the clip leaves nothing of the grid.
    func cut(_ grid: Grid) throws -> Grid {
        guard let clip else { return grid }
        let kept = try Self.withErrorContext(request.clip) { () throws -> PixelWindow in
            if request.area != nil { _ = try clip.extent(in: grid.crs, within: grid.bounds) }
            guard let window = try clip.window(on: grid) else {
                throw RasterError(
                    "its polygons contain no pixel centre, because they are smaller than a pixel or fall "
                        + "between two centres (pixel size \(grid.pixelWidth) in \(grid.crs)); choose a "
                        + "finer `resolution`, or draw larger polygons"
                )
            }
            return window
        }
        guard request.area == nil else { return grid }
        let corner = grid.bounds(of: kept)
        var cut = grid
        cut.originX = corner.left
        cut.originY = corner.top
        cut.columns = kept.width
        cut.rows = kept.height
        return cut
    }

    /// - Throws: `EngineError` when hardly any of the grid is covered.
    func check(_ grid: Grid, _ placements: [Placement]) throws {
        let coverage = Self.coverage(of: grid.bounds, placements)
        let pixels = Double(grid.columns) * Double(grid.rows)
        let size = "the mosaic would have \(grid.columns) × \(grid.rows) pixels, nearly all of them empty: "
        if coverage < 0.05, pixels > 0x1p20, let area = request.area,
            let guessIntendedArea = Self.guessIntendedArea(
                area, in: grid.crs, placements, atLeast: max(0.1, 10 * coverage))
        {
            throw EngineError(
                size + "`bbox` takes west,south,east,north; did you mean `bbox=\(guessIntendedArea.numbers)`?"
            )
        }
        guard coverage < 0.001, pixels > 0x1p24 else { return }
        guard request.area == nil else {
            throw EngineError(
                size + "the scenes cover less than a thousandth of the area; choose a smaller `bbox`")
        }
        throw EngineError(
            size + "the scenes are far apart; make one mosaic per group, or choose an area with `bbox`")
    }

    private func checkOverlap(_ area: Area, _ bounds: Bounds, _ crs: CRS, _ placements: [Placement]) throws {
        guard !placements.contains(where: { $0.extent.intersects(bounds) }) else { return }
        let union = placements.dropFirst().reduce(placements[0].extent) { $0.union($1.extent) }
        var covered = "\(union.left),\(union.bottom) to \(union.right),\(union.top) in \(crs)"
        if let degrees = try? Area(covering: union, in: crs) {
            covered = degrees.sentence
        }
        let remedy =
            Self.guessIntendedArea(area, in: crs, placements, atLeast: 0.01).map {
                "did you mean `bbox=\($0.numbers)`?"
            }
            ?? "check `bbox` (west,south,east,north), or add scenes"
        throw EngineError(
            "the area (\(area.sentence)) is outside all scenes (\(covered)); \(remedy)")
    }

    /// Returns the fraction of `bounds` that the scenes cover. Overlaps count more than once.
    private static func coverage(of bounds: Bounds, _ placements: [Placement]) -> Double {
        placements.reduce(0) { $0 + $1.extent.intersection(bounds).size } / bounds.size
    }

    /// Guesses the intended bounding box by reordering its coordinates to cover more of the scenes.
    private static func guessIntendedArea(
        _ area: Area, in crs: CRS, _ placements: [Placement], atLeast least: Double
    ) -> Area? {
        let orders = area.otherOrders.map { order in
            // An area outside the domain of the CRS cannot be the intended one.
            guard let bounds = try? order.bounds(in: crs) else {
                return (order, 0.0)
            }
            return (order, coverage(of: bounds, placements))
        }
        return orders.filter { $0.1 >= least }.max { $0.1 < $1.1 }?.0
    }

    /// Runs `body`, and adds the name of the clip file to any error that it throws.
    private static func withErrorContext<T>(_ path: String?, _ body: () throws -> T) throws -> T {
        do {
            return try body()
        } catch let error as RasterError {
            throw EngineError("cannot use the clip \((path ?? "").onOneLine): \(error)")
        }
    }
}
