import CGDAL
import Files

/// Samples a few rows of a GeoTIFF, to check the values of a remote band with very little download.
extension Dataset {
    /// Returns a few rows from the top and the middle of a band, which cost one or two small requests. They
    /// come from overviews where there are any, so that they span tens of kilometres.
    ///
    /// - Returns: nil if the band is not a deflated GeoTIFF of 16 bits, or cannot be read.
    public func spotSample(band number: Int) throws -> BandSample? {
        let fullBand = try band(number)
        guard GDALGetRasterDataType(fullBand) == GDT_UInt16 else { return nil }
        return access.use {
            let count = Self.withoutRemoteSideCars(path) { GDALGetOverviewCount(fullBand) }
            let levels = [fullBand] + (0..<count).compactMap { GDALGetOverview(fullBand, $0) }
            let middleLevel = levels.last { Self.blocks(of: $0).rows > 1 } ?? fullBand
            let (columns, rows) = Self.blocks(of: middleLevel)
            guard let top = leadingSamples(of: levels.last ?? fullBand, column: 0, row: 0),
                let middle = leadingSamples(of: middleLevel, column: (columns - 1) / 2, row: rows / 2)
            else { return nil }
            let values = (top + middle).lazy.filter { $0 != 0 }.prefix(1 << 16).map(Double.init)
            return BandSample(columns: values.count, rows: 1, values: Array(values))
        }
    }

    private static func blocks(of band: GDALRasterBandH) -> (columns: Int, rows: Int) {
        var (width, height): (Int32, Int32) = (1, 1)
        GDALGetBlockSize(band, &width, &height)
        return (
            Int((GDALGetRasterBandXSize(band) - 1) / width) + 1,
            Int((GDALGetRasterBandYSize(band) - 1) / height) + 1
        )
    }

    private func leadingSamples(of band: GDALRasterBandH, column: Int, row: Int) -> [UInt16]? {
        guard let blocks = RawBlocks(dataset: self, band: band) else { return nil }
        guard let bytes = RawBlocks.bytes(column: column, row: row, of: band) else { return [] }
        // Downloads come in whole chunks, so the rest of the last one is free.
        let end = ((bytes.lowerBound + 4096) / Download.chunk + 1) * Download.chunk
        return blocks.leadingSamples(in: bytes.clamped(to: 0..<end), column: column, row: row)
    }
}
