/// Simplifies the geometry of map entries that have too many vertices.
extension Entry {
    /// The maximum number of vertices. A GPS track with one point per second reaches it in eight hours.
    public static let pointLimit = 30_000
}

extension Entry.Shape {
    var pointCount: Int {
        switch self {
        case .point: 1
        case .line(let positions): positions.count
        case .area(let rings): rings.reduce(0) { $0 + $1.count }
        case .several(let parts): parts.reduce(0) { $0 + $1.pointCount }
        }
    }

    /// Simplifies the shape to at most `limit` vertices. Returns nil if it has too many parts to fit.
    func thinned(to limit: Int) -> Entry.Shape? {
        // A ten-millionth of a degree is a centimetre, and 2^17 of them are a kilometre.
        for power in 0..<18 {
            let thinned = thinned(by: 1e-7 * Double(1 << power))
            if thinned.pointCount <= limit { return thinned }
        }
        return nil
    }

    private func thinned(by tolerance: Double) -> Entry.Shape {
        switch self {
        case .point: return self
        case .line(let positions): return .line(Self.thin(positions, tolerance))
        case .area(let rings):
            return .area(
                rings.map { ring in
                    let thin = Self.thin(ring, tolerance)
                    return thin.count > 3 ? thin : ring
                })
        case .several(let parts): return .several(parts.map { $0.thinned(by: tolerance) })
        }
    }

    /// Leaves out points that lie within `tolerance` of the line between others (Douglas and Peucker, 1973).
    private static func thin(_ positions: [Entry.Position], _ tolerance: Double) -> [Entry.Position] {
        guard positions.count > 2 else { return positions }
        var isKept = [Bool](repeating: false, count: positions.count)
        // Every 256th vertex is kept, so that the run time is linear instead of quadratic.
        var pendingSpans: [(Int, Int)] = []
        for first in stride(from: 0, to: positions.count - 1, by: 256) {
            let last = min(first + 256, positions.count - 1)
            (isKept[first], isKept[last]) = (true, true)
            pendingSpans.append((first, last))
        }
        while let (first, last) = pendingSpans.popLast() {
            var farthest = first
            var distance = tolerance * tolerance
            for index in (first + 1)..<max(last, first + 1) {
                let candidate = squaredDistance(positions[index], positions[first], positions[last])
                if candidate > distance {
                    farthest = index
                    distance = candidate
                }
            }
            guard farthest != first else { continue }
            isKept[farthest] = true
            pendingSpans += [(first, farthest), (farthest, last)]
        }
        return zip(positions, isKept).filter(\.1).map(\.0)
    }

    /// The square of a point's distance from the line between two others, in degrees.
    private static func squaredDistance(
        _ point: Entry.Position, _ start: Entry.Position, _ end: Entry.Position
    ) -> Double {
        let (x, y) = (end.longitude - start.longitude, end.latitude - start.latitude)
        let (dx, dy) = (point.longitude - start.longitude, point.latitude - start.latitude)
        let length = x * x + y * y
        let part = length == 0 ? 0 : min(1, max(0, (dx * x + dy * y) / length))
        let restX = dx - part * x
        let restY = dy - part * y
        return restX * restX + restY * restY
    }
}
