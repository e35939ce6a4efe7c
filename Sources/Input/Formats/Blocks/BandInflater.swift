import CKernels

/// Inflates the blocks of noisy bands with our own kernel, in two thirds of ISA-L's time (Reading.md,
/// GeoTIFF). Its memory is reused. It is not thread-safe.
///
/// Unsupported or damaged streams are left to `Inflater`, which reports the errors.
final class BandInflater {
    /// Smaller inputs do not pay, because the kernel's fixed overhead equals several thousand bytes.
    static let minBytes = 1 << 16
    private let space = UnsafeMutableRawPointer.allocate(byteCount: arb_inflate_space(), alignment: 64)

    deinit { space.deallocate() }

    /// Whether our kernel beats ISA-L. ISA-L is faster for long matches, and for the streams of only literals
    /// that other sample sizes produce.
    static func suits(_ compressedBytes: Int, of bytes: Int, sampleBytes: Int) -> Bool {
        sampleBytes == 2 && compressedBytes >= max(minBytes, bytes / 6)
    }

    /// Fills `output` with exactly what the zlib stream `input` holds (RFC 1950).
    ///
    /// - Parameter checked: receives the output in pieces of `pieceBytes`, right after each is checksummed
    ///   and while it is in the CPU cache.
    /// - Returns: false on failure, which leaves `output` undefined.
    func inflate(
        _ input: UnsafeRawBufferPointer, into output: UnsafeMutableRawBufferPointer, pieceBytes: Int = .max,
        checked: (UnsafeMutableRawBufferPointer) -> Void = { _ in }
    ) -> Bool {
        // The header must specify deflate without a dictionary, and have valid check bits.
        guard input.count > 6, input[0] & 0x8F == 8, input[1] & 0x20 == 0,
            (Int(input[0]) << 8 | Int(input[1])) % 31 == 0
        else { return false }
        let stream = input.assumingMemoryBound(to: UInt8.self).baseAddress! + 2
        let target = output.assumingMemoryBound(to: UInt8.self).baseAddress
        let used = arb_inflate(space, stream, input.count - 6, target, output.count)
        guard used > 0 else { return false }
        let checksum = UInt32(bigEndian: input.loadUnaligned(fromByteOffset: 2 + used, as: UInt32.self))
        var sum: UInt32 = 1
        for start in stride(from: 0, to: output.count, by: pieceBytes) {
            let piece = UnsafeMutableRawBufferPointer(rebasing: output[start...].prefix(pieceBytes))
            sum = arb_inflate_checksum(sum, target! + start, piece.count)
            checked(piece)
        }
        return sum == checksum
    }
}
