import CGDAL
import CKernels
import Files
import Requests

/// Decodes the tiles of a single-band JPEG 2000 file, such as Sentinel-2's, with our own decoder. It gives
/// the same samples as GDAL in a fraction of the time.
///
/// It supports the features listed in `jpeg2000.h`, if the file's tiles are GDAL's blocks. Other files,
/// including damaged ones, are left to GDAL, which reports the errors.
final class Jpeg2000Tiles {
    /// The byte ranges of a tile's tile-parts.
    private struct TileParts {
        var parts: [Range<Int>] = []
        /// The declared number of tile-parts, or 0 if it is unknown.
        var count = 0
    }

    private let dataset: Dataset
    private let file: RandomAccessFile
    private var header: arb_jp2_header
    private var tileParts: [UInt32: TileParts] = [:]
    /// The offset of the next tile-part to scan, or nil once all are known.
    private var nextScanOffset: Int?

    /// How many wavelet levels can be skipped to halve the resolution. Tiles must not end within a sample.
    var halvings: Int {
        let sides = [(header.tile_width, header.width), (header.tile_height, header.height)]
        let tiled = sides.filter { $0 < $1 }.map(\.0.trailingZeroBitCount)
        return min(Int(header.levels), tiled.min() ?? 32)
    }

    /// Returns nil if the file has an unsupported format.
    ///
    /// - Parameter halvings: the number of wavelet levels to skip.
    init?(dataset: Dataset, sample: SampleType, blockWidth: Int, blockHeight: Int, halvings: Int = 0) {
        guard dataset.driver == "JP2OpenJPEG", dataset.bandCount == 1,
            let file = RandomAccessFile(opening: dataset.path)
        else { return nil }
        var header = arb_jp2_header()
        var start: [UInt8] = []
        var result = ARB_JP2_SHORT
        // Long metadata may precede the image, so read more if the header is incomplete.
        for size in [1 << 14, 1 << 18] where result == ARB_JP2_SHORT {
            start = file.piece(at: 0, bytes: size)
            result = arb_jp2_read_header(start, start.count, &header)
        }
        guard result == ARB_JP2_DONE, (Int(header.width), Int(header.height)) == dataset.size,
            (Int(header.tile_width), Int(header.tile_height)) == (blockWidth, blockHeight),
            sample == (header.bits > 8 ? .uint16 : .uint8)
        else { return nil }
        self.dataset = dataset
        self.file = file
        self.header = header
        guard halvings <= self.halvings else { return nil }
        self.header.left_out = UInt8(halvings)
        nextScanOffset = Int(header.first_part)
        readLengths(start)
    }

    /// Reads the positions of all tile-parts from the header, if it lists them.
    private func readLengths(_ start: [UInt8]) {
        let capacity = start.count / 2
        var parts = [arb_jp2_part](repeating: arb_jp2_part(), count: capacity)
        let count = arb_jp2_read_lengths(start, &header, &parts, capacity)
        guard count > 0, parts[..<count].allSatisfy({ $0.length > 0 }) else { return }
        var offset = Int(header.first_part)
        for part in parts[..<count] { offset = add(part, at: offset) }
        nextScanOffset = nil
    }

    /// - Returns: the file offset at which the tile-part ends.
    private func add(_ part: arb_jp2_part, at offset: Int) -> Int {
        let end = offset + Int(part.length)
        var entry = tileParts[part.tile] ?? TileParts()
        entry.parts.append(offset..<end)
        entry.count = max(entry.count, Int(part.parts))
        tileParts[part.tile] = entry
        return end
    }

    /// Returns the byte range of a block, if the file's header lists it and it is contiguous.
    func bytes(column: Int, row: Int) -> Range<Int>? {
        guard nextScanOffset == nil, let parts = tileParts[tile(column: column, row: row)]?.parts,
            let first = parts.first,
            zip(parts, parts.dropFirst()).allSatisfy({ $0.upperBound == $1.lowerBound })
        else { return nil }
        return first.lowerBound..<parts[parts.count - 1].upperBound
    }

    private func tile(column: Int, row: Int) -> UInt32 {
        UInt32(row * ((Int(header.width) - 1) / Int(header.tile_width) + 1) + column)
    }

    /// Returns the byte ranges of a tile's tile-parts, and continues to scan the file for them if necessary.
    private func parts(of tile: UInt32) -> [Range<Int>] {
        while let offset = nextScanOffset {
            if let entry = tileParts[tile], entry.parts.count == entry.count { return entry.parts }
            let start = file.piece(at: offset, bytes: 12)
            var part = arb_jp2_part()
            let isPart = arb_jp2_read_part(start, start.count, &part) == ARB_JP2_DONE && part.length > 0
            nextScanOffset = isPart ? add(part, at: offset) : nil
        }
        return tileParts[tile]?.parts ?? []
    }

    /// The size of a tile at full resolution.
    var tileSize: (width: Int, height: Int) { (Int(header.tile_width), Int(header.tile_height)) }

    /// Decodes a block.
    ///
    /// - Parameter isWhole: decodes all wavelet levels, although the file was opened to skip some.
    /// - Returns: compressed bytes read; nil for a block that GDAL should read.
    /// - Throws: `RasterError` when the file's disk or server fails.
    func decode(
        column: Int, row: Int, isWhole: Bool = false, into target: UnsafeMutableRawBufferPointer,
        with tools: DecodingTools
    ) throws -> Int? {
        var header = header
        if isWhole { header.left_out = 0 }
        let (width, height) = tileSize
        let tile = tile(column: column, row: row)
        let found = GDALRuntime.capturing { parts(of: tile) }
        let length = found.value.reduce(0) { $0 + $1.count }
        guard length > 0, length <= width * height * 4 + 65_536 else { return nil }
        let compressed = tools.compressed(atLeast: length)
        let outcome = GDALRuntime.capturing {
            var filled = 0
            return found.value.allSatisfy { part in
                defer { filled += part.count }
                return file.read(
                    into: compressed.baseAddress! + filled, at: part.lowerBound, count: part.count)
            }
        }
        guard outcome.value else {
            guard outcome.failure != nil else { return nil }
            throw dataset.access.error(
                at: "pixel \(column * width),\(row * height)", outcome,
                "the file ends in the middle of a tile")
        }
        let result = arb_jp2_decode_tile(
            &header, tile, compressed.baseAddress, length, target.baseAddress,
            (width - 1) >> Int(header.left_out) + 1, &tools.tileMemory)
        return result == ARB_JP2_DONE ? length : nil
    }
}
