import Mosaic

/// Where the first directory of a TIFF says that blocks lie (TIFF 6.0, sections 2, 8 and 15; BigTIFF).
///
/// GDAL takes a byte count that it cannot read for 0, and a block of no bytes for one that the file leaves
/// out, which is nodata: a damaged directory would become a hole that nobody notices.
struct TiffBlockIndex: Sendable {
    /// Columns × rows of a block.
    let width: Int
    let height: Int
    private let across: Int
    /// Blocks of one band, when bands have blocks of their own; 0 when they share them.
    private let bandBlocks: Int
    private let offsets: [Int]
    /// nil when the file has no such entry: then a block's bytes follow from its size.
    private let counts: [Int]?

    /// - Parameter address: what messages call the file.
    /// - Throws: `RasterError` when the file is no TIFF or its directory cannot be read, be it damaged or the
    ///   network.
    init(reading path: String, called address: String) throws {
        let read = GDALRuntime.capturing { TiffEntries(opening: path).flatMap { Self($0) } }
        if let index = read.value {
            self = index
        } else {
            throw read.carried
                ?? RasterError(
                    "cannot read \(address.onOneLine): its directory does not specify the "
                        + "positions of its blocks; restore the file or remove it from the job. After "
                        + "a network failure, run the job again",
                    read.failure ?? (PeerAddress.isOnDisk(path) ? .damaged : .unreachable))
        }
    }

    /// nil when the directory cannot be read.
    init?(_ directory: TiffEntries) {
        guard let columns = directory.side(.imageWidth), let rows = directory.side(.imageLength) else {
            return nil
        }
        width = directory.side(.tileWidth) ?? columns
        height = directory.side(.tileLength) ?? min(directory.side(.rowsPerStrip) ?? rows, rows)
        across = (columns + width - 1) / width
        let isBandwise = directory.values(.planarConfiguration, most: 1) == [2]
        bandBlocks = isBandwise ? across * ((rows + height - 1) / height) : 0
        let isTiled = directory.has(.tileOffsets)
        let tag: TiffEntries.Tag = isTiled ? .tileByteCounts : .stripByteCounts
        let sizes = directory.values(tag)
        guard let places = directory.values(isTiled ? .tileOffsets : .stripOffsets),
            sizes != nil || !directory.has(tag)
        else { return nil }
        offsets = places
        // libtiff counts the bytes of a file's only strip itself where the file says 0.
        counts = !isTiled && places.count == 1 && places[0] > 0 && sizes == [0] ? nil : sizes
    }

    /// Whether all blocks of all bands have a place or are left out.
    var isWhole: Bool { offsets.indices.allSatisfy(isSound) }

    /// Blocks of all bands.
    var count: Int { offsets.count }

    /// Where the block ends that ends first.
    var firstEnd: Int { zip(offsets, counts ?? []).map(+).min() ?? .max }

    /// Whether it has so many blocks of this size, each with a place and bytes.
    func has(_ blocks: Int, of width: Int, by height: Int) -> Bool {
        (self.width, self.height) == (width, height) && offsets.count == blocks && counts?.count == blocks
            && isWhole && !offsets.contains(0)
    }

    /// Where a block lies, in a file that `has` all.
    ///
    /// - Parameter band: from 1.
    func bytes(column: Int, row: Int, band: Int) -> Range<Int> {
        let block = (band - 1) * bandBlocks + row * across + column
        return offsets[block]..<offsets[block] + (counts?[block] ?? 0)
    }

    /// The first pixel of a block that touches `window` and of which the directory tells neither where it
    /// lies nor that it is left out, which is to have no place and no bytes; nil when all is well.
    ///
    /// - Parameter band: from 1.
    func firstLost(in window: PixelWindow, band: Int) -> (x: Int, y: Int)? {
        for row in window.y / height...(window.endY - 1) / height {
            for column in window.x / width...(window.endX - 1) / width
            where !isSound((band - 1) * bandBlocks + row * across + column) {
                return (column * width, row * height)
            }
        }
        return nil
    }

    /// The parts of `window` for which the file has no block.
    ///
    /// - Parameter band: from 1.
    func leftOut(in window: PixelWindow, band: Int) -> [PixelWindow] {
        (window.y / height...(window.endY - 1) / height).flatMap { row in
            (window.x / width...(window.endX - 1) / width).compactMap { column in
                let block = (band - 1) * bandBlocks + row * across + column
                guard offsets.indices.contains(block), offsets[block] == 0 else { return nil }
                return PixelWindow(x: column * width, y: row * height, width: width, height: height)
                    .intersection(window)
            }
        }
    }

    private func isSound(_ block: Int) -> Bool {
        guard offsets.indices.contains(block) else { return false }
        guard let counts else { return offsets[block] > 0 }
        return counts.indices.contains(block) && (offsets[block] == 0) == (counts[block] == 0)
    }
}
