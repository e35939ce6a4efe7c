import Foundation

/// Converts degrees to metres on the WGS 84 ellipsoid.
package enum Ellipsoid {
    static let radius = 6_378_137.0
    static let squaredEccentricity = 0.006_694_379_990_14

    /// Returns the geocentric coordinates of a surface point in metres.
    package static func point(longitude: Double, latitude: Double) -> SIMD3<Double> {
        let (lon, lat) = (longitude * .pi / 180, latitude * .pi / 180)
        let primeVerticalRadius = radius / (1 - squaredEccentricity * sin(lat) * sin(lat)).squareRoot()
        return primeVerticalRadius
            * SIMD3(cos(lat) * cos(lon), cos(lat) * sin(lon), (1 - squaredEccentricity) * sin(lat))
    }

    /// Returns the length of a degree, from the radii of curvature (Snyder 1987, equations 4-20 and 4-18).
    package static func metresPerDegree(at latitude: Double) -> (east: Double, north: Double) {
        let angle = latitude * .pi / 180
        let root = (1 - squaredEccentricity * sin(angle) * sin(angle)).squareRoot()
        let primeVerticalDegree = radius / root * .pi / 180
        return (
            primeVerticalDegree * max(1e-6, cos(angle)),
            primeVerticalDegree * (1 - squaredEccentricity) / (root * root)
        )
    }
}
