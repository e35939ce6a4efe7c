import Foundation
import HTTPTypes

/// A GeoJSON geometry in degrees, to tell whether it shares a place with another one.
///
/// Points, lines and the rings of polygons are all edges here; a point is an edge without a length.
struct GeoShape {
    typealias Place = SIMD2<Double>

    /// An edge from one corner to the next.
    private struct Edge {
        var from: Place
        var to: Place
    }

    /// One place of each point, line and ring: it tells whether a part lies inside a polygon whole.
    private var samples: [Place] = []
    private var edges: [Edge] = []
    /// Each with its outer ring first, then its holes.
    private var polygons: [[[Place]]] = []
    private var low = Place(repeating: .infinity)
    private var high = Place(repeating: -.infinity)

    /// A rectangle; one whose west lies beyond its east goes across the 180° meridian.
    init(west: Double, south: Double, east: Double, north: Double) {
        let east = east < west ? east + 360 : east
        add(polygon: [[Place(west, south), Place(east, south), Place(east, north), Place(west, north)]])
    }

    /// Polygons without holes.
    init(rings: [[Place]]) { for ring in rings { add(polygon: [ring]) } }

    /// - Throws: a sentence that says what is wrong with the geometry.
    init(_ geometry: JSONValue) throws {
        try add(geometry)
        guard !samples.isEmpty else { throw Self.wrong("has no coordinates") }
        guard low.y >= -90, high.y <= 90 else {
            throw Self.wrong("has a latitude beyond 90°; write longitude first, then latitude")
        }
    }

    private static func wrong(_ what: String) -> Problem {
        Problem(.badRequest, "the geometry \(what)")
    }

    private mutating func add(_ geometry: JSONValue) throws {
        let kind = geometry["type"]?.text ?? ""
        if kind == "Feature", let inner = geometry["geometry"] { return try add(inner) }
        if kind == "GeometryCollection" || kind == "FeatureCollection" {
            let parts = geometry["geometries"]?.list ?? geometry["features"]?.list ?? []
            for part in parts { try add(part) }
            return
        }
        guard let coordinates = geometry["coordinates"] else {
            throw Self.wrong("is not GeoJSON; use {\"type\": \"Polygon\", \"coordinates\": …}")
        }
        let list = coordinates.list ?? []
        switch kind {
        case "Point": add(line: [try Self.place(coordinates)])
        case "MultiPoint": for place in try Self.line(list) { add(line: [place]) }
        case "LineString": add(line: try Self.line(list))
        case "MultiLineString": for line in list { add(line: try Self.line(line.list ?? [])) }
        case "Polygon": add(polygon: try list.map { try Self.line($0.list ?? []) })
        case "MultiPolygon":
            for part in list { add(polygon: try (part.list ?? []).map { try Self.line($0.list ?? []) }) }
        default: throw Self.wrong("has the unknown type \(kind.prefix(40)); use Point, Polygon or another")
        }
    }

    private static func line(_ places: [JSONValue]) throws -> [Place] { try places.map(place) }

    private static func place(_ value: JSONValue) throws -> Place {
        guard let numbers = value.numbers, numbers.count >= 2, numbers.count == value.list?.count,
            numbers.allSatisfy(\.isFinite)
        else { throw wrong("has a place that is not [longitude, latitude]") }
        return Place(numbers[0], numbers[1])
    }

    private mutating func add(line: [Place]) {
        guard let first = line.first else { return }
        samples.append(first)
        edges += line.count == 1 ? [Edge(from: first, to: first)] : zip(line, line.dropFirst()).map(Edge.init)
        for place in line { (low, high) = (pointwiseMin(low, place), pointwiseMax(high, place)) }
    }

    private mutating func add(polygon rings: [[Place]]) {
        let rings = rings.filter { !$0.isEmpty }.map(Self.unwrapped)
        for ring in rings { add(line: ring + ring.prefix(1)) }
        if !rings.isEmpty { polygons.append(rings) }
    }

    /// A ring across 180° is often written with corners at both ends of the map.
    private static func unwrapped(_ ring: [Place]) -> [Place] {
        let width = (ring.map(\.x).max() ?? 0) - (ring.map(\.x).min() ?? 0)
        // One around the whole globe is no such thing.
        guard width > 180, width < 359.99 else { return ring }
        return ring.map { $0.x < 0 ? Place($0.x + 360, $0.y) : $0 }
    }

    /// The rectangle around it: west, south, east, north.
    var box: [Double] { [low.x, low.y, high.x, high.y] }

    // MARK: Meeting

    /// Whether both have a place in common, on whichever side of 180° either of them is written.
    func meets(_ other: GeoShape) -> Bool {
        [0.0, 360, -360].contains { turn in
            let turn = Place(turn, 0)
            guard all(low + turn .<= other.high), all(high + turn .>= other.low) else { return false }
            if samples.contains(where: { other.holds($0 + turn) }) { return true }
            if other.samples.contains(where: { holds($0 - turn) }) { return true }
            let near = other.edges.filter { Self.touches($0, low + turn, high + turn) }
            return edges.contains { edge in
                let moved = Edge(from: edge.from + turn, to: edge.to + turn)
                return Self.touches(moved, other.low, other.high) && near.contains { Self.cross(moved, $0) }
            }
        }
    }

    /// Whether a place lies in one of the polygons, and in none of its holes.
    private func holds(_ place: Place) -> Bool {
        polygons.contains { rings in
            rings.reduce(false) { inside, ring in
                var (inside, last) = (inside, ring[ring.count - 1])
                for corner in ring {
                    if (corner.y > place.y) != (last.y > place.y),
                        place.x < (last.x - corner.x) * (place.y - corner.y) / (last.y - corner.y) + corner.x
                    {
                        inside.toggle()
                    }
                    last = corner
                }
                return inside
            }
        }
    }

    private static func touches(_ edge: Edge, _ low: Place, _ high: Place) -> Bool {
        all(pointwiseMin(edge.from, edge.to) .<= high) && all(pointwiseMax(edge.from, edge.to) .>= low)
    }

    /// Whether two edges have a place in common, their ends included.
    private static func cross(_ a: Edge, _ b: Edge) -> Bool {
        guard touches(a, pointwiseMin(b.from, b.to), pointwiseMax(b.from, b.to)) else { return false }
        func side(_ edge: Edge, _ place: Place) -> Double {
            let (way, other) = (edge.to - edge.from, place - edge.from)
            return way.x * other.y - way.y * other.x
        }
        return side(a, b.from) * side(a, b.to) <= 0 && side(b, a.from) * side(b, a.to) <= 0
    }
}
