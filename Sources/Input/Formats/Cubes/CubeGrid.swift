import Basics
import Files
import Requests

/// Derives the pixel grid of a NetCDF or Zarr variable. Its coordinates take precedence over its attributes,
/// which xarray does not update when it takes a subset.
struct CubeGrid {
    let grid: Grid
    /// Whether the columns are stored from east to west. `isSouthUp` means rows from south to north.
    let isMirrored: Bool
    let isSouthUp: Bool
    private(set) var warnings: [String] = []

    /// The pixels along one axis, in the order of the file.
    private struct Spacing {
        /// The centres of the first and the last pixel.
        var first: Double
        var last: Double
        /// The pixel size, or nil for a single pixel of unknown size.
        var step: Double?
        /// The largest deviation of a coordinate from even spacing, in pixels.
        var error = 0.0
    }

    /// Gaussian latitudes deviate by a hundredth of a pixel, and half cells at the poles by a quarter.
    private static let maxError = 0.3

    init(_ header: ArrayHeader, _ axes: CubeAxes, in file: ArrayFile) throws {
        func refusal(_ reason: String) -> RasterError {
            RasterError("cannot use \(file.access.address.onOneLine): \(header.name.onOneLine) \(reason)")
        }
        let mapping = try GridMapping(header, axes, in: file)
        let system = try mapping.system()
        let geotransform = mapping.transform
        let hasPosition =
            geotransform != nil || axes.coordinates[axes.x] != nil && axes.coordinates[axes.y] != nil
        guard hasPosition, let system else {
            throw refusal(Self.georeferenceProblem(header, axes, hasPosition: hasPosition))
        }
        guard !mapping.isRotated else {
            throw refusal("has a rotated grid; convert it to north-up with gdalwarp")
        }
        var spacings: [Spacing] = []
        for (axis, declared) in [
            (axes.x, geotransform.map { ($0[0], $0[1]) }), (axes.y, geotransform.map { ($0[3], $0[5]) }),
        ] {
            let count = header.shape[axis]
            let measured = try axes.coordinates[axis].flatMap {
                try Self.spacing(
                    $0, count, in: file, unit: mapping.unit(of: $0.header, in: system),
                    wraps: system.isGeographic && axis == axes.x)
            }
            let declaredSpacing = declared.map {
                Spacing(first: $0 + $1 / 2, last: $0 + $1 * (Double(count) - 0.5), step: $1)
            }
            let name = header.dimensions[axis].onOneLine
            guard var spacing = axes.coordinates[axis] == nil ? declaredSpacing : measured,
                spacing.error <= Self.maxError
            else {
                throw refusal(
                    "is unevenly spaced along \(name); sort or regrid it, for example with xarray's sortby "
                        + "or interp"
                )
            }
            if spacing.error > 0.05 {
                warnings.append(
                    "\(name) has uneven steps, so pixels are displaced by up to "
                        + "\(Int(100 * spacing.error)) % of their size"
                )
            }
            spacing.step = spacing.step ?? declaredSpacing?.step
            spacings.append(spacing)
        }
        let (x, y) = (spacings[0], spacings[1])
        guard let width = (x.step ?? y.step).map(abs), let height = (y.step ?? x.step).map(abs) else {
            throw refusal("is a single pixel of unknown size; save a larger area, or add coordinate bounds")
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
                "has coordinates that are not valid longitudes and latitudes; assign its CRS, for example "
                    + "with rioxarray's rio.write_crs"
            )
        }
        isMirrored = x.last < x.first
        isSouthUp = y.last > y.first
        grid = Grid(
            crs: system.crs, originX: west - (system.isGeographic && west >= 180 ? 360 : 0) - width / 2,
            originY: north + height / 2,
            pixelWidth: width, pixelHeight: height, columns: header.shape[axes.x], rows: header.shape[axes.y])
    }

    /// Explains why a variable cannot be georeferenced.
    private static func georeferenceProblem(_ header: ArrayHeader, _ axes: CubeAxes, hasPosition: Bool)
        -> String
    {
        if axes.auxiliary.contains(where: { $0.header.shape.count >= 2 }) {
            return
                "has coordinates for each pixel instead of a regular grid; regrid it, for example with "
                + "gdalwarp -geoloc or cdo remapbil"
        }
        return hasPosition
            ? "has no coordinate reference system; assign one, for example with rioxarray's rio.write_crs"
            : "has no spatial coordinates along its axes "
                + "(\(header.dimensions.joined(separator: ", ").onOneLine)); save it with x and y, or lon "
                + "and lat"
    }

    /// - Parameter wraps: the values may jump by 360, at 180° or at Greenwich.
    private static func spacing(
        _ array: any StoredArray, _ count: Int, in file: ArrayFile, unit: Double, wraps: Bool
    ) throws -> Spacing? {
        var values = Array(try file.values(of: array).prefix(count))
        guard values.count == count, values.allSatisfy({ abs($0) < 1e12 }) else { return nil }
        guard count > 1 else {
            let width = try file.bounds(of: array).map { ($0[1] - $0[0]) * unit }
            return Spacing(first: values[0] * unit, last: values[0] * unit, step: width == 0 ? nil : width)
        }
        let isRounded =
            array.header.sample == .float32 && Set(zip(values, values.dropFirst()).map(-)).count > 1
        let noise = isRounded ? Double(Float(max(abs(values[0]), abs(values[count - 1]))).ulp) : 0
        // A float32 value that prints as 10.1 was meant to be exactly 10.1.
        for end in [0, count - 1] where isRounded {
            values[end] = Double("\(Float(values[end]))") ?? values[end]
        }
        for index in 1..<count where wraps && abs(values[index] - values[index - 1]) > 180 {
            values[index] -= 360 * ((values[index] - values[index - 1]) / 360).rounded()
        }
        let step = (values[count - 1] - values[0]) / Double(count - 1)
        let deviation = values.indices.reduce(0) { max($0, abs(values[$1] - values[0] - Double($1) * step)) }
        return step == 0
            ? nil
            : Spacing(
                first: values[0] * unit, last: values[count - 1] * unit, step: step * unit,
                error: (deviation - noise) / abs(step))
    }
}
