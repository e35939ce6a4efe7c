package import Basics
import Files
import Platform
import Requests

/// Decodes the blocks of one band of an open file. It is used by one thread at a time.
protocol BlockSource: AnyObject {
    var band: Band { get }
    var access: SourceAccess { get }
    /// Samples in a block, columns × rows.
    var blockWidth: Int { get }
    var blockHeight: Int { get }
    /// Whether blocks are decoded to floats with NaN for nodata, because no integer is free to mean nodata.
    var hasFloats: Bool { get }
    /// Whether blocks are so costly to decode, as in JPEG 2000, that threads should not wait for each other.
    var isSlow: Bool { get }

    /// Decodes one block. The samples of an edge block that lie outside the raster are undefined.
    ///
    /// - Returns: the block and the compressed bytes read for it (an estimate where GDAL reads).
    func decode(
        column: Int, row: Int, with tools: DecodingTools, jobWindow: PixelWindow?, from pool: BufferPool
    ) throws -> (block: DecodedBlock, bytesRead: Int)

    /// Returns the byte range to download for a block, or nil if it is unknown or the block is local.
    func part(column: Int, row: Int) -> ServerRange?

    /// Whether a block can be read without a network request.
    func isLocal(column: Int, row: Int) -> Bool
}

/// Records which files a reader has used, and how much it has read.
package struct SourceReads: Sendable {
    package struct Part: Hashable {
        let address: String
        let band: Int
        let window: PixelWindow
    }

    /// Compressed bytes.
    package var bytes = 0
    /// The number of samples that were assumed to be fill values. A part that is read again counts once.
    package var fill: [Part: Int] = [:]
    var files: [SourceFile: SourceAccess] = [:]
    /// How often a file was opened.
    package var opened = 0

    package init() {}

    package mutating func add(_ other: SourceReads) {
        bytes += other.bytes
        opened += other.opened
        fill.merge(other.fill) { $1 }
        files.merge(other.files) { $1 }
    }

    /// An error for each file that has changed since planning, so that the reads may mix two versions.
    package var changedFiles: [RasterError] {
        files.filter { file, access in
            // A file on another node needs no check here, because that node watches it for changes.
            let isWatched =
                Location(fileOf: access.path).isOnDisk && Location(access.containingFile.path).isVirtual
            return !isWatched && access.use { file.hasChanged(at: access) }
        }.keys.map(\.address.onOneLine).sorted().map {
            RasterError("\($0) changed while it was read; restore the file or submit the job again", .changed)
        }
    }
}

extension Band {
    /// Converts between a window of the band's grid and the rows of its file, which differ if it is south-up.
    func flipped(_ window: PixelWindow) -> PixelWindow {
        file.isSouthUp == true ? window.offset(x: 0, y: grid.rows - window.endY - window.y) : window
    }
}
