public import Basics
package import CGDAL
import Files

/// Transforms coordinates from one CRS to another with PROJ, in x, y order. It is not thread-safe.
public final class CoordinateTransform {
    public let source: CRS
    public let target: CRS
    /// Whether the target coordinates are longitudes and latitudes.
    public let isTargetGeographic: Bool
    package let handle: OGRCoordinateTransformationH

    /// - Throws: `RasterError` when PROJ has no transformation between the two.
    public init(from source: CRS, to target: CRS) throws {
        let from = try CoordinateSystem(source)
        let to = try CoordinateSystem(target)
        let made = withExtendedLifetime((from, to)) {
            GDALRuntime.capturing { OCTNewCoordinateTransformation(from.handle, to.handle) }
        }
        guard let handle = made.value else {
            throw RasterError(
                "cannot convert \(source.name.quoted) to \(target.name.quoted): "
                    + "\((made.message ?? "PROJ gave no reason").asReason); choose another `crs`")
        }
        self.source = source
        self.target = target
        isTargetGeographic = to.isGeographic
        self.handle = handle
    }

    deinit { OCTDestroyCoordinateTransformation(handle) }

    /// Transforms points in place. A point that cannot be transformed becomes NaN.
    public func transform(x: inout [Double], y: inout [Double]) {
        precondition(x.count == y.count, "\(x.count) x and \(y.count) y coordinates do not form points")
        guard !x.isEmpty else { return }
        var isGood = [Int32](repeating: 0, count: x.count)
        _ = GDALRuntime.capturing { OCTTransformEx(handle, Int32(x.count), &x, &y, nil, &isGood) }
        // PROJ puts the far pole of a polar projection at 10^23 m, which means infinity.
        for index in x.indices where isGood[index] == 0 || !(abs(x[index]) < 1e9 && abs(y[index]) < 1e9) {
            x[index] = .nan
            y[index] = .nan
        }
    }

    /// Transforms one point, or returns nil if that is impossible.
    public func transform(x: Double, y: Double) -> (x: Double, y: Double)? {
        var xs = [x]
        var ys = [y]
        transform(x: &xs, y: &ys)
        return xs[0].isNaN ? nil : (xs[0], ys[0])
    }

    /// Returns the bounding box of `area` in the target, from 33 × 33 inner points and 257 on each edge.
    ///
    /// For a geographic target the right side lies past 180 when the area crosses the 180° meridian; for a
    /// geographic source `area.right` may do so.
    ///
    /// - Throws: `RasterError` when a part of the area cannot be transformed to the target.
    public func bounds(of area: Bounds) throws -> Bounds {
        let steps = 32
        var x: [Double] = []
        var y: [Double] = []
        for row in 0...steps {
            for column in 0...steps {
                x.append(area.left + (area.right - area.left) * Double(column) / Double(steps))
                y.append(area.bottom + (area.top - area.bottom) * Double(row) / Double(steps))
            }
        }
        let middle = x.count / 2
        // The extremes are on the edges, so those are sampled eight times as densely.
        for step in 0...256 {
            let fraction = Double(step) / 256
            let across = area.left + (area.right - area.left) * fraction
            let up = area.bottom + (area.top - area.bottom) * fraction
            x += [across, across, area.left, area.right]
            y += [area.bottom, area.top, up, up]
        }
        transform(x: &x, y: &y)
        guard !x.contains(where: \.isNaN) else {
            throw RasterError(
                "part of the area \(area.text) of \(source.name.quoted) cannot be reprojected to "
                    + "\(target.name.quoted); choose a smaller area or another `crs`")
        }
        if isTargetGeographic { unwrap(&x, around: x[middle]) }
        var result = Bounds(left: x.min()!, bottom: y.min()!, right: x.max()!, top: y.max()!)
        guard isTargetGeographic else { return result }
        try includePoles(of: area, in: &result)
        return result.wrapped
    }

