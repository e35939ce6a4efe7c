import Basics
import CGDAL
import Files
import Requests

/// Samples a remote JPEG 2000 file without downloading all of it, as GDAL would.
extension Dataset {
    /// Returns a low-resolution sample from four tiles, one in each quadrant. All other samples are 0.
    ///
    /// - Returns: nil for other files.
    /// - Throws: `RasterError` when the server fails.
    func sampleOfTiles(band number: Int, columns: Int, rows: Int) throws -> BandSample? {
        guard Location(path).isAtServer, driver == "JP2OpenJPEG" else { return nil }
        let band = try band(number)
        var (width, height): (Int32, Int32) = (0, 0)
        GDALGetBlockSize(band, &width, &height)
        let tile = (width: Int(width), height: Int(height))
        guard GDALGetRasterDataType(band) == GDT_UInt16,
            let tiles = Jpeg2000Tiles(
                dataset: self, sample: .uint16, blockWidth: tile.width, blockHeight: tile.height)
        else { return nil }
        let tools = DecodingTools()
        var block = [UInt16](repeating: 0, count: tile.width * tile.height)
        var values = [Double](repeating: 0, count: columns * rows)
        for quarter in 0..<4 {
            let column = size.columns * (quarter % 2 * 2 + 1) / 4 / tile.width
            let row = size.rows * (quarter / 2 * 2 + 1) / 4 / tile.height
            let part = tiles.bytes(column: column, row: row).map { ServerRange(access: access, bytes: $0) }
            let read = try ServerReads.shared.reading(part) {
                try block.withUnsafeMutableBytes {
                    try tiles.decode(column: column, row: row, into: $0, with: tools)
                }
            }
            guard read != nil else { return nil }
            for index in values.indices {
                let x = size.columns * (index % columns) / columns - column * tile.width
                let y = size.rows * (index / columns) / rows - row * tile.height
                guard (0..<tile.width).contains(x), (0..<tile.height).contains(y) else { continue }
                values[index] = Double(block[y * tile.width + x])
            }
        }
        return BandSample(columns: columns, rows: rows, values: values)
    }
}
