import Mosaic

/// The blocks of one band of an open file. Used by one thread at a time.
protocol BlockSource: AnyObject {
    var band: Band { get }
    var access: SourceAccess { get }
    /// Samples in a block, columns × rows.
    var blockWidth: Int { get }
    var blockHeight: Int { get }
    /// Whether all whole numbers are values, so that blocks are floats, which have NaN for no data.
    var hasFloats: Bool { get }
    /// Blocks are costly to decode, as those of JP2 are: no thread should wait for another's.
    var isSlow: Bool { get }

    /// Decodes one block. The parts of edge blocks outside the raster hold anything.
    ///
    /// - Returns: the block and the compressed bytes read for it (an estimate where GDAL reads).
    func decode(
        column: Int, row: Int, with tools: DecodingTools, jobWindow: PixelWindow?, from pool: BufferPool
    ) throws -> (block: DecodedBlock, bytesRead: Int)

    /// Where a block lies at its server; nil when that is not known, and for one that `isNear`.
    func part(column: Int, row: Int) -> ServerRange?

    /// Whether a block is read without a server.
    func isNear(column: Int, row: Int) -> Bool
}

/// What a reader has read.
struct SourceReads: Sendable {
    struct Part: Hashable {
        let address: String
        let band: Int
        let window: PixelWindow
    }

    /// Compressed bytes.
    var bytes = 0
    /// Samples that were taken for the usual fill. A part that is read again counts once.
    var fill: [Part: Int] = [:]
    var files: [SourceFile: SourceAccess] = [:]
    /// How often a file was opened.
    var opened = 0

    mutating func add(_ other: SourceReads) {
        bytes += other.bytes
        opened += other.opened
        fill.merge(other.fill) { $1 }
        files.merge(other.files) { $1 }
    }

    /// An error for each file that is not the planned one any more: what was read may be of the one or the
    /// other.
    var changedFiles: [RasterError] {
        files.filter { file, access in
            // Nodes watch the files that they give to peers.
            let isWatched = PeerAddress.isOnDisk(access.path) && access.ofFile.path.hasPrefix("/vsi")
            return !isWatched && access.use { file.hasChanged(at: access) }
        }.keys.map(\.address.onOneLine).sorted().map {
            RasterError("\($0) changed while it was read; restore the file or submit the job again", .changed)
        }
    }
}
