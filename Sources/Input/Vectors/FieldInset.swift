import Basics
import CGDAL
import Foundation
import Projection

// Implements the `inset` option, which shrinks field polygons before zonal statistics are computed.

extension FieldFile {
    /// Moves the borders of all polygons inwards, also around holes. Points stay as they are.
    ///
    /// - Throws: `RasterError` if there is no polygon, or one cannot be transformed or buffered.
    public mutating func inset(by metres: Double) throws {
        guard shapes.contains(where: { !$0.polygons.isEmpty }) else {
            throw RasterError("`inset` shrinks polygons, but the file has no polygons; leave it out")
        }
        let transform = try CoordinateTransform(from: crs, to: .wgs84)
        var vanished: [String] = []
        for number in shapes.indices where !shapes[number].polygons.isEmpty {
            let before = shapes[number].polygons
            shapes[number].polygons = try before.flatMap { rings in
                guard let inner = GroundPlane(around: rings[0], transform)?.inset(rings, by: metres) else {
                    throw RasterError("cannot shrink the field \(names[number].quoted); check its vertices")
                }
                return inner
            }
            guard shapes[number].polygons.isEmpty else { continue }
            shapes[number].vanished = before.compactMap(\.first)
            vanished.append(names[number])
        }
        notes.append("polygons are shrunk by \(RequestError.formatted(metres)) m before they are measured")
        guard !vanished.isEmpty else { return }
        warnings.append(
            "`inset` shrinks \(vanished.count) of \(names.count) fields to nothing, "
                + "so their rows have no statistics: \(Self.abbreviatedList(vanished, most: 20))")
    }
}

/// A local frame in metres around a polygon's centre. It is linear in the CRS, so edges stay straight.
private struct GroundPlane {
    private let centre: (x: Double, y: Double)
    /// The metres east and north per CRS unit of x and y.
    private var (east, north) = ((x: 1.0, y: 0.0), (x: 0.0, y: 1.0))
    private var determinant: Double { east.x * north.y - east.y * north.x }

    init?(around ring: Ring, _ toDegrees: CoordinateTransform) {
        guard let box = ring.bounds else { return nil }
        centre = (box.centre.x, box.centre.y)
        let step = min(box.right - box.left, box.top - box.bottom) / 100
        var (x, y) = ([centre.x, centre.x + step, centre.x], [centre.y, centre.y, centre.y + step])
        toDegrees.transform(x: &x, y: &y)
        let degree = Ellipsoid.metresPerDegree(at: y[0])
        let across = x.map { ($0 - x[0]).remainder(dividingBy: 360) * degree.east / step }
        let along = y.map { ($0 - y[0]) * degree.north / step }
        // UTM metres are used without scale correction, as in other programs.
        if [1, 2].allSatisfy({ abs(hypot(across[$0], along[$0]) - 1) < 0.002 }) { return }
        (east, north) = ((across[1], across[2]), (along[1], along[2]))
        guard determinant.isNormal else { return nil }
    }

    /// Returns the shrunken polygons, or nil if GEOS fails.
    func inset(_ rings: [Ring], by metres: Double) -> [[Ring]]? {
        let outer = PolygonList()
        let inner = PolygonList()
        outer.append(
            rings.map { ring in
                let corners = zip(ring.x, ring.y).map { ($0 - centre.x, $1 - centre.y) }
                return Ring(
                    x: corners.map { east.x * $0 + east.y * $1 },
                    y: corners.map { north.x * $0 + north.y * $1 })
            })
        guard case let shrunk?? = outer.map({ OGR_G_Buffer($0, -metres, 16) }).first else { return nil }
        defer { OGR_G_DestroyGeometry(shrunk) }
        if OGR_G_IsEmpty(shrunk) == 0 { inner.copy(of: shrunk) }
        return inner.map { Ring.all(of: $0).map(inSourceCRS) }
    }

    private func inSourceCRS(_ ring: Ring) -> Ring {
        var result = ring
        for (index, (x, y)) in zip(ring.x, ring.y).enumerated() {
            result.x[index] = centre.x + (north.y * x - east.y * y) / determinant
            result.y[index] = centre.y + (east.x * y - north.x * x) / determinant
        }
        return result
    }
}
