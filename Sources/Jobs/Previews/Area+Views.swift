import Basics

// Compares the areas of views with those of jobs and scenes, also across the antimeridian.
extension Area {
    static let world = Area(west: -180, south: -90, east: 180, north: 90)

    /// The same area with longitudes from −180 to 180. A web map repeats the world beyond these.
    var wrapped: Area {
        guard east - west < 360 else { return Area(west: -180, south: south, east: 180, north: north) }
        return Area(
            west: west.remainder(dividingBy: 360), south: south, east: east.remainder(dividingBy: 360),
            north: north)
    }

    /// The area in degrees, whose right edge may lie beyond 180°.
    var unwrapped: Bounds { Bounds(left: west, bottom: south, right: unwrappedEast, top: north) }

    /// Returns the bounding box of what both areas cover, or nil if that is nothing.
    func overlap(with other: Area) -> Area? {
        let isNarrower = unwrappedEast - west <= other.unwrappedEast - other.west
        let (narrow, wide) = isNarrower ? (unwrapped, other.unwrapped) : (other.unwrapped, unwrapped)
        let parts = [0.0, 360, -360].map { narrow.intersection(wide.shifted(by: $0)) }.filter { !$0.isEmpty }
        guard let first = parts.first else { return nil }
        let all = parts.reduce(first) { $0.union($1) }
        return Area(west: all.left, south: all.bottom, east: all.right, north: all.top).wrapped
    }
}

extension Bounds {
    func shifted(by x: Double) -> Bounds {
        Bounds(left: left + x, bottom: bottom, right: right + x, top: top)
    }
}
