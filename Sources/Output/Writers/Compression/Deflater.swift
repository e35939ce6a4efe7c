import CISAL
import CKernels
import Glibc
import Platform

/// A deflate compressor (RFC 1951) for noisy pixels after TIFF prediction or PNG filtering. It reuses its
/// memory and is not thread-safe.
///
/// The only matches are runs of a repeated value; everything else is Huffman-coded as literals. On the W-full
/// benchmark, float32 blocks are as small as with ISA-L's match search (-0.2 % NDVI, +0.3 % NDSI) and
/// filtered palette planes 10 to 15 % smaller, in a third of the time. Only integer arithmetic is used, so
/// the bytes are the same on every processor.
final class Deflater {
    /// The kind of stream, which determines its header and ending.
    enum Purpose {
        /// A zlib stream (RFC 1950).
        case zlibStream
        /// A part of a PNG's zlib stream: raw deflate, ending on a byte boundary in no final block, so that
        /// parts can follow each other.
        case pngPart
    }

    /// The bytes per Huffman code, equal to one float32 COG block. More codes would save only 0.1 %.
    private static let blockBytes = 1 << 20
    /// In blocks of at least this size, symbol frequencies are estimated from a quarter of the literals.
    private static let sampledBytes = 1 << 16
    /// The maximum size of an uncompressed block (RFC 1951, 3.2.4).
    private static let storedBytes = 65_535
    private static let runBytes = (blockBytes / Int(ARB_SHORTEST_RUN) + 1) * MemoryLayout<arb_run>.stride

    private let purpose: Purpose
    /// Room for the most runs that a block can have. It is mapped, so only the pages in use cost time.
    private let runs: UnsafeMutablePointer<arb_run>

    init(for purpose: Purpose) {
        self.purpose = purpose
        let start = mmap(nil, Self.runBytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0)
        guard let start, start != MAP_FAILED else {
            preconditionFailure("no memory for \(Self.runBytes) bytes")
        }
        runs = start.assumingMemoryBound(to: arb_run.self)
    }

    deinit { munmap(runs, Self.runBytes) }

    /// Returns the buffer size for compressing `count` bytes, including attempts that expand them. No code
    /// exceeds `ARB_LONGEST_CODE` bits, and no header 350 bytes.
    static func bound(_ count: Int) -> Int { 2 * count + 1024 * (count / blockBytes + 1) }

    /// Appends the compressed form of `input` to `sink` and returns its length.
    ///
    /// - Parameter valueBytes: the size of one input value, 1 or 2, which is the unit that a run repeats.
    func compress(_ input: UnsafeRawBufferPointer, valueBytes: Int = 1, into sink: ByteSink) -> Int {
        precondition(1...2 ~= valueBytes, "deflate of values of \(valueBytes) bytes")
        let start = sink.reserve(Self.bound(input.count)).assumingMemoryBound(to: UInt8.self)
        var writer = arb_bit_writer(bits: 0, count: 0, next: start)
        if purpose == .zlibStream { arb_put(&writer, 0x0178, 16) }
        for first in stride(from: 0, to: input.count, by: Self.blockBytes) {
            let end = min(first + Self.blockBytes, input.count)
            let block = UnsafeRawBufferPointer(rebasing: input[first..<end])
            append(block, valueBytes, isLast: end == input.count && purpose == .zlibStream, to: &writer)
        }
        switch purpose {
        case .zlibStream:
            // An empty stream consists of one fixed-code block with only the end symbol.
            if input.isEmpty { arb_put(&writer, 0b011, 10) }
            Self.align(&writer)
            let bytes = input.baseAddress?.assumingMemoryBound(to: UInt8.self)
            let checksum = bytes.map { isal_adler32(1, $0, UInt64(input.count)) } ?? 1
            arb_put(&writer, UInt64(checksum.byteSwapped), 32)
        case .pngPart:
            Self.store(UnsafeRawBufferPointer(start: nil, count: 0), isLast: false, to: &writer)
        }
        let written = writer.next - start
        sink.advance(by: written)
        return written
    }

    /// Appends a dynamic Huffman block, or an uncompressed block if that is shorter.
    private func append(
        _ block: UnsafeRawBufferPointer, _ distance: Int, isLast: Bool, to writer: inout arb_bit_writer
    ) {
        let begin = writer
        let bytes = block.baseAddress!.assumingMemoryBound(to: UInt8.self)
        var frequencies = [UInt32](repeating: 0, count: Int(ARB_DEFLATE_SYMBOLS))
        let sampling = block.count < Self.sampledBytes ? 1 : 4
        let runCount = arb_deflate_scan(bytes, block.count, distance, sampling, runs, &frequencies)
        if sampling > 1 {
            // Every literal needs a code, because the sample may have missed it.
            for literal in 0..<256 { frequencies[literal] += 1 }
        }
        frequencies[256] = 1
        let code = HuffmanCode(frequencies: frequencies, limit: Int(ARB_LONGEST_CODE))
        let entries = code.entries()
        DeflateHeader(literals: code, distance: distance).write(isLast: isLast, to: &writer)
        arb_deflate_emit(bytes, block.count, runs, runCount, entries, &writer)
        arb_put(&writer, UInt64(entries[256] >> 8), entries[256] & 0xFF)
        let stored = block.count + 5 * (block.count / Self.storedBytes + 1)
        if writer.next - begin.next > stored {
            writer = begin
            Self.store(block, isLast: isLast, to: &writer)
        }
    }

    /// Appends uncompressed blocks, at least one even for empty input.
    private static func store(
        _ block: UnsafeRawBufferPointer, isLast: Bool, to writer: inout arb_bit_writer
    ) {
        var done = 0
        repeat {
            let length = min(block.count - done, storedBytes)
            let isEnd = done + length == block.count
            arb_put(&writer, isLast && isEnd ? 1 : 0, 3)
            align(&writer)
            arb_put(&writer, UInt64(length) | UInt64(~UInt16(length)) << 16, 32)
            if length > 0 { memcpy(writer.next, block.baseAddress! + done, length) }
            writer.next += length
            done += length
        } while done < block.count
    }

    /// Pads the current byte with zero bits.
    private static func align(_ writer: inout arb_bit_writer) {
        if writer.count > 0 { arb_put(&writer, 0, 8 - writer.count) }
    }
}
