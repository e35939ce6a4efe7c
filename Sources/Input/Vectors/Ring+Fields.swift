import Foundation
import Mosaic
import Raster

extension Ring {
    /// A circle on the ellipsoid of WGS 84, in degrees: 64 corners that enclose its area.
    init(around longitude: Double, _ latitude: Double, radius: Double) {
        let (degree, step) = (Ellipsoid.metresPerDegree(at: latitude), 2 * Double.pi / 64)
        let reach = radius * (step / sin(step)).squareRoot()
        let turns = (0...64).map { Double($0 % 64) * step }
        self.init(
            x: turns.map { longitude + reach * cos($0) / degree.east },
            y: turns.map { max(-90, min(90, latitude + reach * sin($0) / degree.north)) })
    }

    /// Around its corners; nil without any, and where one has no place.
    var bounds: Bounds? {
        guard !x.contains(where: \.isNaN), let left = x.min(), let right = x.max(), let bottom = y.min(),
            let top = y.max()
        else { return nil }
        return Bounds(left: left, bottom: bottom, right: right, top: top)
    }

    /// Longitudes counted on past 180°, where that makes the ring narrower than half of the globe.
    var inOnePiece: Ring {
        guard let box = bounds, box.right - box.left > 180 else { return self }
        let turned = Ring(x: x.map { $0 < 0 ? $0 + 360 : $0 }, y: y)
        return turned.bounds.map { $0.right - $0.left < 180 && $0.right - $0.left > 0 } == true
            ? turned : self
    }

    /// Whether it is a small ring in degrees that jumps from 180° to −180°, and no belt around the globe.
    var jumpsAt180: Bool {
        guard let box = bounds, box.right - box.left > 359, box.top - box.bottom < 1 else { return false }
        return x.allSatisfy { abs($0) > 179.5 } && x.contains { abs($0) < 180 }
    }

    /// Longitudes counted on the side of the globe where `longitude` is.
    func turned(near longitude: Double) -> Ring {
        Ring(x: x.map { $0 + ((longitude - $0) / 360).rounded() * 360 }, y: y)
    }

    /// What lies between two meridians. The rest is pressed onto them, and so encloses nothing.
    func cut(to range: ClosedRange<Double>) -> Ring {
        var part = Ring(x: [], y: [])
        for place in x.indices {
            let (before, ends) = (max(0, place - 1), [range.lowerBound, range.upperBound])
            for end in x[before] < x[place] ? ends : ends.reversed()
            where (x[before] < end) != (x[place] < end) {
                let way = (end - x[before]) / (x[place] - x[before])
                part.x.append(end)
                part.y.append(y[before] + way * (y[place] - y[before]))
            }
            part.x.append(min(range.upperBound, max(range.lowerBound, x[place])))
            part.y.append(y[place])
        }
        return part
    }

    /// A line as a ring; nil unless it goes around something, and ends within a share of its length from its
    /// start.
    func closed(within share: Double) -> Ring? {
        guard x.count > 3 else { return nil }
        let ring = Ring(x: x + [x[0]], y: y + [y[0]])
        let steps = x.indices.map { hypot(ring.x[$0 + 1] - x[$0], ring.y[$0 + 1] - y[$0]) }
        let (length, area) = (steps.reduce(0, +), abs(FieldOutlines.Ring(x: ring.x, y: ring.y).signedArea))
        return steps[x.count - 1] <= share * length && area > length * length / 1000 ? ring : nil
    }

    /// The corners, with others between those that lie further apart than `longest`.
    func withEdges(upTo longest: Double) -> (x: [Double], y: [Double]) {
        guard
            x.indices.dropFirst().contains(where: {
                max(abs(x[$0] - x[$0 - 1]), abs(y[$0] - y[$0 - 1])) > longest
            }
            )
        else { return (x, y) }
        var (longX, longY) = ([x[0]], [y[0]])
        for place in x.indices.dropFirst() {
            let (right, up) = (x[place] - x[place - 1], y[place] - y[place - 1])
            let pieces = min(10_000, max(1, (max(abs(right), abs(up)) / longest).rounded(.up)))
            for piece in stride(from: 1, through: pieces, by: 1) {
                longX.append(piece == pieces ? x[place] : x[place - 1] + right * piece / pieces)
                longY.append(piece == pieces ? y[place] : y[place - 1] + up * piece / pieces)
            }
        }
        return (longX, longY)
    }

    /// In pixels of a grid; outer rings run one way, holes the other.
    func placed(on grid: Grid, isOuter: Bool) -> FieldOutlines.Ring {
        var ring = FieldOutlines.Ring(
            x: x.map { ($0 - grid.originX) / grid.pixelWidth },
            y: y.map { (grid.originY - $0) / grid.pixelHeight })
        if (ring.signedArea > 0) != isOuter { ring = .init(x: ring.x.reversed(), y: ring.y.reversed()) }
        return ring
    }
}
