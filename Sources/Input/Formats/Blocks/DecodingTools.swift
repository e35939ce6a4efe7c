import CKernels
import Platform

/// The buffers and decoder states that one worker thread reuses for all its blocks.
final class DecodingTools {
    var tileMemory = arb_jp2_memory()
    private let inflater = Inflater()
    private let bandInflater = BandInflater()
    private var buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: 1 << 14, alignment: 64)
    private var chunkBuffer = UnsafeMutableRawBufferPointer(start: nil, count: 0)

    deinit {
        chunkBuffer.deallocate()
        buffer.deallocate()
        arb_jp2_release(&tileMemory)
    }

    /// Inflates a zlib stream with the decoder that is fastest for this sample size.
    ///
    /// - Parameters:
    ///   - padding: bytes of the output beyond the raster. They compress well, however noisy the band is.
    ///   - finish: gets all of the output once, in whole rows.
    func inflate(
        _ input: UnsafeRawBufferPointer, into output: UnsafeMutableRawBufferPointer, sampleBytes: Int,
        rowBytes: Int, padding: Int = 0, finish: (UnsafeMutableRawBufferPointer) -> Void
    ) throws {
        let suits = BandInflater.suits(input.count, of: output.count - padding, sampleBytes: sampleBytes)
        let piece = rowBytes * max(1, 16_384 / rowBytes)
        if suits, bandInflater.inflate(input, into: output, pieceBytes: piece, checked: finish) { return }
        try inflater.inflate(input, into: output)
        finish(output)
    }

    /// Inflates a chunk of a data cube, for which our decoder beats ISA-L with all sample types.
    func inflate(chunk input: UnsafeRawBufferPointer, into output: UnsafeMutableRawBufferPointer) throws {
        if input.count >= BandInflater.minBytes, bandInflater.inflate(input, into: output) { return }
        try inflater.inflate(input, into: output)
    }

    /// Returns a buffer for decoded chunks, which the next call reuses.
    func chunks(_ count: Int) -> UnsafeMutableRawBufferPointer {
        if chunkBuffer.count < count {
            chunkBuffer.deallocate()
            chunkBuffer = .allocate(byteCount: count, alignment: 64)
        }
        return UnsafeMutableRawBufferPointer(rebasing: chunkBuffer[..<count])
    }

    /// A buffer of at least `count` bytes; the same one each time.
    func compressed(atLeast count: Int) -> UnsafeMutableRawBufferPointer {
        if buffer.count < count {
            buffer.deallocate()
            buffer = .allocate(byteCount: count + count / 4, alignment: 64)
        }
        return buffer
    }
}
