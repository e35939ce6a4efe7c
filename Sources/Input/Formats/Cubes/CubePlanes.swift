import CKernels
import Mosaic

/// An array as bands that lie north-up, whatever the order and the direction of its axes.
///
/// A tile is what is decoded at once: a chunk, or some small ones. Its planes are cut into blocks for the
/// cache.
struct CubePlanes {
    /// One axis of the map. Pixels count from the west or from the north.
    struct Side {
        let dimension: Int
        let size: Int
        let chunk: Int
        let isReversed: Bool
        var tile: Int

        /// From pixels to places in the file, and back.
        func turned(_ range: Range<Int>) -> Range<Int> {
            isReversed ? size - range.upperBound..<size - range.lowerBound : range
        }

        /// The pixels of the tiles or chunks that touch some, in the order of the file.
        func cells(of length: Int, in pixels: Range<Int>) -> [Range<Int>] {
            let own = turned(pixels)
            return (own.lowerBound / length...(own.upperBound - 1) / length).map {
                turned($0 * length..<min(size, ($0 + 1) * length))
            }
        }

        func blocks(of tile: Range<Int>) -> [Range<Int>] {
            let edge = MosaicPlan.blockEdge
            return stride(from: tile.lowerBound, to: tile.upperBound, by: edge).map {
                $0..<min($0 + edge, tile.upperBound)
            }
        }
    }

    /// A decoded chunk. `@unchecked` stands for the rule that nobody writes it any more.
    struct Chunk: @unchecked Sendable {
        let window: PixelWindow
        let form: ChunkForm
        let bytes: UnsafeRawPointer?
    }

    let array: any ChunkedArray
    let header: ArrayHeader
    let sample: SampleType
    private(set) var x: Side
    private(set) var y: Side
    /// The array's shape with 1 for the axes of the map.
    private var bands: [Int]

    /// Chunks are joined to tiles of about so many pixels, for a block costs as much as a thousand.
    private static let tilePixels = 4096

    init(
        _ array: any ChunkedArray, _ sample: SampleType, x: Int, y: Int, isMirrored: Bool = false,
        isSouthUp: Bool = false
    ) {
        (self.array, self.sample, header) = (array, sample, array.header)
        self.x = Side(
            dimension: x, size: header.shape[x], chunk: header.chunk[x], isReversed: isMirrored,
            tile: header.chunk[x])
        self.y = Side(
            dimension: y, size: header.shape[y], chunk: header.chunk[y], isReversed: isSouthUp,
            tile: header.chunk[y])
        bands = header.shape
        (bands[x], bands[y]) = (1, 1)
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

    var bandCount: Int { bands.product }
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
        max(tile.width, tile.height) <= MosaicPlan.blockEdge
            ? [tile] : Self.windows(x.blocks(of: tile.x..<tile.endX), y.blocks(of: tile.y..<tile.endY))
    }

    private static func windows(_ columns: [Range<Int>], _ rows: [Range<Int>]) -> [PixelWindow] {
        rows.flatMap { row in
            columns.map {
                PixelWindow(x: $0.lowerBound, y: row.lowerBound, width: $0.count, height: row.count)
            }
        }
    }

    /// Where a band lies in its chunks.
    func place(of number: Int) -> [Int] { zip(bands.place(of: number - 1), header.chunk).map(%) }

    /// The first of the bands that share their chunks with one.
    func first(beside number: Int) -> Int {
        number - zip(place(of: number), bands.strides).reduce(0) { $0 + $1.0 * $1.1 }
    }

    /// All of them.
    func bands(beside number: Int) -> [(number: Int, place: [Int])] {
        let (first, strides) = (first(beside: number), bands.strides)
        let start = bands.place(of: first - 1)
        return bands.indices.map { min(header.chunk[$0], bands[$0] - start[$0]) }.places.map {
            (zip($0, strides).reduce(first) { $0 + $1.0 * $1.1 }, $0)
        }
    }

    /// - Parameter buffer: has room for these chunks, and has to outlast them.
    func decode(
        _ chunks: [PixelWindow], of number: Int, into buffer: UnsafeMutableRawBufferPointer,
        with tools: DecodingTools
    ) throws -> [Chunk] {
        var index = zip(bands.place(of: number - 1), header.chunk).map(/)
        let size = header.chunkBytes
        return try chunks.enumerated().map { place, window in
            index[x.dimension] = x.turned(window.x..<window.endX).lowerBound / x.chunk
            index[y.dimension] = y.turned(window.y..<window.endY).lowerBound / y.chunk
            let own = UnsafeMutableRawBufferPointer(rebasing: buffer[place * size..<(place + 1) * size])
            return Chunk(
                window: window, form: try array.read(chunk: index, into: own, with: tools),
                bytes: own.baseAddress)
        }
    }

    /// - Parameter part: inside the chunk's window.
    func plane(_ part: PixelWindow, at place: [Int], of chunk: Chunk) -> arb_chunk_plane {
        var plane = chunk.form.plane(in: chunk.bytes, of: sample, at: place)
        let (across, down, whole) = (
            chunk.form.strides[x.dimension], chunk.form.strides[y.dimension], chunk.window
        )
        plane.first += across * (x.isReversed ? whole.endX - 1 - part.x : part.x - whole.x)
        plane.first += down * (y.isReversed ? whole.endY - 1 - part.y : part.y - whole.y)
        (plane.column_step, plane.row_step) = (x.isReversed ? -across : across, y.isReversed ? -down : down)
        (plane.columns, plane.rows) = (part.width, part.height)
        return plane
    }

    /// Copies a block of the band at a place out of the chunks of its tile.
    func copy(
        _ block: PixelWindow, at place: [Int], from chunks: [Chunk], to target: UnsafeMutableRawBufferPointer
    ) {
        for chunk in chunks {
            let part = block.intersection(chunk.window)
            guard !part.isEmpty, let start = target.baseAddress else { continue }
            arb_gather_plane(
                plane(part, at: place, of: chunk),
                start + ((part.y - block.y) * block.width + part.x - block.x) * sample.bytes, block.width)
        }
    }
}