    /// Transforms a point to the CRS of `grid`, and wraps its longitude into the grid's range. Returns nil if
    /// PROJ fails.
    public func point(x: Double, y: Double, on grid: Grid) -> (x: Double, y: Double)? {
        guard let found = transform(x: x, y: y) else { return nil }
        var wrapped = [found.x]
        wrapLongitudes(&wrapped, near: grid.bounds.centre.x)
        return (wrapped[0], found.y)
    }

    /// Shifts longitudes by multiples of 360° to within 180° of `centre`, if the target is geographic. A
    /// raster may lie at 350° or reach past 180°.
    package func wrapLongitudes(_ x: inout [Double], near centre: Double) {
        guard isTargetGeographic else { return }
        for index in x.indices where abs(x[index] - centre) > 180 {
            x[index] += ((centre - x[index]) / 360).rounded() * 360
        }
    }

    /// Moves longitudes by whole turns to within half a turn of `centre`.
    private func unwrap(_ longitudes: inout [Double], around centre: Double) {
        for index in longitudes.indices {
            if longitudes[index] - centre > 180 { longitudes[index] -= 360 }
            if longitudes[index] - centre < -180 { longitudes[index] += 360 }
        }
    }

    /// An area around a pole has all longitudes, which its edges do not show.
    private func includePoles(of area: Bounds, in result: inout Bounds) throws {
        for latitude in try poles(in: area) {
            result.left = -180
            result.right = 180
            result.bottom = min(result.bottom, latitude)
            result.top = max(result.top, latitude)
        }
    }

    /// Whether `area` of a projected source contains a pole. The target must be geographic.
    ///
    /// - Throws: `RasterError` when PROJ has no inverse transformation.
    public func hasPole(in area: Bounds) throws -> Bool { try !poles(in: area).isEmpty }

    /// Returns the latitudes of the poles that lie inside an area of the source CRS.
    private func poles(in area: Bounds) throws -> [Double] {
        let back = try CoordinateTransform(from: target, to: source)
        guard try source.hasRotatedPole || target.hasRotatedPole || !CoordinateSystem(source).isGeographic
        else { return [] }
        return [90.0, -90.0].filter { latitude in
            guard let pole = back.transform(x: 0, y: latitude) else { return false }
            return area.left < pole.x && pole.x < area.right && area.bottom < pole.y && pole.y < area.top
        }
    }
}

extension Area {
    /// The area's bounds in `crs`, densified before they are projected.
    ///
    /// - Throws: `RasterError` when a part of the area cannot be transformed to `crs`.
    public func bounds(in crs: CRS) throws -> Bounds {
        let degrees = Bounds(left: west, bottom: south, right: unwrappedEast, top: north)
        return crs == .wgs84 ? degrees : try CoordinateTransform(from: .wgs84, to: crs).bounds(of: degrees)
    }

    /// The smallest area in degrees around `bounds` of `crs`; `west` > `east` when it crosses the 180°
    /// meridian.
    ///
    /// - Throws: `RasterError` when a part of the bounds cannot be transformed to the globe.
    public init(covering bounds: Bounds, in crs: CRS) throws {
        let degrees =
            crs == .wgs84
            ? bounds.wrapped : try CoordinateTransform(from: crs, to: .wgs84).bounds(of: bounds)
        let isWhole = degrees.right - degrees.left >= 360
        self.init(
            west: isWhole ? -180 : degrees.left, south: degrees.bottom,
            east: isWhole ? 180 : degrees.right > 180 ? degrees.right - 360 : degrees.right,
            north: degrees.top)
    }
}

extension Bounds {
    /// The bounds shifted by a multiple of 360°, so that the left edge is between −180 and 180.
    fileprivate var wrapped: Bounds {
        let turns = 360 * ((left + 180) / 360).rounded(.down)
        return Bounds(left: left - turns, bottom: bottom, right: right - turns, top: top)
    }

    fileprivate var text: String { "\(left), \(bottom), \(right), \(top)" }
}
