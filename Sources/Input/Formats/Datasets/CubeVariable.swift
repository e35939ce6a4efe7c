/// Describes the non-spatial axes of a NetCDF or Zarr variable. As a raster, the variable has one band for
/// each combination of their values.
public struct CubeVariable: Hashable, Sendable {
    /// A non-spatial dimension, or the scalar date of a variable without a time dimension.
    public struct Axis: Hashable, Sendable {
        public var name: String
        public var count: Int
        /// The units and the calendar follow the CF conventions: `days since 1990-01-01`, `noleap`.
        public var units: String?
        public var calendar: String?
        /// The coordinate values. The list is empty if the file has no numeric ones.
        public var values: [Double]
        /// The beginning and the end of each step.
        public var bounds: [Double]?
        public var labels: [String]?

        public init(name: String, units: String? = nil, calendar: String? = nil, values: [Double]) {
            self.name = name
            self.units = units
            self.calendar = calendar
            self.values = values
            count = values.count
        }

        /// Whether this is a time axis.
        public var isTime: Bool { Self.isTime(units) }

        static func isTime(_ units: String?) -> Bool {
            units.map { $0.lowercased().contains(" since ") || $0.contains(" as %Y") } ?? false
        }
    }

    public let name: String
    /// The last axis changes fastest from band to band.
    public let axes: [Axis]
    /// Warnings for the user about the georeferencing.
    public var warnings: [String] = []

    /// Returns the band number, starting at 1, for an index along each axis.
    public func number(at steps: [Int]) -> Int { 1 + zip(steps, axes).reduce(0) { $0 * $1.1.count + $1.0 } }
}
