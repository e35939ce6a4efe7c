import Basics
import CKernels
import Requests

/// Presents a multidimensional array as north-up raster bands, whatever the order and direction of its axes.
///
/// A tile is the unit of decoding: one chunk, or several small ones. Each of its bands is split into blocks
/// for the cache.
struct CubePlanes {
    /// One axis of the map. Pixels count from the west or from the north.
    struct SpatialAxis {
        let dimension: Int
        let size: Int
        let chunk: Int
        let isReversed: Bool
        var tile: Int

        /// Converts a range of pixels to array indices, or the reverse.
        func flipped(_ range: Range<Int>) -> Range<Int> {
            isReversed ? size - range.upperBound..<size - range.lowerBound : range
        }

        /// Returns the pixel ranges of the tiles or chunks that overlap `pixels`, in file order.
        func cells(of length: Int, in pixels: Range<Int>) -> [Range<Int>] {
            let stored = flipped(pixels)
            return (stored.lowerBound / length...(stored.upperBound - 1) / length).map {
                flipped($0 * length..<min(size, ($0 + 1) * length))
            }
        }

        func blocks(of tile: Range<Int>) -> [Range<Int>] {
            let edge = Grid.blockEdge
            return stride(from: tile.lowerBound, to: tile.upperBound, by: edge).map {
                $0..<min($0 + edge, tile.upperBound)
            }
        }
    }

    /// A decoded chunk. `@unchecked` is safe because its bytes are no longer written.
    struct Chunk: @unchecked Sendable {
        let window: PixelWindow
        let layout: ChunkLayout
        let bytes: UnsafeRawPointer?
    }

    let array: any ChunkedArray
    let header: ArrayHeader
    let sample: SampleType
    private(set) var x: SpatialAxis
    private(set) var y: SpatialAxis
    /// The array's shape with 1 for the axes of the map.
    private var bandShape: [Int]

    /// Small chunks are joined into tiles of about this size, as a block's overhead equals a thousand pixels.
    private static let tilePixels = 4096

    init(
        _ array: any ChunkedArray, _ sample: SampleType, x: Int, y: Int, isMirrored: Bool = false,
        isSouthUp: Bool = false
    ) {
        self.array = array
        self.sample = sample
        header = array.header
        self.x = SpatialAxis(
            dimension: x, size: header.shape[x], chunk: header.chunk[x], isReversed: isMirrored,
            tile: header.chunk[x])
        self.y = SpatialAxis(
            dimension: y, size: header.shape[y], chunk: header.chunk[y], isReversed: isSouthUp,
            tile: header.chunk[y])
        bandShape = header.shape
        (bandShape[x], bandShape[y]) = (1, 1)
        var bytes = header.chunkBytes
        while self.x.tile * self.y.tile < Self.tilePixels, 2 * bytes <= BandChunks.tileBytes {
            if self.x.tile < self.x.size, self.x.tile <= self.y.tile {
                self.x.tile *= 2
            } else {
                self.y.tile *= 2
            }
            bytes *= 2
        }
    }

    var bandCount: Int { bandShape.product }
    /// The number of bands in one chunk.
    var depth: Int { header.chunk.product / x.chunk / y.chunk }

    func tiles(in window: PixelWindow) -> [PixelWindow] {
        Self.windows(
            x.cells(of: x.tile, in: window.x..<window.endX), y.cells(of: y.tile, in: window.y..<window.endY))
    }

    func chunks(in window: PixelWindow) -> [PixelWindow] {
        Self.windows(
            x.cells(of: x.chunk, in: window.x..<window.endX), y.cells(of: y.chunk, in: window.y..<window.endY)
        )
    }

    func blocks(of tile: PixelWindow) -> [PixelWindow] {
        max(tile.width, tile.height) <= Grid.blockEdge
            ? [tile] : Self.windows(x.blocks(of: tile.x..<tile.endX), y.blocks(of: tile.y..<tile.endY))
    }

    private static func windows(_ columns: [Range<Int>], _ rows: [Range<Int>]) -> [PixelWindow] {
        rows.flatMap { row in
            columns.map {
                PixelWindow(x: $0.lowerBound, y: row.lowerBound, width: $0.count, height: row.count)
            }
        }
    }

    /// Returns the multidimensional index of band `number` within each of its chunks.
    func position(of number: Int) -> [Int] { zip(bandShape.position(of: number - 1), header.chunk).map(%) }

    /// Returns the first band that is stored in the same chunks as band `number`.
    func first(beside number: Int) -> Int {
        number - zip(position(of: number), bandShape.strides).reduce(0) { $0 + $1.0 * $1.1 }
    }

    /// Returns all bands that are stored in the same chunks as band `number`.
    func bands(beside number: Int) -> [(number: Int, position: [Int])] {
        let first = first(beside: number)
        let strides = bandShape.strides
        let start = bandShape.position(of: first - 1)
        return bandShape.indices.map { min(header.chunk[$0], bandShape[$0] - start[$0]) }.positions.map {
            (zip($0, strides).reduce(first) { $0 + $1.0 * $1.1 }, $0)
        }
    }

    /// Returns the index, in the array's grid of chunks, of the chunk that holds a window of a band.
    func index(of window: PixelWindow, band number: Int) -> [Int] {
        var index = zip(bandShape.position(of: number - 1), header.chunk).map(/)
        index[x.dimension] = x.flipped(window.x..<window.endX).lowerBound / x.chunk
        index[y.dimension] = y.flipped(window.y..<window.endY).lowerBound / y.chunk
        return index
    }

    /// - Parameter buffer: receives the decoded chunks. It must hold them all, and outlive the result.
    func decode(
        _ chunks: [PixelWindow], of number: Int, into buffer: UnsafeMutableRawBufferPointer,
        with tools: DecodingTools
    ) throws -> [Chunk] {
        let size = header.chunkBytes
        return try chunks.enumerated().map { slot, window in
            let target = UnsafeMutableRawBufferPointer(rebasing: buffer[slot * size..<(slot + 1) * size])
            return Chunk(
                window: window,
                layout: try array.read(chunk: index(of: window, band: number), into: target, with: tools),
                bytes: target.baseAddress)
        }
    }

    /// - Parameter part: a window that must lie inside the chunk's window.
    func plane(_ part: PixelWindow, at position: [Int], of chunk: Chunk) -> arb_chunk_plane {
        var plane = chunk.layout.plane(in: chunk.bytes, of: sample, at: position)
        let across = chunk.layout.strides[x.dimension]
        let down = chunk.layout.strides[y.dimension]
        let whole = chunk.window
        plane.first += across * (x.isReversed ? whole.endX - 1 - part.x : part.x - whole.x)
        plane.first += down * (y.isReversed ? whole.endY - 1 - part.y : part.y - whole.y)
        plane.column_step = x.isReversed ? -across : across
        plane.row_step = y.isReversed ? -down : down
        (plane.columns, plane.rows) = (part.width, part.height)
        return plane
    }

    /// Copies one block of a band out of the decoded chunks of its tile.
    func copy(
        _ block: PixelWindow, at position: [Int], from chunks: [Chunk],
        to target: UnsafeMutableRawBufferPointer
    ) {
        for chunk in chunks {
            let part = block.intersection(chunk.window)
            guard !part.isEmpty, let start = target.baseAddress else { continue }
            arb_gather_plane(
                plane(part, at: position, of: chunk),
                start + ((part.y - block.y) * block.width + part.x - block.x) * sample.bytes, block.width)
        }
    }
}
