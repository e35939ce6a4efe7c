/// The area asked for, in degrees (WGS 84).
public struct Area: Codable, Hashable, Sendable {
    public var west: Double
    public var south: Double
    /// Less than `west` when the area crosses the 180° meridian (RFC 7946, section 5.2).
    public var east: Double
    public var north: Double

    public init(west: Double, south: Double, east: Double, north: Double) {
        self.west = west
        self.south = south
        self.east = east
        self.north = north
    }

    /// The area between two opposite corners, given in any order, by the shorter way round the globe
    /// (Grid.md, Areas).
    public init(
        cornerLatitude a: Double, longitude b: Double, otherLatitude c: Double, otherLongitude d: Double
    ) {
        let low = min(b, d)
        let high = max(b, d)
        let crosses = high - low > 180
        self.init(west: crosses ? high : low, south: min(a, c), east: crosses ? low : high, north: max(a, c))
    }

    /// Whether the area runs eastward through 180° (RFC 7946, 5.2).
    public var crossesAntimeridian: Bool { west > east }

    /// `east` counted on from `west`, past 180° when the area crosses it.
    public var unwrappedEast: Double { crossesAntimeridian ? east + 360 : east }
}
