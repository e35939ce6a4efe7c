import Basics
import Files

/// The offsets and byte counts of the blocks in a TIFF's first directory (TIFF 6.0, sections 2, 8 and 15;
/// BigTIFF).
///
/// It also detects a damaged directory. GDAL treats an unreadable byte count as 0, and thus the block as
/// sparse, which would silently leave nodata in the mosaic.
struct TiffBlockIndex: Sendable {
    /// Columns × rows of a block.
    let width: Int
    let height: Int
    private let blocksPerRow: Int
    /// The number of blocks per band, or 0 if the bands are interleaved by pixel.
    private let blocksPerBand: Int
    private let offsets: [Int]
    /// The byte counts are nil if the file omits them. They then follow from the block size.
    private let counts: [Int]?

    /// - Parameter address: the name of the file in error messages.
    /// - Throws: `RasterError` when the file is not a TIFF, is damaged or cannot be reached.
    init(reading path: String, called address: String) throws {
        let read = GDALRuntime.capturing { TiffEntries(opening: path).flatMap { Self($0) } }
        if let index = read.value {
            self = index
        } else {
            throw read.pluginError
                ?? RasterError(
                    "cannot read \(address.onOneLine): its TIFF directory does not specify the "
                        + "positions of its blocks; restore the file or remove it from the job. After "
                        + "a network failure, run the job again",
                    read.failure ?? (Location(fileOf: path).isOnDisk ? .damaged : .unreachable))
        }
    }

    /// Returns nil if the directory cannot be read.
    init?(_ directory: TiffEntries) {
        guard let columns = directory.positiveInt(.imageWidth), let rows = directory.positiveInt(.imageLength)
        else {
            return nil
        }
        width = directory.positiveInt(.tileWidth) ?? columns
        height = directory.positiveInt(.tileLength) ?? min(directory.positiveInt(.rowsPerStrip) ?? rows, rows)
        blocksPerRow = (columns + width - 1) / width
        let isBandwise = directory.values(.planarConfiguration, most: 1) == [2]
        blocksPerBand = isBandwise ? blocksPerRow * ((rows + height - 1) / height) : 0
        let isTiled = directory.has(.tileOffsets)
        let tag: TiffEntries.Tag = isTiled ? .tileByteCounts : .stripByteCounts
        let sizes = directory.values(tag)
        guard let blockOffsets = directory.values(isTiled ? .tileOffsets : .stripOffsets),
            sizes != nil || !directory.has(tag)
        else { return nil }
        offsets = blockOffsets
        // If the only strip of a file has a byte count of 0, libtiff computes the count itself.
        counts = !isTiled && blockOffsets.count == 1 && blockOffsets[0] > 0 && sizes == [0] ? nil : sizes
    }

    /// Whether every block has a valid position or is sparse.
    var isIntact: Bool { offsets.indices.allSatisfy(hasValidEntry) }

    /// Blocks of all bands.
    var count: Int { offsets.count }

    /// The smallest offset at which a block ends.
    var firstEnd: Int { zip(offsets, counts ?? []).map(+).min() ?? .max }

    /// Whether the file has exactly this number and size of blocks, and none is sparse or damaged.
    func has(_ blocks: Int, of width: Int, by height: Int) -> Bool {
        (self.width, self.height) == (width, height) && offsets.count == blocks && counts?.count == blocks
            && isIntact && !offsets.contains(0)
    }

    /// Returns the byte range of a block. The index must have passed `has(_:of:by:)`.
    ///
    /// - Parameter band: the band number, starting at 1.
    func bytes(column: Int, row: Int, band: Int) -> Range<Int> {
        let block = (band - 1) * blocksPerBand + row * blocksPerRow + column
        return offsets[block]..<offsets[block] + (counts?[block] ?? 0)
    }

    /// Returns the first pixel of a block in `window` whose entry is damaged, or nil if there is none. A
    /// sparse block, whose offset and byte count are both 0, is valid.
    ///
    /// - Parameter band: the band number, starting at 1.
    func firstDamaged(in window: PixelWindow, band: Int) -> (x: Int, y: Int)? {
        for row in window.y / height...(window.endY - 1) / height {
            for column in window.x / width...(window.endX - 1) / width
            where !hasValidEntry((band - 1) * blocksPerBand + row * blocksPerRow + column) {
                return (column * width, row * height)
            }
        }
        return nil
    }

    /// The parts of `window` for which the file has no block.
    ///
    /// - Parameter band: the band number, starting at 1.
    func sparseWindows(in window: PixelWindow, band: Int) -> [PixelWindow] {
        (window.y / height...(window.endY - 1) / height).flatMap { row in
            (window.x / width...(window.endX - 1) / width).compactMap { column in
                let block = (band - 1) * blocksPerBand + row * blocksPerRow + column
                guard offsets.indices.contains(block), offsets[block] == 0 else { return nil }
                return PixelWindow(x: column * width, y: row * height, width: width, height: height)
                    .intersection(window)
            }
        }
    }

    private func hasValidEntry(_ block: Int) -> Bool {
        guard offsets.indices.contains(block) else { return false }
        guard let counts else { return offsets[block] > 0 }
        return counts.indices.contains(block) && (offsets[block] == 0) == (counts[block] == 0)
    }
}
