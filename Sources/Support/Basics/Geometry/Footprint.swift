/// The polygons in which a scene has data according to its catalogue, in longitude and latitude.
public struct Footprint: Codable, Hashable, Sendable {
    /// Each ring alternates longitudes and latitudes. The last vertex need not repeat the first.
    public var rings: [[Double]]

    /// A ring with more vertices is replaced by its bounding box.
    private static let maxVertices = 64

    /// - Parameter rings: the outer rings of polygons, as lists of [longitude, latitude].
    public init(_ rings: [[[Double]]]) {
        self.rings = rings.compactMap { ring in
            let vertices = ring.filter { $0.count >= 2 && $0[0].isFinite && $0[1].isFinite }
            guard vertices.count >= 3 else { return nil }
            let kept = vertices.count <= Self.maxVertices ? vertices : Self.rectangle(around: vertices)
            return kept.flatMap { [Self.rounded($0[0]), Self.rounded($0[1])] }
        }
    }

    /// The rectangle of an area.
    public init(_ area: Area) {
        let (west, east) = (area.west, area.unwrappedEast)
        rings = [[west, area.south, east, area.south, east, area.north, west, area.north]]
    }

    /// Whether it covers some of the area, on whichever side of 180° either of them is written.
    public func touches(_ area: Area) -> Bool {
        rings.contains { ring in
            let vertices = Self.unwrapped(ring)
            return [-360.0, 0, 360].contains { shift in
                var clipped = vertices.map { (x: $0.x + shift, y: $0.y) }
                clipped = Self.clip(clipped) { $0.x - area.west }
                clipped = Self.clip(clipped) { area.unwrappedEast - $0.x }
                clipped = Self.clip(clipped) { $0.y - area.south }
                clipped = Self.clip(clipped) { area.north - $0.y }
                return Self.doubledArea(clipped) > 0
            }
        }
    }

    /// Estimates the fraction of its area that none of the others covers, from a grid of points.
    package func fraction(outside others: [Footprint]) -> Double {
        var inside = 0
        var uncovered = 0
        for vertices in rings.map(Self.unwrapped) {
            let xs = vertices.map(\.x)
            let ys = vertices.map(\.y)
            let side = 8
            guard let west = xs.min(), let east = xs.max(), let south = ys.min(), let north = ys.max() else {
                continue
            }
            for point in 0..<side * side {
                let x = west + (east - west) * (Double(point % side) + 0.5) / Double(side)
                let y = south + (north - south) * (Double(point / side) + 0.5) / Double(side)
                guard contains(x, y) else { continue }
                inside += 1
                if !others.contains(where: { $0.contains(x, y) }) { uncovered += 1 }
            }
        }
        return Double(uncovered) / Double(max(1, inside))
    }

    /// Tests a point by the number of edges that a ray from it crosses.
    private func contains(_ longitude: Double, _ y: Double) -> Bool {
        rings.lazy.map(Self.unwrapped).contains { vertices in
            guard var a = vertices.last else { return false }
            let x = a.x + (longitude - a.x).remainder(dividingBy: 360)
            var isInside = false
            for b in vertices {
                if (a.y > y) != (b.y > y), x < a.x + (y - a.y) / (b.y - a.y) * (b.x - a.x) {
                    isInside.toggle()
                }
                a = b
            }
            return isInside
        }
    }

    private typealias Vertex = (x: Double, y: Double)

    /// Makes longitudes continuous in a ring that crosses 180°.
    private static func unwrapped(_ ring: [Double]) -> [Vertex] {
        let vertices = stride(from: 0, to: ring.count - 1, by: 2).map { (x: ring[$0], y: ring[$0 + 1]) }
        let (low, high) = (vertices.map(\.x).min() ?? 0, vertices.map(\.x).max() ?? 0)
        // A ring around the whole globe needs no unwrapping.
        guard high - low > 180, high - low < 359.99 else { return vertices }
        let jumps = zip(vertices, vertices.dropFirst() + vertices.prefix(1)).contains {
            abs($0.x - $1.x) > 180
        }
        guard jumps, high <= 180 || low < 0 else { return vertices }
        // No satellite scene is this tall. It is a large map, whose edges may run either way round the globe.
        let (south, north) = (vertices.map(\.y).min() ?? 0, vertices.map(\.y).max() ?? 0)
        if north - south > 20 { return [(-180, south), (180, south), (180, north), (-180, north)] }
        return vertices.map { (x: $0.x < 0 ? $0.x + 360 : $0.x, y: $0.y) }
    }

    /// Clips a ring to the half-plane where `distance` is not negative (Sutherland and Hodgman, "Reentrant
    /// Polygon Clipping").
    private static func clip(_ vertices: [Vertex], _ distance: (Vertex) -> Double) -> [Vertex] {
        var kept: [Vertex] = []
        for (number, vertex) in vertices.enumerated() {
            let last = vertices[(number + vertices.count - 1) % vertices.count]
            let (current, previous) = (distance(vertex), distance(last))
            if current * previous < 0 {
                let fraction = previous / (previous - current)
                kept.append(
                    (last.x + fraction * (vertex.x - last.x), last.y + fraction * (vertex.y - last.y)))
            }
            if current >= 0 { kept.append(vertex) }
        }
        return kept
    }

    /// Twice the area, in square degrees.
    private static func doubledArea(_ vertices: [Vertex]) -> Double {
        vertices.indices.reduce(0) { sum, number in
            let (a, b) = (vertices[number], vertices[(number + 1) % vertices.count])
            return sum + a.x * b.y - b.x * a.y
        }.magnitude
    }

    private static func rectangle(around vertices: [[Double]]) -> [[Double]] {
        let flat = unwrapped(vertices.flatMap { [$0[0], $0[1]] })
        let (x, y) = (flat.map(\.x), flat.map(\.y))
        guard let west = x.min(), let east = x.max(), let south = y.min(), let north = y.max() else {
            return []
        }
        return [[west, south], [east, south], [east, north], [west, north]]
    }

    /// Rounds degrees to five decimals, which is about a metre.
    private static func rounded(_ degrees: Double) -> Double { (degrees * 1e5).rounded() / 1e5 }

    public init(from decoder: any Decoder) throws {
        rings = try [[Double]](from: decoder)
        guard rings.allSatisfy({ $0.count >= 6 && $0.count.isMultiple(of: 2) && $0.allSatisfy(\.isFinite) })
        else { throw RequestError("a ring of a footprint is not a list of longitudes and latitudes") }
    }

    public func encode(to encoder: any Encoder) throws { try rings.encode(to: encoder) }
}
