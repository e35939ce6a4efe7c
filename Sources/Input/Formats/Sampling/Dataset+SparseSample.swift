import Basics
import CGDAL
import Files
import Threads

/// Samples a band cheaply, so that the planner can see what values it holds.
extension Dataset {
    /// Returns a low-resolution sample of a band. Without overviews, only a few evenly spread blocks are
    /// read, and the other samples are set to `rest`.
    ///
    /// - Parameter side: no side of the sample exceeds it.
    /// - Throws: `RasterError` with GDAL's reason when the samples cannot be read.
    public func sparseSample(band number: Int, side: Int, rest: Double) throws -> BandSample {
        guard let bytes = blockMemory else { return try readSample(band: number, side: side, rest: rest) }
        return try MemoryAccount.holdingInTurn(bytes, for: "decoding one strip or tile of \(shownAddress)") {
            try readSample(band: number, side: side, rest: rest)
        }
    }

    private func readSample(band number: Int, side: Int, rest: Double) throws -> BandSample {
        let isSmall = size.columns * size.rows <= Self.smallRasterPixels
        guard !isSmall, driver != "JP2OpenJPEG", GDALGetOverviewCount(try band(number)) == 0 else {
            let coarse = try sample(band: number, side: side, isWhole: false)
            return try mayHideClasses(band(number)) ? pixels(under: coarse, band: number) : coarse
        }
        return try access.use { try sampleOfBlocks(band: number, side: side, rest: rest) }
    }

    /// Returns whether the band is a result of unknown kind whose extremes are whole numbers. Its overviews
    /// are means, in which classes cannot be recognised.
    private func mayHideClasses(_ band: GDALRasterBandH) -> Bool {
        guard driver == "GTiff", GDALGetMetadataItem(handle, "ARBUTUS_VERSION", nil) != nil,
            GDALGetMetadataItem(handle, "KIND", nil) == nil, GDALGetOverviewCount(band) > 0,
            GDALGetRasterScale(band, nil) == 1
        else { return false }
        return ["STATISTICS_MINIMUM", "STATISTICS_MAXIMUM"].allSatisfy { (name: String) in
            GDALGetMetadataItem(band, name, nil).flatMap { Double(String(cString: $0)) }.map {
                $0 == $0.rounded()
            }
                ?? false
        }
    }

    /// Returns one row with the full-resolution pixels around some valid cells of a sample.
    private func pixels(under coarse: BandSample, band number: Int) throws -> BandSample {
        let band = try band(number)
        let nodata = Self.nodata(of: band)
        let valid = coarse.values.indices.filter { !coarse.values[$0].isNaN && coarse.values[$0] != nodata }
        let count = min(valid.count, Self.blocksAcross * Self.blocksAcross + 1)
        let values = try (0..<count).flatMap { index in
            let cell = valid[(2 * index + 1) * valid.count / (2 * count)]
            let centre = PixelWindow(
                x: (2 * (cell % coarse.columns) + 1) * size.columns / (2 * coarse.columns),
                y: (2 * (cell / coarse.columns) + 1) * size.rows / (2 * coarse.rows), width: 1, height: 1)
            let whole = PixelWindow(x: 0, y: 0, width: size.columns, height: size.rows)
            return try access.use {
                try samples(of: band, number, in: centre.padded(by: 16).intersection(whole))
            }
        }
        return values.isEmpty ? coarse : BandSample(columns: values.count, rows: 1, values: values)
    }

    /// A raster of up to this many pixels is read completely, which takes less than a second.
    private static let smallRasterPixels = 1 << 22
    /// A sample reads 4 × 4 blocks of a tiled raster, or 16 rows of a striped one.
    private static let blocksAcross = 4

    private func sampleOfBlocks(band number: Int, side: Int, rest: Double) throws -> BandSample {
        let step = max(1, Double(max(size.columns, size.rows)) / Double(side))
        let columns = max(1, Int(Double(size.columns) / step))
        let rows = max(1, Int(Double(size.rows) / step))
        var values = [Double](repeating: rest, count: columns * rows)
        let band = try band(number)
        for part in parts(of: band, rows: rows) {
            let block = try samples(of: band, number, in: part)
            for row in 0..<rows {
                let y = size.rows * row / rows - part.y
                guard (0..<part.height).contains(y) else { continue }
                for column in 0..<columns {
                    let x = size.columns * column / columns - part.x
                    guard (0..<part.width).contains(x) else { continue }
                    values[row * columns + column] = block[y * part.width + x]
                }
            }
        }
        return BandSample(columns: columns, rows: rows, values: Self.signed(values, of: band))
    }

    private func samples(of band: GDALRasterBandH, _ number: Int, in part: PixelWindow) throws -> [Double] {
        if let values = packedSamples(
            of: band, columns: Array(part.x..<part.endX), rows: Array(part.y..<part.endY))
        {
            return values
        }
        var block = [Double](repeating: 0, count: part.width * part.height)
        let read = access.use {
            GDALRuntime.capturing {
                decoding(band) {
                    GDALRasterIO(
                        band, GF_Read, Int32(part.x), Int32(part.y), Int32(part.width), Int32(part.height),
                        &block, Int32(part.width), Int32(part.height), GDT_Float64, 0, 0)
                }
            }
        }
        guard read.value == CE_None else {
            throw access.error(at: "band \(number)", read, "GDAL gave no reason")
        }
        return block
    }

    /// Returns the windows to read: evenly spread blocks, or single rows of a striped raster.
    private func parts(of band: GDALRasterBandH, rows: Int) -> [PixelWindow] {
        var (width, height): (Int32, Int32) = (0, 0)
        GDALGetBlockSize(band, &width, &height)
        let block = (width: max(1, Int(width)), height: max(1, Int(height)))
        let count = Self.blocksAcross
        guard block.width < size.columns else {
            return (0..<count * count).map { index in
                let row = rows * (2 * index + 1) / (2 * count * count)
                return PixelWindow(x: 0, y: size.rows * row / rows, width: size.columns, height: 1)
            }
        }
        return (0..<count * count).map { index in
            let x = size.columns * (2 * (index % count) + 1) / (2 * count) / block.width * block.width
            let y = size.rows * (2 * (index / count) + 1) / (2 * count) / block.height * block.height
            return PixelWindow(
                x: x, y: y, width: min(block.width, size.columns - x),
                height: min(block.height, size.rows - y))
        }
    }
}
