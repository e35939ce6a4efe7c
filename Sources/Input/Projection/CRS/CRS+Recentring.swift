public import Basics
import CGDAL
import Files

/// Moves the edge of a cylindrical map projection away from an area that crosses it.
extension CRS {
    /// Returns a cylindrical projection with the same coordinates, whose map ends on the far side of an area.
    ///
    /// Grids of the Pacific continue past the edge of their Mercator map, where PROJ never places a point.
    /// Moving the central meridian and the false easting together moves only that edge.
    ///
    /// - Parameter tolerance: by how much the area may pass the edge.
    /// - Returns: nil for other projections, and for an area that stays on the map.
    public func recentred(on area: Bounds, tolerance: Double) throws -> CRS? {
        // No world map ends within 5,000 km of its origin, so most areas need no call to PROJ.
        guard max(abs(area.left), abs(area.right)) > 5e6 else { return nil }
        let system = try CoordinateSystem(self)
        var text: UnsafeMutablePointer<CChar>?
        _ = ReadWatch.$current.withValue(nil) {
            GDALRuntime.capturing { OSRExportToProj4(system.handle, &text) }
        }
        defer { VSIFree(text) }
        let parameters = (text.map { String(cString: $0) } ?? "").split(separator: " ").map(String.init)
        guard ["merc", "eqc", "cea", "mill"].contains(where: { parameters.contains("+proj=" + $0) }) else {
            return nil
        }
        func number(_ prefix: String) -> Double {
            parameters.first { $0.hasPrefix(prefix) }.flatMap { Double($0.dropFirst(prefix.count)) } ?? 0
        }
        let meridian = number("+lon_0=")
        let easting = number("+x_0=") / system.metresPerUnit
        func moved(degrees: Double, x: Double) throws -> CRS {
            let kept = parameters.filter { !$0.hasPrefix("+lon_0=") && !$0.hasPrefix("+x_0=") }.joined(
                separator: " ")
            let longitude = (meridian + degrees).remainder(dividingBy: 360)
            return try CoordinateSystem(text: "\(kept) +lon_0=\(longitude) +x_0=\(x * system.metresPerUnit)")
                .crs
        }
        let quarter = try CoordinateTransform(from: moved(degrees: 90, x: 0), to: moved(degrees: 0, x: 0))
        guard let unitsPerDegree = quarter.transform(x: 0, y: 0).map({ $0.x / 90 }),
            max(area.right - easting, easting - area.left) > 180 * unitsPerDegree + tolerance
        else { return nil }
        let shift = (area.centre.x - easting) / unitsPerDegree
        return abs(shift) < 1 ? nil : try moved(degrees: shift, x: area.centre.x)
    }
}
