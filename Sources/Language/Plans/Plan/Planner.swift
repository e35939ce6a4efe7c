public import Basics
public import Requests

/// The extent and resolution of a scene in the job's CRS. The caller computes them with PROJ.
public struct Placement: Hashable, Sendable {
    /// The union of the bounds of the bands used, in the job's CRS.
    public var extent: Bounds
    /// The finest band used, on its own grid.
    public var finest: Grid
    /// The finest band's pixel size in units of the job's CRS.
    public var pixelWidth: Double
    public var pixelHeight: Double

    public init(extent: Bounds, finest: Grid, pixelWidth: Double, pixelHeight: Double) {
        self.extent = extent
        self.finest = finest
        self.pixelWidth = pixelWidth
        self.pixelHeight = pixelHeight
    }
}

/// Chooses a job's pixel grid and task size from its request and scenes (Rules.md, Grid and CRS).
public enum Planner {
    /// Pixels on a side above which a mosaic cannot be written as TIFF or PNG.
    public static let largestSide = Int(Int32.max)
    /// Tasks above which a job is refused as absurd.
    public static let maxTasks = 4_000_000

    /// The maximum upsampling factor. A larger one is probably a confusion of degrees and metres.
    static let maxUpsampling = 100.0

    /// The job grid.
    ///
    /// The grid is aligned with the first scene, unless the request sets `crs` or `resolution` or the scenes
    /// differ in CRS; then it is aligned to multiples of the resolution. It covers the requested area or the
    /// scenes, rounded outward to whole pixels.
    ///
    /// - Parameters:
    ///   - placements: in plan order, not empty.
    ///   - area: the bounding box asked for, in `crs`; nil: the scenes' union.
    /// - Throws: `PlanError` for an area outside all scenes and for absurd sizes.
    public static func grid(
        request: MosaicRequest, crs: CRS, placements: [Placement], area: Bounds?
    ) throws -> Grid {
        precondition(!placements.isEmpty, "a plan needs a scene")
        let union = placements.dropFirst().reduce(placements[0].extent) { $0.union($1.extent) }
        if let area, !placements.contains(where: { $0.extent.intersects(area) }) {
            throw PlanError(
                "the area (\(text(area))) is outside all scenes (\(text(union)) in \(crs)); "
                    + "check `bbox` (west,south,east,north), or add scenes")
        }
        let snapped =
            request.crs != nil || request.resolution != nil || placements.contains { $0.finest.crs != crs }
        try checkUpsampling(of: request, in: crs, placements)
        if let resolution = request.resolution,
            resolution > max(union.right - union.left, union.top - union.bottom)
        {
            throw PlanError(
                "with `resolution` \(resolution), one pixel is larger than the extent of the scenes "
                    + "(\(text(union)) in \(crs)); give `resolution` in the units of that CRS"
            )
        }
        let width = request.resolution ?? placements.map(\.pixelWidth).reduce(.infinity, min)
        let height = request.resolution ?? placements.map(\.pixelHeight).reduce(.infinity, min)
        let origin: (x: Double, y: Double) =
            snapped ? (0, 0) : (placements[0].finest.originX, placements[0].finest.originY)
        let unboundedGrid = Grid(
            crs: crs, originX: origin.x, originY: origin.y, pixelWidth: width, pixelHeight: height,
            columns: 0,
            rows: 0)
        return try cut(unboundedGrid, to: area ?? union)
    }

    /// - Throws: `PlanError` if the requested resolution is absurdly fine for the scenes.
    public static func checkUpsampling(of request: MosaicRequest, in crs: CRS, _ placements: [Placement])
        throws
    {
        let finest = placements.map { min($0.pixelWidth, $0.pixelHeight) }.reduce(.infinity, min)
        if let resolution = request.resolution, resolution * maxUpsampling < finest * (1 - 1e-9) {
            throw PlanError(
                "`resolution` \(resolution) is over \(Int(maxUpsampling)) times finer than the "
                    + "scenes (\(finest) in \(crs)); choose a coarser one")
        }
    }

    private static func cut(_ unboundedGrid: Grid, to area: Bounds) throws -> Grid {
        let columns = (area.right - area.left) / unboundedGrid.pixelWidth
        let rows = (area.top - area.bottom) / unboundedGrid.pixelHeight
        let limit = Double(largestSide)
        guard columns.isFinite, rows.isFinite, columns < limit, rows < limit,
            abs(area.left - unboundedGrid.originX) / unboundedGrid.pixelWidth < 1e15,
            abs(area.top - unboundedGrid.originY) / unboundedGrid.pixelHeight < 1e15
        else {
            throw PlanError(
                "the mosaic would have more than \(largestSide) pixels in width or height; choose a smaller "
                    + "area or a coarser `resolution`")
        }
        let window = unboundedGrid.windowCovering(area)
        guard !window.isEmpty else {
            throw PlanError("the area is smaller than a pixel; check `bbox`")
        }
        return unboundedGrid.part(window)
    }

    /// Returns the side of a task in pixels: 1024 if that gives some dozens of tasks, less for a smaller
    /// mosaic, and 2048 for a mosaic that has a thousand tasks of that size.
    ///
    /// The size affects only how work is distributed, and never the result.
    public static func taskEdge(columns: Int, rows: Int) -> Int {
        for (edge, minTasks) in [(2048, 1000), (1024, 24)]
        where ((columns + edge - 1) / edge) * ((rows + edge - 1) / edge) >= minTasks { return edge }
        return Grid.blockEdge
    }

    /// - Throws: `PlanError` when a mosaic of this size would have an absurd number of tasks.
    public static func checkTasks(columns: Int, rows: Int, edge: Int) throws {
        let tasks = Double((columns + edge - 1) / edge) * Double((rows + edge - 1) / edge)
        guard tasks <= Double(maxTasks) else {
            throw PlanError(
                "the mosaic would have \(columns) × \(rows) pixels in \(Int(tasks)) tasks, and "
                    + "the limit is \(maxTasks) tasks; choose a smaller area or a coarser "
                    + "`resolution`")
        }
    }

    private static func text(_ area: Bounds) -> String {
        "\(area.left),\(area.bottom) to \(area.right),\(area.top)"
    }
}
