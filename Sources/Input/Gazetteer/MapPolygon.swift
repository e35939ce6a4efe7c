import CGDAL

/// A polygon of a country or province on the low-resolution world map.
struct MapPolygon {
    /// A closed ring with integer vertices in units of 1e-5 degrees, so that the shared vertices of
    /// neighbouring polygons compare equal.
    struct Ring {
        var x: [Int]
        var y: [Int]
    }

    /// The outer ring, followed by the holes.
    let rings: [Ring]
    let west: Double
    let south: Double
    let east: Double
    let north: Double
    /// The approximate area in square degrees.
    let size: Double

    init(rings: [Ring]) {
        self.rings = rings
        let (x, y) = (rings[0].x, rings[0].y)
        (west, east) = (Double(x.min() ?? 0) / 1e5, Double(x.max() ?? 0) / 1e5)
        (south, north) = (Double(y.min() ?? 0) / 1e5, Double(y.max() ?? 0) / 1e5)
        var sum = 0
        for next in 1..<x.count { sum += x[next - 1] * y[next] - x[next] * y[next - 1] }
        size = Double(abs(sum)) / 2e10
    }

    static func all(of geometry: OGRGeometryH) -> [MapPolygon] {
        let kind = OGR_GT_Flatten(OGR_G_GetGeometryType(geometry))
        let parts = (0..<OGR_G_GetGeometryCount(geometry)).compactMap { OGR_G_GetGeometryRef(geometry, $0) }
        if kind == wkbMultiPolygon { return parts.flatMap(all) }
        let rings = parts.map(ring).filter { $0.x.count > 3 }
        return kind == wkbPolygon && !rings.isEmpty ? [MapPolygon(rings: rings)] : []
    }

    private static func ring(_ geometry: OGRGeometryH) -> Ring {
        let count = Int(OGR_G_GetPointCount(geometry))
        var (x, y) = ([Double](repeating: 0, count: count), [Double](repeating: 0, count: count))
        let step = Int32(MemoryLayout<Double>.stride)
        _ = OGR_G_GetPoints(geometry, &x, step, &y, step, nil, 0)
        return Ring(x: x.map { fixedPoint($0, 180) }, y: y.map { fixedPoint($0, 90) })
    }

    private static func fixedPoint(_ degrees: Double, _ limit: Double) -> Int {
        Int((max(-limit, min(limit, degrees)) * 1e5).rounded())
    }

    /// Returns whether the two bounding boxes are less than ten degrees apart.
    func isNear(_ other: MapPolygon) -> Bool {
        max(west - other.east, other.west - east, south - other.north, other.south - north) < 10
    }

    /// The label position: the centre of the widest interior segment at the polygon's middle latitude.
    var labelPoint: [Double] {
        // The scan line runs between two integers, so that it hits no vertex.
        let level = ((south + north) / 2 * 1e5).rounded() + 0.5
        var crossings: [Double] = []
        for ring in rings {
            for next in 1..<ring.x.count {
                let (low, high) = (Double(ring.y[next - 1]), Double(ring.y[next]))
                guard (low > level) != (high > level) else { continue }
                let (begin, end) = (Double(ring.x[next - 1]), Double(ring.x[next]))
                crossings.append(begin + (level - low) / (high - low) * (end - begin))
            }
        }
        crossings.sort()
        var widest = (west: west * 1e5, east: west * 1e5)
        for pair in 0..<crossings.count / 2 {
            let (begin, end) = (crossings[2 * pair], crossings[2 * pair + 1])
            if end - begin > widest.east - widest.west { widest = (begin, end) }
        }
        return [(widest.west + widest.east) / 2e5, level / 1e5]
    }
}

/// The lines along which provinces touch.
struct BorderLines {
    /// Lines of level 1 separate countries, and lines of level 2 the provinces of one country.
    private(set) var lines: [Coastline.Ring] = []

    init(_ provinces: [(country: String, polygons: [MapPolygon])]) {
        // This maps each edge to the last province that has it. The other province draws the edge.
        var lastProvince: [Int: Int] = [:]
        for (number, province) in provinces.enumerated() {
            for ring in province.polygons.flatMap(\.rings) {
                for next in 1..<ring.x.count { lastProvince[Self.edge(ring, next)] = number }
            }
        }
        for (number, province) in provinces.enumerated() {
            for ring in province.polygons.flatMap(\.rings) {
                add(ring) { next in
                    guard let other = lastProvince[Self.edge(ring, next)], other != number else { return 0 }
                    return provinces[other].country == province.country ? 2 : 1
                }
            }
        }
    }

    /// Returns a key for the edge that ends at a vertex, independent of its direction. The midpoint is
    /// unique, because borders do not cross.
    private static func edge(_ ring: MapPolygon.Ring, _ end: Int) -> Int {
        (ring.x[end - 1] + ring.x[end]) << 32 + ring.y[end - 1] + ring.y[end]
    }

    /// Adds a ring's border segments as lines. `level` returns each edge's border level, or 0 to skip it.
    private mutating func add(_ ring: MapPolygon.Ring, level: (Int) -> Int) {
        var previousLevel = 0
        for next in 1..<ring.x.count {
            let edgeLevel = level(next)
            if edgeLevel != 0 {
                if edgeLevel != previousLevel {
                    lines.append(Coastline.Ring(level: edgeLevel, points: Self.vertex(ring, next - 1)))
                }
                lines[lines.count - 1].points += Self.vertex(ring, next)
            }
            previousLevel = edgeLevel
        }
    }

    private static func vertex(_ ring: MapPolygon.Ring, _ index: Int) -> [Double] {
        [Double(ring.x[index]) / 1e5, Double(ring.y[index]) / 1e5]
    }
}
