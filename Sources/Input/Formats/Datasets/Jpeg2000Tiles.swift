import CGDAL
import CKernels
import Mosaic

/// The blocks of a JPEG 2000 file of one band, as Sentinel-2 has them, decoded by our own kernels: the same
/// samples as GDAL's in a fraction of its time.
///
/// Only for what `jpeg2000.h` names, and where the file's tiles are GDAL's blocks. Whatever else comes up,
/// damage among it, is left to GDAL, which has the words for it.
final class Jpeg2000Tiles {
    /// Where the parts of a tile lie.
    private struct Place {
        var parts: [Range<Int>] = []
        /// 0 where no part tells.
        var count = 0
    }

    private let dataset: Dataset
    private let file: OpaqueFile
    private var header: arb_jp2_header
    private var places: [UInt32: Place] = [:]
    /// Where the next part begins of which the place is not known; nil behind the last.
    private var end: Int?

    /// How many steps of the wavelet can be left out: tiles must not end within a sample.
    var halvings: Int {
        let sides = [(header.tile_width, header.width), (header.tile_height, header.height)]
        let tiled = sides.filter { $0 < $1 }.map(\.0.trailingZeroBitCount)
        return min(Int(header.levels), tiled.min() ?? 32)
    }

    /// nil when the file is not of that kind.
    ///
    /// - Parameter halvings: steps of the wavelet that are left out.
    init?(dataset: Dataset, sample: SampleType, blockWidth: Int, blockHeight: Int, halvings: Int = 0) {
        guard dataset.driver == "JP2OpenJPEG", dataset.bandCount == 1,
            let file = OpaqueFile(opening: dataset.path)
        else { return nil }
        var header = arb_jp2_header()
        var start: [UInt8] = []
        var result = ARB_JP2_SHORT
        // Long metadata may stand before the image.
        for size in [1 << 14, 1 << 18] where result == ARB_JP2_SHORT {
            start = file.piece(at: 0, bytes: size)
            result = arb_jp2_read_header(start, start.count, &header)
        }
        guard result == ARB_JP2_DONE, (Int(header.width), Int(header.height)) == dataset.size,
            (Int(header.tile_width), Int(header.tile_height)) == (blockWidth, blockHeight),
            sample == (header.bits > 8 ? .uint16 : .uint8)
        else { return nil }
        (self.dataset, self.file, self.header) = (dataset, file, header)
        guard halvings <= self.halvings else { return nil }
        self.header.left_out = UInt8(halvings)
        end = Int(header.first_part)
        readLengths(start)
    }

    /// Takes the places of all parts from the header, where it tells them.
    private func readLengths(_ start: [UInt8]) {
        let room = start.count / 2
        var parts = [arb_jp2_part](repeating: arb_jp2_part(), count: room)
        let count = arb_jp2_read_lengths(start, &header, &parts, room)
        guard count > 0, parts[..<count].allSatisfy({ $0.length > 0 }) else { return }
        var offset = Int(header.first_part)
        for part in parts[..<count] { offset = add(part, at: offset) }
        end = nil
    }

    /// - Returns: where the part ends.
    private func add(_ part: arb_jp2_part, at offset: Int) -> Int {
        let end = offset + Int(part.length)
        var place = places[part.tile] ?? Place()
        place.parts.append(offset..<end)
        place.count = max(place.count, Int(part.parts))
        places[part.tile] = place
        return end
    }

    /// Where a block lies, if the file's header tells and it is in one piece.
    func bytes(column: Int, row: Int) -> Range<Int>? {
        guard end == nil, let parts = places[tile(column: column, row: row)]?.parts, let first = parts.first,
            zip(parts, parts.dropFirst()).allSatisfy({ $0.upperBound == $1.lowerBound })
        else { return nil }
        return first.lowerBound..<parts[parts.count - 1].upperBound
    }

    private func tile(column: Int, row: Int) -> UInt32 {
        UInt32(row * ((Int(header.width) - 1) / Int(header.tile_width) + 1) + column)
    }

    /// Looks for the parts of a tile from where the last search ended.
    private func parts(of tile: UInt32) -> [Range<Int>] {
        while let offset = end {
            if let place = places[tile], place.parts.count == place.count { return place.parts }
            let start = file.piece(at: offset, bytes: 12)
            var part = arb_jp2_part()
            let isPart = arb_jp2_read_part(start, start.count, &part) == ARB_JP2_DONE && part.length > 0
            end = isPart ? add(part, at: offset) : nil
        }
        return places[tile]?.parts ?? []
    }

    /// Decodes a block.
    ///
    /// - Returns: compressed bytes read; nil for a block that GDAL should read.
    /// - Throws: `RasterError` when the file's disk or server fails.
    func decode(
        column: Int, row: Int, into target: UnsafeMutableRawBufferPointer, with tools: DecodingTools
    ) throws -> Int? {
        let (width, height) = (Int(header.tile_width), Int(header.tile_height))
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
                at: "pixel \(column * width),\(row * height)", outcome, "the file ends before the tile does")
        }
        let result = arb_jp2_decode_tile(
            &header, tile, compressed.baseAddress, length, target.baseAddress,
            (width - 1) >> Int(header.left_out) + 1, &tools.tileMemory)
        return result == ARB_JP2_DONE ? length : nil
    }
}
