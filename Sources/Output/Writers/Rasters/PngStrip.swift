import Basics
import CISAL
import CKernels
public import Platform
package import Requests

/// A strip of a PNG as a complete IDAT chunk: rows filtered and compressed on their own, so that the
/// strips of one image can be made by many threads and joined without touching their pixels (Outputs.md).
public struct PngStrip: Codable, Hashable, Sendable {
    /// Rows of a full strip; the last one of an image may have fewer.
    public static let rows = 512

    /// Adler-32 (RFC 1950) of the filtered rows, on its own.
    public var adler32: UInt32
    /// Bytes of the filtered rows: rows x (bytes of a row + 1).
    public var rawLength: Int
    /// Bytes of the chunk: length, type, data and CRC.
    public var chunkLength: Int
}

/// Makes `PngStrip`s; its memory is reused. It is not thread-safe.
public final class PngStripEncoder {
    /// Rows are compressed in chunks of this size, which stay in the CPU cache between filtering and deflate.
    /// Changing it changes the output bytes.
    private static let pieceBytes = 1 << 20

    private let deflater = Deflater(for: .pngPart)
    private let filtered = ByteSink()

    public init() {}

    /// Appends the IDAT chunk of `rows` x `columns` bytes, whose rows are `stride` bytes apart, to `sink`.
    /// The first row uses the Sub filter, or none in an RGB image, and the other rows use Up.
    ///
    /// - Parameter pixelBytes: 1 for palette indices, 3 for red, green and blue.
    /// - Throws: `RasterError` when the chunk would pass PNG's limit of 2³¹ − 1 bytes.
    public func encode(
        _ indices: UnsafePointer<UInt8>, stride: Int, columns: Int, rows: Int, pixelBytes: Int = 1,
        into sink: ByteSink
    ) throws -> PngStrip {
        precondition(columns >= 1 && rows >= 1, "a strip of \(rows) x \(columns)")
        let rawLength = rows * (columns + 1)
        guard Deflater.bound(rawLength) < Int(Int32.max) else {
            throw RasterError(
                "a PNG cannot have \(columns) columns; choose a coarser `resolution` or `png=false`")
        }
        let start = sink.count
        sink.append([0, 0, 0, 0] + Array("IDAT".utf8))
        var adler: UInt32 = 1
        let piece = max(1, Self.pieceBytes / (columns + 1))
        for first in Swift.stride(from: 0, to: rows, by: piece) {
            let length = min(piece, rows - first) * (columns + 1)
            filtered.truncate()
            let target = filtered.reserve(length).assumingMemoryBound(to: UInt8.self)
            let above = first > 0 ? indices + (first - 1) * stride : nil
            arb_png_filter(indices + first * stride, stride, columns, min(piece, rows - first), above, target)
            if above == nil, pixelBytes > 1 {
                // Use no filter, because the kernel's Sub filter would subtract a byte of another channel.
                target[0] = 0
                (target + 1).update(from: indices, count: columns)
            }
            filtered.advance(by: length)
            adler = isal_adler32(adler, target, UInt64(length))
            _ = deflater.compress(filtered.bytes, into: sink)
        }
        PngChunk.close(sink, from: start)
        return PngStrip(adler32: adler, rawLength: rawLength, chunkLength: sink.count - start)
    }
}

/// PNG chunks (PNG specification, section 5.3): length, type, data, CRC-32 of type and data.
package enum PngChunk {
    /// Fills in the length of the chunk that begins at `start` and appends its CRC.
    static func close(_ sink: ByteSink, from start: Int) {
        sink.patch(bigEndian: UInt32(sink.count - start - 8), at: start)
        var sum = CRC32()
        sum.add(UnsafeRawBufferPointer(rebasing: sink.bytes[(start + 4)...]))
        sink.append(withUnsafeBytes(of: sum.value.bigEndian) { [UInt8]($0) })
    }

    /// Appends the chunks that precede the pixels of an 8-bit, non-interlaced image. The first palette entry
    /// is transparent, or black in an RGB image.
    package static func appendHead(columns: Int, rows: Int, _ palette: Palette?, to sink: ByteSink) {
        let size = [columns, rows].flatMap { side in
            withUnsafeBytes(of: UInt32(side).bigEndian) { [UInt8]($0) }
        }
        append("IHDR", size + [8, palette == nil ? 2 : 3, 0, 0, 0], to: sink)
        if let palette {
            append("PLTE", palette.entries.flatMap { [$0.red, $0.green, $0.blue] }, to: sink)
        }
        append("tRNS", palette == nil ? [0, 0, 0, 0, 0, 0] : [0], to: sink)
        append("IDAT", [0x78, 0x9C], to: sink)
    }

    /// Appends a complete chunk.
    package static func append(_ type: String, _ data: [UInt8], to sink: ByteSink) {
        let start = sink.count
        sink.append([0, 0, 0, 0] + Array(type.utf8) + data)
        close(sink, from: start)
    }
}
