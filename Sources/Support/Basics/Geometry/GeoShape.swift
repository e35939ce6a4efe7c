/// A GeoJSON geometry in degrees, prepared for intersection tests.
///
/// Points, lines and the rings of polygons are all edges here; a point is an edge without a length.
public struct GeoShape: Sendable {
    /// A longitude and a latitude.
    public typealias LonLatPoint = SIMD2<Double>

    private struct Edge {
        var from: LonLatPoint
        var to: LonLatPoint
    }

    /// One vertex of each point, line and ring, to detect parts that lie entirely inside a polygon.
    private var samples: [LonLatPoint] = []
    private var edges: [Edge] = []
    /// Each polygon has its outer ring first, then its holes.
    private var polygons: [[[LonLatPoint]]] = []
    private var low = LonLatPoint(repeating: .infinity)
    private var high = LonLatPoint(repeating: -.infinity)

    /// Creates a rectangle, which crosses the antimeridian if `west` is greater than `east`.
    public init(west: Double, south: Double, east: Double, north: Double) {
        let east = east < west ? east + 360 : east
        add(polygon: [
            [
                LonLatPoint(west, south), LonLatPoint(east, south), LonLatPoint(east, north),
                LonLatPoint(west, north),
            ]
        ])
    }

    /// Polygons without holes.
    public init(rings: [[LonLatPoint]]) { for ring in rings { add(polygon: [ring]) } }

    /// - Throws: `RequestError` that says what is wrong with the geometry.
    public init(_ geometry: JSONValue) throws {
        for part in GeoJSON.geometries(in: geometry) { try add(part) }
        guard !samples.isEmpty else { throw Self.invalid("has no coordinates") }
        guard low.y >= -90, high.y <= 90 else {
            throw Self.invalid("has a latitude beyond 90°; write longitude first, then latitude")
        }
    }

    private static func invalid(_ what: String) -> RequestError {
        RequestError("the geometry \(what)")
    }

    private mutating func add(_ geometry: JSONValue) throws {
        guard geometry["coordinates"] != nil else {
            throw Self.invalid("is not GeoJSON; use {\"type\": \"Polygon\", \"coordinates\": …}")
        }
        guard let type = GeoJSON.GeometryType(of: geometry) else {
            let name = geometry.typeName ?? ""
            throw Self.invalid("has the unknown type \(name.prefix(40)); use Point, Polygon or another")
        }
        let parts = try GeoJSON.parts(of: geometry, as: type) { fault in
            guard case .notAPosition = fault else { return }
            throw Self.invalid("has a position that is not [longitude, latitude]")
        }
        for part in parts {
            switch part {
            case .point(let position): add(line: [position])
            case .line(let positions): add(line: positions)
            case .polygon(let rings): add(polygon: rings)
            }
        }
    }

    private mutating func add(line: [LonLatPoint]) {
        guard let first = line.first else { return }
        samples.append(first)
        edges += line.count == 1 ? [Edge(from: first, to: first)] : zip(line, line.dropFirst()).map(Edge.init)
        for position in line { (low, high) = (pointwiseMin(low, position), pointwiseMax(high, position)) }
    }

    private mutating func add(polygon rings: [[LonLatPoint]]) {
        let rings = rings.filter { !$0.isEmpty }.map(Self.unwrapped)
        for ring in rings { add(line: ring + ring.prefix(1)) }
        if !rings.isEmpty { polygons.append(rings) }
    }

    /// Makes longitudes continuous in a ring that crosses 180° and has vertices at both ends of the map.
    private static func unwrapped(_ ring: [LonLatPoint]) -> [LonLatPoint] {
        let width = (ring.map(\.x).max() ?? 0) - (ring.map(\.x).min() ?? 0)
        // A ring around the whole globe needs no unwrapping.
        guard width > 180, width < 359.99 else { return ring }
        return ring.map { $0.x < 0 ? LonLatPoint($0.x + 360, $0.y) : $0 }
    }

    /// The bounding box: west, south, east, north.
    public var box: [Double] { [low.x, low.y, high.x, high.y] }

    // MARK: Intersection

    /// Whether the shapes intersect, on whichever side of 180° either of them is written.
    public func intersects(_ other: GeoShape) -> Bool {
        [0.0, 360, -360].contains { shift in
            let shift = LonLatPoint(shift, 0)
            guard all(low + shift .<= other.high), all(high + shift .>= other.low) else { return false }
            if samples.contains(where: { other.contains($0 + shift) }) { return true }
            if other.samples.contains(where: { contains($0 - shift) }) { return true }
            let near = other.edges.filter { Self.touches($0, low + shift, high + shift) }
            return edges.contains { edge in
                let moved = Edge(from: edge.from + shift, to: edge.to + shift)
                return Self.touches(moved, other.low, other.high) && near.contains { Self.cross(moved, $0) }
            }
        }
    }

    /// Whether a point lies in one of the polygons, and in none of its holes.
    private func contains(_ position: LonLatPoint) -> Bool {
        polygons.contains { rings in
            rings.reduce(false) { inside, ring in
                var inside = inside
                var last = ring[ring.count - 1]
                for vertex in ring {
                    if (vertex.y > position.y) != (last.y > position.y),
                        position.x < (last.x - vertex.x) * (position.y - vertex.y) / (last.y - vertex.y)
                            + vertex.x
                    {
                        inside.toggle()
                    }
                    last = vertex
                }
                return inside
            }
        }
    }

    private static func touches(_ edge: Edge, _ low: LonLatPoint, _ high: LonLatPoint) -> Bool {
        all(pointwiseMin(edge.from, edge.to) .<= high) && all(pointwiseMax(edge.from, edge.to) .>= low)
    }

    /// Whether two edges intersect, their ends included.
    private static func cross(_ a: Edge, _ b: Edge) -> Bool {
        guard touches(a, pointwiseMin(b.from, b.to), pointwiseMax(b.from, b.to)) else { return false }
        func side(_ edge: Edge, _ position: LonLatPoint) -> Double {
            let direction = edge.to - edge.from
            let other = position - edge.from
            return direction.x * other.y - direction.y * other.x
        }
        return side(a, b.from) * side(a, b.to) <= 0 && side(b, a.from) * side(b, a.to) <= 0
    }
}
