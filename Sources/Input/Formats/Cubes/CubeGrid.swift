import Mosaic

/// Where a variable lies. Its coordinates decide, since a cut in xarray leaves its attributes as they were.
struct CubeGrid {
    let grid: Grid
    /// Whether it is stored from east to west, and from south to north.
    let isMirrored: Bool
    let isSouthUp: Bool
    private(set) var warnings: [String] = []

    /// The pixels along one axis, in the order of the file.
    private struct Ruler {
        /// The middles of the first and of the last.
        var first: Double
        var last: Double
        /// nil for a single pixel of unknown size.
        var step: Double?
        /// Pixels by which a coordinate misses its place, at most.
        var error = 0.0
    }

    /// Gaussian latitudes miss by a hundredth of a pixel, and half cells at the poles by a quarter.
    private static let maxError = 0.3

    init(_ header: ArrayHeader, _ axes: CubeAxes, in file: ArrayFile) throws {
        func refusal(_ reason: String) -> RasterError {
            RasterError("cannot use \(file.access.address.onOneLine): \(header.name.onOneLine) \(reason)")
        }
        let mapping = try GridMapping(header, axes, in: file)
        let (system, stated) = (try mapping.system(), mapping.transform)
        let isPlaced = stated != nil || axes.coordinates[axes.x] != nil && axes.coordinates[axes.y] != nil
        guard isPlaced, let system else {
            throw refusal(Self.lack(header, axes, isPlaced: isPlaced))
        }
        guard !mapping.isRotated else {
            throw refusal("has a rotated grid; convert it to north-up with gdalwarp")
        }
        var rulers: [Ruler] = []
        for (axis, said) in [
            (axes.x, stated.map { ($0[0], $0[1]) }), (axes.y, stated.map { ($0[3], $0[5]) }),
        ] {
            let count = header.shape[axis]
            let own = try axes.coordinates[axis].flatMap {
                try Self.ruler(
                    $0, count, in: file, unit: mapping.unit(of: $0.header, in: system),
                    wraps: system.isGeographic && axis == axes.x)
            }
            let other = said.map {
                Ruler(first: $0 + $1 / 2, last: $0 + $1 * (Double(count) - 0.5), step: $1)
            }
            let name = header.dimensions[axis].onOneLine
            guard var ruler = axes.coordinates[axis] == nil ? other : own, ruler.error <= Self.maxError else {
                throw refusal(
                    "has uneven steps along \(name); sort or regrid it, "
                        + "such as with sortby or interp of xarray"
                )
            }
            if ruler.error > 0.05 {
                warnings.append(
                    "\(name) has uneven steps, so pixels lie up to \(Int(100 * ruler.error)) % of their "
                        + "size from their place"
                )
            }
            ruler.step = ruler.step ?? other?.step
            rulers.append(ruler)
        }
        let (x, y) = (rulers[0], rulers[1])
        guard let width = (x.step ?? y.step).map(abs), let height = (y.step ?? x.step).map(abs) else {
            throw refusal("is a single pixel of unknown size; save it with its neighbours, or with bounds")
        }
        if x.step == nil || y.step == nil {
            warnings.append("it has a single row or column; assuming square pixels")
        }
        let (west, north) = (min(x.first, x.last), max(y.first, y.last))
        guard
            !system.isGeographic
                || max(abs(y.first), abs(y.last)) <= 90.001 && max(abs(x.first), abs(x.last)) <= 721
        else {
            throw refusal(
                "has coordinates that are no degrees on the globe; assign its coordinate system, "
                    + "such as with rio.write_crs of rioxarray"
            )
        }
        (isMirrored, isSouthUp) = (x.last < x.first, y.last > y.first)
        grid = Grid(
            crs: system.crs, originX: west - (system.isGeographic && west >= 180 ? 360 : 0) - width / 2,
            originY: north + height / 2,
            pixelWidth: width, pixelHeight: height, columns: header.shape[axes.x], rows: header.shape[axes.y])
    }

    /// Why a variable is no map.
    private static func lack(_ header: ArrayHeader, _ axes: CubeAxes, isPlaced: Bool) -> String {
        if axes.auxiliary.contains(where: { $0.header.shape.count >= 2 }) {
            return "has a place for each pixel, and no regular grid; "
                + "regrid it, such as with gdalwarp -geoloc or cdo remapbil"
        }
        return isPlaced
            ? "has no coordinate reference system; assign one, "
                + "such as with rio.write_crs of rioxarray"
            : "has no coordinates of a map along its axes "
                + "(\(header.dimensions.joined(separator: ", ").onOneLine)); "
                + "save it with x and y, or lon and lat"
    }

    /// - Parameter wraps: the values may jump by 360, at 180° or at Greenwich.
    private static func ruler(
        _ array: any StoredArray, _ count: Int, in file: ArrayFile, unit: Double, wraps: Bool
    ) throws -> Ruler? {
        var values = Array(try file.values(of: array).prefix(count))
        guard values.count == count, values.allSatisfy({ abs($0) < 1e12 }) else { return nil }
        guard count > 1 else {
            let width = try file.bounds(of: array).map { ($0[1] - $0[0]) * unit }
            return Ruler(first: values[0] * unit, last: values[0] * unit, step: width == 0 ? nil : width)
        }
        let isRounded =
            array.header.sample == .float32 && Set(zip(values, values.dropFirst()).map(-)).count > 1
        let noise = isRounded ? Double(Float(max(abs(values[0]), abs(values[count - 1]))).ulp) : 0
        // Who saved 10.1 in 32 bits meant 10.1.
        for end in [0, count - 1] where isRounded {
            values[end] = Double("\(Float(values[end]))") ?? values[end]
        }
        for place in 1..<count where wraps && abs(values[place] - values[place - 1]) > 180 {
            values[place] -= 360 * ((values[place] - values[place - 1]) / 360).rounded()
        }
        let step = (values[count - 1] - values[0]) / Double(count - 1)
        let miss = values.indices.reduce(0) { max($0, abs(values[$1] - values[0] - Double($1) * step)) }
        return step == 0
            ? nil
            : Ruler(
                first: values[0] * unit, last: values[count - 1] * unit, step: step * unit,
                error: (miss - noise) / abs(step))
    }
}
