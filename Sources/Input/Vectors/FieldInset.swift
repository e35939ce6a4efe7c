import CGDAL
import Foundation
import Mosaic
import Raster

extension FieldFile {
    /// Moves the borders of all polygons inwards, also around holes. Points stay as they are.
    ///
    /// - Throws: `RasterError` when there is no polygon, or one has no place on the Earth.
    public mutating func inset(by metres: Double) throws {
        guard shapes.contains(where: { !$0.polygons.isEmpty }) else {
            throw RasterError("`inset` shrinks polygons, and it has none; leave it out")
        }
        let transform = try CoordinateTransform(from: crs, to: .wgs84)
        var vanished: [String] = []
        for number in shapes.indices where !shapes[number].polygons.isEmpty {
            let before = shapes[number].polygons
            shapes[number].polygons = try before.flatMap { rings in
                guard let inner = GroundPlane(around: rings[0], transform)?.inset(rings, by: metres) else {
                    throw RasterError("cannot shrink the field \(names[number].quoted); check its corners")
                }
                return inner
            }
            guard shapes[number].polygons.isEmpty else { continue }
            shapes[number].vanished = before.compactMap(\.first)
            vanished.append(names[number])
        }
        notes.append("polygons are measured without a border of \(RequestError.shown(metres)) m")
        guard !vanished.isEmpty else { return }
        warnings.append(
            "`inset` leaves nothing of \(vanished.count) of \(names.count) fields, "
                + "whose rows have no numbers: \(Self.some(vanished, most: 20))")
    }
}

/// Metres east and north of a polygon's middle, as a linear map of its own system: straight edges stay so.
private struct GroundPlane {
    private let centre: (x: Double, y: Double)
    /// Metres for a unit of x and of y.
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
        // The metres of UTM count as they are, as in other programs.
        if [1, 2].allSatisfy({ abs(hypot(across[$0], along[$0]) - 1) < 0.002 }) { return }
        (east, north) = ((across[1], across[2]), (along[1], along[2]))
        guard determinant.isNormal else { return nil }
    }

    /// nil when GEOS fails.
    func inset(_ rings: [Ring], by metres: Double) -> [[Ring]]? {
        let (outer, inner) = (PolygonList(), PolygonList())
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
        return inner.map { Ring.all(of: $0).map(back) }
    }

    private func back(_ ring: Ring) -> Ring {
        var own = ring
        for (place, (x, y)) in zip(ring.x, ring.y).enumerated() {
            own.x[place] = centre.x + (north.y * x - east.y * y) / determinant
            own.y[place] = centre.y + (east.x * y - north.x * x) / determinant
        }
        return own
    }
}
