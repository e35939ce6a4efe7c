import Basics
import Files
import Platform
import Requests

/// Reads the blocks of a GeoTIFF band from its cached `TiffLayout`, without opening a GDAL dataset. It gives
/// the same samples as `BandReader`, and is not thread-safe.
final class TiffBandReader: BlockSource {
    let band: Band
    let access: SourceAccess
    let hasFloats = false
    let isSlow = false
    private let layout: TiffLayout
    private let raw: RawBlocks

    var blockWidth: Int { layout.format.width }
    var blockHeight: Int { layout.format.height }

    /// Whether the band matches the layout, and needs neither overviews nor other bands.
    static func suits(_ band: Band, _ layout: TiffLayout) -> Bool {
        band.halvings == nil && !band.nodata.needsOtherBands
            && (1...layout.bandCount).contains(band.number) && band.sample.bytes == layout.format.sampleBytes
            && (band.grid.columns, band.grid.rows) == (layout.columns, layout.rows)
    }

    /// Returns nil if the file cannot be opened or has changed. `BandReader` then reports the error.
    init?(_ band: Band, _ layout: TiffLayout, by access: SourceAccess) {
        band.file.dropStaleCache(at: access.path)
        let file = access.use {
            GDALRuntime.capturing {
                band.file.hasChanged(at: access) ? nil : RandomAccessFile(opening: access.path)
            }.value
        }
        guard let file else { return nil }
        self.band = band
        self.access = access
        self.layout = layout
        raw = RawBlocks(
            layout.format, columns: layout.columns, rows: layout.rows, in: file, by: access,
            beginning: layout.beginning)
    }

    func decode(
        column: Int, row: Int, with tools: DecodingTools, jobWindow: PixelWindow?, from pool: BufferPool
    ) throws -> (block: DecodedBlock, bytesRead: Int) {
        let block = DecodedBlock(
            byteCount: blockWidth * blockHeight * band.sample.bytes, width: blockWidth, jobWindow: jobWindow,
            pool: pool)
        let byteRange = layout.index.bytes(column: column, row: row, band: band.number)
        let decode = { [raw] in
            try raw.decode(byteRange, column: column, row: row, into: block.bytes, with: tools)
        }
        if let part = part(column: column, row: row) {
            try ServerReads.shared.reading(part, decode)
        } else {
            try decode()
        }
        return (block, byteRange.count)
    }

    func part(column: Int, row: Int) -> ServerRange? {
        isLocal(column: column, row: row)
            ? nil
            : ServerRange(
                access: access, bytes: layout.index.bytes(column: column, row: row, band: band.number))
    }

    func isLocal(column: Int, row: Int) -> Bool {
        !Location(access.path).isRemote
            || layout.index.bytes(column: column, row: row, band: band.number).upperBound
                <= layout.beginning.count
    }
}
