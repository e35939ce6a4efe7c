import Basics
import Platform
public import Requests

/// Writes an 8-bit palette or RGB PNG from separately compressed strips. The file has the signature, IHDR,
/// PLTE for a palette, tRNS, IDAT chunks and IEND. The IDAT chunks form one zlib stream: its header, the
/// strips in order, an empty final block and the checksum.
public struct PngWriter: Sendable {
    /// The strip that comes next, from 0.
    public private(set) var nextStrip = 0

    private let file: OutputWriter
    private let rowBytes: Int
    private let rows: Int
    private var adler = Adler32()

    /// Writes the header chunks to the empty `file`, which the caller must finish.
    ///
    /// - Parameter palette: the palette, or nil for an RGB image in which black is transparent.
    /// - Throws: `RasterError` when PNG cannot hold the size (2³¹ − 1 pixels a side) or the disk is full.
    public init(to file: OutputWriter, columns: Int, rows: Int, palette: Palette?) throws {
        guard min(columns, rows) >= 1, max(columns, rows) <= Int(Int32.max) else {
            throw RasterError(
                "a PNG cannot have \(columns) x \(rows) pixels; the limit is 2147483647 pixels in width or "
                    + "height. Choose a coarser `resolution` or `png=false`")
        }
        self.file = file
        rowBytes = columns * (palette == nil ? 3 : 1)
        self.rows = rows
        let sink = ByteSink(capacity: 1024)
        sink.append([0x89, 0x50, 0x4E, 0x47, 0x0D, 0x0A, 0x1A, 0x0A])
        PngChunk.appendHead(columns: columns, rows: rows, palette, to: sink)
        try file.append(sink.bytes)
    }

    /// Strips that the image needs.
    public var stripCount: Int { (rows + PngStrip.rows - 1) / PngStrip.rows }

    /// Rows of strip `number`, from 0.
    public func rows(ofStrip number: Int) -> Int { min(PngStrip.rows, rows - number * PngStrip.rows) }

    /// Writes the next strip, from top to bottom.
    ///
    /// - Parameter chunk: what `PngStripEncoder.encode` appended for `strip`.
    /// - Throws: `RasterError` when the disk is full.
    public mutating func append(_ strip: PngStrip, chunk: UnsafeRawBufferPointer) throws {
        precondition(
            nextStrip < stripCount && strip.rawLength == rows(ofStrip: nextStrip) * (rowBytes + 1)
                && chunk.count == strip.chunkLength,
            "strip \(nextStrip) of \(stripCount): \(strip), \(chunk.count) bytes")
        try file.append(chunk)
        adler.append(strip.adler32, length: strip.rawLength)
        nextStrip += 1
    }

    /// Writes what follows the last strip.
    ///
    /// - Returns: the file's length in bytes.
    /// - Throws: `RasterError` when the disk is full.
    @discardableResult
    public mutating func finish() throws -> Int {
        precondition(nextStrip == stripCount, "finished after \(nextStrip) of \(stripCount) strips")
        let sink = ByteSink(capacity: 64)
        // 03 00: a last deflate block (fixed codes) that holds nothing.
        PngChunk.append("IDAT", [0x03, 0x00] + Self.bigEndian(Int(adler.value)), to: sink)
        PngChunk.append("IEND", [], to: sink)
        try file.append(sink.bytes)
        return file.byteCount
    }

    private static func bigEndian(_ value: Int) -> [UInt8] {
        withUnsafeBytes(of: UInt32(value).bigEndian) { [UInt8]($0) }
    }
}

/// Combines the Adler-32 checksums of consecutive pieces into the checksum of the whole (RFC 1950, section
/// 9). Adler-32 is two sums modulo 65,521, of which the second adds up all intermediate values of the first.
package struct Adler32: Equatable, Sendable {
    private static let modulus = 65_521

    /// The checksum so far; 1 for nothing.
    package private(set) var value: UInt32 = 1

    package init() {}

    /// Adds a piece of `length` bytes whose own checksum is `checksum`.
    ///
    /// If the preceding bytes have the sums (a, b), and the piece has (c, d) starting from (1, 0), the result
    /// is (a + c − 1, b + d + length · (a − 1)), because each intermediate first sum is larger by a − 1.
    package mutating func append(_ checksum: UInt32, length: Int) {
        let modulus = Self.modulus
        let (a, b) = (Int(value & 0xFFFF), Int(value >> 16))
        let (c, d) = (Int(checksum & 0xFFFF), Int(checksum >> 16))
        let low = (a + c - 1 + modulus) % modulus
        let high = (b + d + (length % modulus) * (a - 1 + modulus)) % modulus
        value = UInt32(high) << 16 | UInt32(low)
    }
}
