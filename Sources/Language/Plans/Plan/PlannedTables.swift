/// The fields (polygons or points) that the tables of a plan describe, and the grids on which they are
/// measured (ZonalStatistics.md).
public struct PlannedTables: Hashable, Sendable {
    /// What a row of a table stands for.
    public enum Kind: Hashable, Sendable {
        /// Each output has a table, with a row for each field and period.
        case statistics
        /// There is one table, with a row for each pixel of each field.
        case pixels
        /// The only field is the whole area, and the result is the area statistics of another plan.
        case areaSums
    }

    public let kind: Kind
    /// All fields, in pixels of the plan's grid.
    public let fields: FieldOutlines
    /// Is empty if all fields are measured on the plan's grid. Otherwise tasks use the grids of their zones,
    /// and the plan's grid, its extents and `fields` are only a map in degrees.
    public let zones: [FieldZone]

    public init(_ kind: Kind, of fields: FieldOutlines, zones: [FieldZone] = []) {
        self.kind = kind
        self.fields = fields
        self.zones = zones
    }

    /// The fields of each zone in pixels of its grid. Tables without zones count as one zone.
    public var fieldsByZone: [FieldOutlines] { zones.isEmpty ? [fields] : zones.map(\.fields) }
}
