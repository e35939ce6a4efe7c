import Basics
import CGDAL
import Requests

/// Presents a pixel-interleaved raster as a three-dimensional array whose chunks hold all bands. It is not
/// thread-safe.
final class StackArray: ChunkedArray {
    let header: ArrayHeader
    private let reader: BandReader

    /// - Parameter reader: a reader for any band of the raster.
    init(_ reader: BandReader, _ chunks: BandChunks) {
        self.reader = reader
        let (size, count) = (reader.dataset.size, reader.dataset.bandCount)
        header = ArrayHeader(
            path: "", dimensions: ["y", "x", "band"], shape: [size.rows, size.columns, count],
            chunk: [chunks.rows, chunks.columns, count], sample: reader.band.sample)
    }

    func read(chunk index: [Int], into target: UnsafeMutableRawBufferPointer, with tools: DecodingTools)
        throws -> ChunkLayout
    {
        let size = header.extent(of: index)
        let window = PixelWindow(
            x: index[1] * header.chunk[1], y: index[0] * header.chunk[0], width: size[1], height: size[0])
        let fraction = Double(window.count) / Double(reader.band.grid.window.count)
        try reader.readAllBands(window, into: target)
        return ChunkLayout(
            strides: [window.width, 1, window.count],
            bytesRead: Int(fraction * Double(reader.band.file.size ?? 0)))
    }
}
