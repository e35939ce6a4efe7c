public import Basics

/// A group of fields (polygons) whose zonal statistics are computed on one pixel grid. A job has several
/// zones if its scenes lie on several grids (ZonalStatistics.md, Pixel grid).
public struct FieldZone: Hashable, Sendable {
    public var grid: Grid
    /// Indices into the plan's scenes, in this zone's compositing order.
    public var scenes: [Int]
    /// The extent of each scene in the grid's CRS.
    public var extents: [Bounds]
    /// The indices of the zone's fields among the plan's fields, in ascending order.
    public var rows: [Int]
    /// The outlines of these fields in pixels of the grid, without names.
    public var fields: FieldOutlines
    /// Pixels of the grid by which masked areas grow.
    public var maskBuffer: Double
    /// The names of the periods for which the fields are measured in this zone, or nil for all periods.
    public var periods: [String]?

    public init(
        grid: Grid, scenes: [Int], extents: [Bounds], rows: [Int], fields: FieldOutlines, maskBuffer: Double
    ) {
        self.grid = grid
        self.scenes = scenes
        self.extents = extents
        self.rows = rows
        self.fields = fields
        self.maskBuffer = maskBuffer
    }

    func isActive(in period: String?) -> Bool { periods?.contains(period ?? "") ?? true }

    /// Returns the zone restricted to some scenes, given a map from old to new scene indices.
    func renumbered(_ newNumbers: [Int: Int]) -> FieldZone {
        var zone = self
        zone.extents = zip(scenes, extents).filter { newNumbers[$0.0] != nil }.map(\.1)
        zone.scenes = scenes.compactMap { newNumbers[$0] }
        return zone
    }
}
