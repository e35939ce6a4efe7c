import Basics
import CKernels
import Files
import Platform
public import Requests
import Synchronization

/// A raster that the planner can sample cheaply, to see what values its bands hold.
public protocol SampledRaster {
    /// Returns at most `side` × `side` samples from all over a band. Parts that are not read are set to
    /// `rest`.
    func sparseSample(band number: Int, side: Int, rest: Double) throws -> BandSample
    /// Returns a sample with as few gaps as is cheap, or without gaps if `isWhole` is set.
    func sample(band number: Int, side: Int, isWhole: Bool) throws -> BandSample
}

extension SampledRaster {
    /// Returns a sparse sample in which the unread parts are 0.
    public func sparseSample(band number: Int, side: Int) throws -> BandSample {
        try sparseSample(band: number, side: side, rest: 0)
    }
}

extension Dataset: SampledRaster {}

extension Cube: SampledRaster {
    /// The decoded chunks of a sample. They are cached, because consecutive dates share them.
    private final class SampledChunks: Sendable {
        let file: SourceFile
        let first: Int
        let buffer: BufferPool.Buffer
        let chunks: Mutex<[CubePlanes.Chunk]?> = Mutex(nil)

        init(_ file: SourceFile, first: Int, bytes: Int) {
            self.file = file
            self.first = first
            buffer = BufferPool.Buffer(bytes: .allocate(byteCount: bytes, alignment: 64))
        }

        deinit { buffer.bytes.deallocate() }
    }

    private static let sampleCache = Mutex<[SampledChunks]>([])
    /// The most bytes that one sample decodes, unless a single chunk is larger.
    private static let maxSampleBytes = 16 << 20
    /// The cache has an entry for each band of a scene that the planner samples.
    private static let maxCachedSamples = 8

    /// Frees the chunks that were cached for sampling.
    public static func clearSampleCache() { sampleCache.withLock { $0 = [] } }

    /// Reads chunks that are spread over the band.
    public func sparseSample(band number: Int, side: Int, rest: Double) throws -> BandSample {
        let grid = info.grid
        let first = planes.first(beside: number)
        let size = planes.header.chunkBytes
        let windows = spreadChunks(
            max(1, min(Location(fileOf: access.path).isOnDisk ? 256 : 4, Self.maxSampleBytes / size)))
        let entry = Self.sampleCache.withLock { all in
            if let known = all.first(where: { $0.first == first && $0.file == info.file }) { return known }
            let new = SampledChunks(info.file, first: first, bytes: windows.count * size)
            // Another thread may still be sampling the previous dates.
            if all.count(where: { $0.file == info.file }) > 1,
                let old = all.firstIndex(where: { $0.file == info.file })
            {
                all.remove(at: old)
            }
            all = all.suffix(Self.maxCachedSamples - 1) + [new]
            return new
        }
        defer { withExtendedLifetime(entry) {} }
        let chunks = try entry.chunks.withLock { known in
            let chunks =
                try known
                ?? access.use {
                    try planes.decode(windows, of: number, into: entry.buffer.bytes, with: DecodingTools())
                }
            known = chunks
            return chunks
        }
        let step = max(1, Double(max(grid.columns, grid.rows)) / Double(side))
        let (columns, rows) = (
            max(1, Int(Double(grid.columns) / step)), max(1, Int(Double(grid.rows) / step))
        )
        var values = [Double](repeating: rest, count: columns * rows)
        func samples(_ count: Int, of size: Int, in pixels: Range<Int>) -> [(Int, Int)] {
            (0..<count).map { ($0, (2 * $0 + 1) * size / (2 * count) - pixels.lowerBound) }.filter {
                (0..<pixels.count).contains($1)
            }
        }
        for chunk in chunks {
            var plane = planes.plane(chunk.window, at: planes.position(of: number), of: chunk)
            let start = plane.first
            let across = samples(columns, of: grid.columns, in: chunk.window.x..<chunk.window.endX)
            (plane.columns, plane.rows) = (1, 1)
            for (row, y) in samples(rows, of: grid.rows, in: chunk.window.y..<chunk.window.endY) {
                for (column, x) in across {
                    plane.first = start + y * plane.row_step + x * plane.column_step
                    values[row * columns + column] = planes.sample.value(plane)
                }
            }
        }
        return BandSample(columns: columns, rows: rows, values: values)
    }

    /// Returns a sparse sample, because a cube has no overviews.
    public func sample(band number: Int, side: Int, isWhole: Bool) throws -> BandSample {
        try sparseSample(band: number, side: side, rest: .nan)
    }

    private func spreadChunks(_ count: Int) -> [PixelWindow] {
        let (across, down) = (
            (planes.x.size - 1) / planes.x.chunk + 1, (planes.y.size - 1) / planes.y.chunk + 1
        )
        guard across * down > count else { return planes.chunks(in: info.grid.window) }
        let columns = min(across, max(count / down, Int(Double(count).squareRoot())))
        let rows = min(down, count / columns)
        return [rows, columns].positions.flatMap {
            planes.chunks(
                in: PixelWindow(
                    x: (2 * $0[1] + 1) * planes.x.size / (2 * columns),
                    y: (2 * $0[0] + 1) * planes.y.size / (2 * rows), width: 1, height: 1))
        }
    }
}

extension SourceOpener {
    /// Opens a raster or a cube for sampling.
    ///
    /// - Throws: `RasterError` when it cannot be opened.
    public func sampled(_ file: SourceFile) throws -> any SampledRaster {
        try Cube.at(access(to: file)) ?? open(file)
    }
}
