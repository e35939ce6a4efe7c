import CGDAL
import Files
public import Requests

/// A low-resolution sample of a whole band, which costs about as much to read as an overview.
public struct BandSample: Sendable {
    public let columns: Int
    public let rows: Int
    /// The stored values in row-major order, without scale and offset.
    public let values: [Double]

    public init(columns: Int, rows: Int, values: [Double]) {
        self.columns = columns
        self.rows = rows
        self.values = values
    }

    /// The sample with its rows in reverse order.
    public var upsideDown: BandSample {
        BandSample(
            columns: columns, rows: rows,
            values: (0..<rows).reversed().flatMap { values[($0 * columns)...].prefix(columns) })
    }

    /// Returns the sample with 0 in place of nodata.
    public func zeroing(nodata: Double?, gaps: [NodataSet]) -> BandSample {
        let zeroed = values.map { value in value == nodata || gaps.contains { $0.contains(value) } ? 0 : value
        }
        return BandSample(columns: columns, rows: rows, values: zeroed)
    }

    /// Returns the values that are not the band's nodata, in ascending order.
    public func sortedValues(validIn band: Band) -> [Double] {
        let reflectance = band.toReflectance
        return values.filter { reflectance($0) != nil }.sorted()
    }
}

extension Dataset {
    /// Reads every n-th pixel of a band, from overviews where there are any, so that no side exceeds `side`.
    ///
    /// - Parameter isWhole: whether the sample must cover the whole raster. If false, most of a remote JPEG
    ///   2000 may be left 0 (`sampleOfTiles`).
    /// - Throws: `RasterError` with GDAL's reason when the samples cannot be read.
    public func sample(band number: Int, side: Int = 256, isWhole: Bool = true) throws -> BandSample {
        let band = try band(number)
        let (width, height) = size
        let step = max(1, Double(max(width, height)) / Double(side))
        let columns = max(1, Int(Double(width) / step))
        let rows = max(1, Int(Double(height) / step))
        if !isWhole,
            let sample = try access.use({
                try sampleOfTiles(band: number, columns: columns, rows: rows)
            })
        {
            return sample
        }
        func centres(_ count: Int, of size: Int) -> [Int] {
            (0..<count).map { (2 * $0 + 1) * size / (2 * count) }
        }
        if driver == "GTiff", Self.withoutRemoteSideCars(path, { GDALGetOverviewCount(band) }) == 0,
            let values = access.use({
                packedSamples(of: band, columns: centres(columns, of: width), rows: centres(rows, of: height))
            })
        {
            return BandSample(columns: columns, rows: rows, values: values)
        }
        var values = [Double](repeating: 0, count: columns * rows)
        let read =
            access.use {
                GDALRuntime.capturing {
                    decoding(band) {
                        GDALRasterIOEx(
                            band, GF_Read, 0, 0, Int32(width), Int32(height), &values, Int32(columns),
                            Int32(rows), GDT_Float64, 0, 0, nil)
                    }
                }
            }
        guard read.value == CE_None else {
            let error = access.error(at: "band \(number)", read, "GDAL gave no reason")
            ReadWatch.note(error, of: access.watched)
            throw error
        }
        return BandSample(columns: columns, rows: rows, values: Self.signed(values, of: band))
    }
}
