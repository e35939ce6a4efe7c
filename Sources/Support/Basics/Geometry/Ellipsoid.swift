import Foundation

/// The ellipsoid of WGS 84.
package enum Ellipsoid {
    static let radius = 6_378_137.0
    static let squaredEccentricity = 0.006_694_379_990_14

    /// A point of its surface, in metres from its centre.
    static func point(longitude: Double, latitude: Double) -> SIMD3<Double> {
        let (east, north) = (longitude * .pi / 180, latitude * .pi / 180)
        let across = radius / (1 - squaredEccentricity * sin(north) * sin(north)).squareRoot()
        return across
            * SIMD3(cos(north) * cos(east), cos(north) * sin(east), (1 - squaredEccentricity) * sin(north))
    }

    /// From the radii of curvature across and along the meridian (Snyder 1987, equations 4-20 and 4-18).
    package static func metresPerDegree(at latitude: Double) -> (east: Double, north: Double) {
        let angle = latitude * .pi / 180
        let root = (1 - squaredEccentricity * sin(angle) * sin(angle)).squareRoot()
        let across = radius / root * .pi / 180
        return (across * max(1e-6, cos(angle)), across * (1 - squaredEccentricity) / (root * root))
    }
}
