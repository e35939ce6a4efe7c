import Basics
import Foundation
import Plans
import Projection

// Geometry operations on polygon rings, which prepare fields for zonal statistics.

extension Ring {
    /// Approximates a circle on the WGS 84 ellipsoid by 64 vertices, in degrees, with the same area.
    init(around longitude: Double, _ latitude: Double, radius: Double) {
        let degree = Ellipsoid.metresPerDegree(at: latitude)
        let step = 2 * Double.pi / 64
        let vertexRadius = radius * (step / sin(step)).squareRoot()
        let angles = (0...64).map { Double($0 % 64) * step }
        self.init(
            x: angles.map { longitude + vertexRadius * cos($0) / degree.east },
            y: angles.map { max(-90, min(90, latitude + vertexRadius * sin($0) / degree.north)) })
    }

    /// The bounding box, or nil if the ring is empty or has a NaN coordinate.
    var bounds: Bounds? {
        guard !x.contains(where: \.isNaN), let left = x.min(), let right = x.max(), let bottom = y.min(),
            let top = y.max()
        else { return nil }
        return Bounds(left: left, bottom: bottom, right: right, top: top)
    }

    /// The ring with its longitudes unwrapped past 180°, if that makes it narrower than 180°.
    var unwrapped: Ring {
        guard let box = bounds, box.right - box.left > 180 else { return self }
        let turned = Ring(x: x.map { $0 < 0 ? $0 + 360 : $0 }, y: y)
        return turned.bounds.map { $0.right - $0.left < 180 && $0.right - $0.left > 0 } == true
            ? turned : self
    }

    /// Whether this is a small ring that crosses the antimeridian, rather than a belt around the globe.
    var crossesAntimeridian: Bool {
        guard let box = bounds, box.right - box.left > 359, box.top - box.bottom < 1 else { return false }
        return x.allSatisfy { abs($0) > 179.5 } && x.contains { abs($0) < 180 }
    }

    /// Shifts each longitude by a multiple of 360° to lie closest to `longitude`.
    func shifted(near longitude: Double) -> Ring {
        Ring(x: x.map { $0 + ((longitude - $0) / 360).rounded() * 360 }, y: y)
    }

    /// Clips the ring between two meridians. Vertices outside are moved onto them, and so enclose no area.
    func cut(to range: ClosedRange<Double>) -> Ring {
        var part = Ring(x: [], y: [])
        for index in x.indices {
            let before = max(0, index - 1)
            let ends = [range.lowerBound, range.upperBound]
            for end in x[before] < x[index] ? ends : ends.reversed()
            where (x[before] < end) != (x[index] < end) {
                let fraction = (end - x[before]) / (x[index] - x[before])
                part.x.append(end)
                part.y.append(y[before] + fraction * (y[index] - y[before]))
            }
            part.x.append(min(range.upperBound, max(range.lowerBound, x[index])))
            part.y.append(y[index])
        }
        return part
    }

    /// Closes a line into a ring. Returns nil unless it encloses an area and the gap between its ends is at
    /// most `fraction` of its length.
    func closed(within fraction: Double) -> Ring? {
        guard x.count > 3 else { return nil }
        let ring = Ring(x: x + [x[0]], y: y + [y[0]])
        let steps = x.indices.map { hypot(ring.x[$0 + 1] - x[$0], ring.y[$0 + 1] - y[$0]) }
        let length = steps.reduce(0, +)
        let area = abs(FieldOutlines.Ring(x: ring.x, y: ring.y).signedArea)
        return steps[x.count - 1] <= fraction * length && area > length * length / 1000 ? ring : nil
    }

    /// Returns the vertices, densified so that no edge is longer than `longest`.
    func densified(upTo longest: Double) -> (x: [Double], y: [Double]) {
        guard
            x.indices.dropFirst().contains(where: {
                max(abs(x[$0] - x[$0 - 1]), abs(y[$0] - y[$0 - 1])) > longest
            }
            )
        else { return (x, y) }
        var (longX, longY) = ([x[0]], [y[0]])
        for index in x.indices.dropFirst() {
            let (right, up) = (x[index] - x[index - 1], y[index] - y[index - 1])
            let pieces = min(10_000, max(1, (max(abs(right), abs(up)) / longest).rounded(.up)))
            for piece in stride(from: 1, through: pieces, by: 1) {
                longX.append(piece == pieces ? x[index] : x[index - 1] + right * piece / pieces)
                longY.append(piece == pieces ? y[index] : y[index - 1] + up * piece / pieces)
            }
        }
        return (longX, longY)
    }

    /// Converts the ring to pixel coordinates, with opposite winding for outer rings and holes.
    func placed(on grid: Grid, isOuter: Bool) -> FieldOutlines.Ring {
        var ring = FieldOutlines.Ring(
            x: x.map { ($0 - grid.originX) / grid.pixelWidth },
            y: y.map { (grid.originY - $0) / grid.pixelHeight })
        if (ring.signedArea > 0) != isOuter { ring = .init(x: ring.x.reversed(), y: ring.y.reversed()) }
        return ring
    }
}
