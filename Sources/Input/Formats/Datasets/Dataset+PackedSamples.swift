import CGDAL

/// Samples GeoTIFF bands with bit-packed values (`NBITS`) faster than GDAL does.
extension Dataset {
    /// Returns the samples at some columns of some rows, if the band has 9 to 15 bits. GDAL would unpack them
    /// bit by bit. After nil, GDAL reads the band and reports any error.
    func packedSamples(of band: GDALRasterBandH, columns: [Int], rows: [Int]) -> [Double]? {
        guard let format = RawBlocks.Format(self, band: band), format.packedBits != nil,
            let raw = RawBlocks(dataset: self, band: band)
        else { return nil }
        let width = format.width
        let height = format.height
        let tools = DecodingTools()
        var block = [UInt16](repeating: 0, count: width * height)
        var values = [Double](repeating: 0, count: columns.count * rows.count)
        let across = Dictionary(grouping: columns.indices) { columns[$0] / width }
        for (row, ys) in Dictionary(grouping: rows.indices, by: { rows[$0] / height }) {
            for (column, xs) in across {
                guard let bytes = RawBlocks.bytes(column: column, row: row, of: band) else { return nil }
                do {
                    try block.withUnsafeMutableBytes {
                        try raw.decode(bytes, column: column, row: row, into: $0, with: tools)
                    }
                } catch { return nil }
                for y in ys {
                    let start = rows[y] % height * width - column * width
                    for x in xs { values[y * columns.count + x] = Double(block[start + columns[x]]) }
                }
            }
        }
        return values
    }
}
