import Mosaic

/// Reads blocks of a band by a `TiffLayout`: the same samples as `BandReader`, with no more than the file
/// open. Used by one thread at a time.
final class TiffBandReader: BlockSource {
    let band: Band
    let access: SourceAccess
    let hasFloats = false
    let isSlow = false
    private let layout: TiffLayout
    private let raw: RawBlocks

    var blockWidth: Int { layout.format.width }
    var blockHeight: Int { layout.format.height }

    /// Whether a band is read as its file stores it.
    static func suits(_ band: Band, _ layout: TiffLayout) -> Bool {
        band.halvings == nil && band.zero != .fill && band.zero != .masked
            && (1...layout.bandCount).contains(band.number) && band.sample.bytes == layout.format.sampleBytes
            && (band.grid.columns, band.grid.rows) == (layout.columns, layout.rows)
    }

    /// nil when the file cannot be opened or is not the planned one. `BandReader` has the words for that.
    init?(_ band: Band, _ layout: TiffLayout, by access: SourceAccess) {
        band.file.forgetFormer(at: access.path)
        let file = access.use {
            GDALRuntime.capturing {
                band.file.hasChanged(at: access) ? nil : OpaqueFile(opening: access.path)
            }.value
        }
        guard let file else { return nil }
        (self.band, self.access, self.layout) = (band, access, layout)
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
        let place = layout.index.bytes(column: column, row: row, band: band.number)
        let decode = { [raw] in
            try raw.decode(place, column: column, row: row, into: block.bytes, with: tools)
        }
        if let part = part(column: column, row: row) {
            try ServerReads.shared.reading(part, decode)
        } else {
            try decode()
        }
        return (block, place.count)
    }

    func part(column: Int, row: Int) -> ServerRange? {
        isNear(column: column, row: row)
            ? nil
            : ServerRange(
                access: access, bytes: layout.index.bytes(column: column, row: row, band: band.number))
    }

    func isNear(column: Int, row: Int) -> Bool {
        !ServerRange.isRemote(access.path)
            || layout.index.bytes(column: column, row: row, band: band.number).upperBound
                <= layout.beginning.count
    }
}
