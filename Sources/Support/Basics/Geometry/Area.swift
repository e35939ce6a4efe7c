/// A bounding box in degrees (WGS 84), such as the area of interest of a request.
public struct Area: Hashable, Sendable {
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

    /// The area between two opposite corners, given in any order, by the shorter way round the globe.
    public init(
        cornerLatitude latitude: Double, longitude: Double, otherLatitude: Double, otherLongitude: Double
    ) {
        let low = min(longitude, otherLongitude)
        let high = max(longitude, otherLongitude)
        let crosses = high - low > 180
        self.init(
            west: crosses ? high : low, south: min(latitude, otherLatitude), east: crosses ? low : high,
            north: max(latitude, otherLatitude))
    }

    /// Whether the area runs eastward through 180° (RFC 7946, 5.2).
    public var crossesAntimeridian: Bool { west > east }

    /// The eastern longitude, plus 360 if the area crosses the antimeridian.
    public var unwrappedEast: Double { crossesAntimeridian ? east + 360 : east }
}
