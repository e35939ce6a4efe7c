import CKernels
public import Platform
public import Requests

/// Encodes and decodes one block of a single-band COG: 512 x 512 floats with predictor 3 or scaled integers
/// with predictor 2, zlib, between the size leader and the trailer of GDAL's COG layout. Reused for all
/// blocks of a worker; not thread-safe.
public final class FloatBlockCoder {
    /// Columns and rows of a block.
    public static let side = 512
    /// Bytes before the payload: its length.
    static let leader = 4
    /// Bytes of leader and trailer together.
    static let frame = 8

    private static let pixelCount = side * side
    private let deflater = Deflater(for: .zlibStream)
    private let inflater = Inflater()
    /// A block of rounded values for integer storage, and otherwise one padded row.
    private let padded: UnsafeMutablePointer<Float>
    private let shuffled = UnsafeMutableRawBufferPointer.allocate(byteCount: pixelCount * 4, alignment: 64)

    private let integers: arb_integers?

    /// A coder with its scratch memory (up to 3.6 MB).
    public init(storage: IntegerStorage? = nil) {
        padded = .allocate(capacity: storage == nil ? Self.side : Self.pixelCount)
        integers = storage.map {
            arb_integers(
                scale: $0.scale, offset: $0.offset, low: Int32($0.numbers.lowerBound),
                high: Int32($0.numbers.upperBound),
                nodata: Int32($0.nodata), bytes: $0.sample == .uint8 ? 1 : 2)
        }
    }

    deinit {
        padded.deallocate()
        shuffled.deallocate()
    }

    private var rowBytes: Int { Self.side * Int(integers?.bytes ?? 4) }
    private var blockBytes: UnsafeMutableRawBufferPointer {
        .init(rebasing: shuffled[..<(Self.side * rowBytes)])
    }

    /// Returns up to a block of values as the file gives them back, with NaN for those that do not fit. They
    /// are valid until the next call.
    public func storable(_ values: UnsafePointer<Float>, count: Int) -> UnsafePointer<Float> {
        guard let integers else { return values }
        precondition(count <= Self.pixelCount, "a block of \(count) pixels")
        // Integer rows are padded as they are encoded, so this buffer is free.
        arb_round_to_integers(values, padded, count, integers)
        return UnsafePointer(padded)
    }

    /// Appends a block of `rows` x `columns` pixels (1...512 each; rows are `stride` pixels apart) to `sink`:
    /// payload length as 4 bytes little endian, payload, and the payload's last 4 bytes once more. A smaller
    /// block is padded to 512 x 512 with NaN on the right and at the bottom. Every NaN is stored as
    /// 0x7FC00000.
    ///
    /// - Returns: the number of bytes appended, or nil for a sparse block (all NaN), which is not written.
    public func encode(
        _ pixels: UnsafePointer<Float>, stride: Int, columns: Int = side, rows: Int = side,
        into sink: ByteSink
    ) -> Int? {
        let side = Self.side
        precondition((1...side).contains(columns) && (1...side).contains(rows), "block \(rows) x \(columns)")
        guard arb_all_nan(pixels, stride, columns, rows) == 0 else { return nil }
        let bytes = shuffled.baseAddress!.assumingMemoryBound(to: UInt8.self)
        if let integers {
            for row in 0..<side {
                arb_encode_integers(
                    pixels + min(row, rows - 1) * stride, row < rows ? columns : 0, bytes + row * rowBytes,
                    integers)
            }
        } else if columns == side && rows == side {
            arb_predictor3_encode(pixels, stride, side, side, bytes)
        } else {
            padded.update(repeating: .nan, count: side)
            for row in 0..<side {
                if row < rows { padded.update(from: pixels + row * stride, count: columns) }
                if row == rows { padded.update(repeating: .nan, count: columns) }
                arb_predictor3_encode(padded, side, side, 1, bytes + row * rowBytes)
            }
        }
        return sink.appendFramed { deflater.compress(UnsafeRawBufferPointer(blockBytes), into: sink) }
    }

    /// Decodes a framed block, as `encode` appends it, to 512 x 512 pixels with rows `stride` pixels apart.
    ///
    /// - Throws: `InflateError` when leader, trailer or payload are damaged.
    public func decode(
        _ framed: UnsafeRawBufferPointer, into pixels: UnsafeMutablePointer<Float>, stride: Int = side
    ) throws {
        guard framed.count > Self.frame else { throw InflateError.truncated }
        let length = Int(UInt32(littleEndian: framed.loadUnaligned(as: UInt32.self)))
        guard length == framed.count - Self.frame else { throw InflateError.truncated }
        guard framed.suffix(4).elementsEqual(framed.dropLast(4).suffix(4)) else { throw InflateError.corrupt }
        try decode(
            payload: UnsafeRawBufferPointer(rebasing: framed[4..<4 + length]), into: pixels, stride: stride)
    }

    /// Decodes a block's payload alone: what a TIFF's TileOffsets and TileByteCounts point at.
    ///
    /// - Throws: `InflateError` when the payload is damaged.
    public func decode(
        payload: UnsafeRawBufferPointer, into pixels: UnsafeMutablePointer<Float>, stride: Int = side
    ) throws {
        try inflater.inflate(payload, into: blockBytes)
        let bytes = shuffled.baseAddress!.assumingMemoryBound(to: UInt8.self)
        guard let integers else { return arb_predictor3_decode(bytes, Self.side, Self.side, pixels, stride) }
        for row in 0..<Self.side {
            arb_decode_integers(bytes + row * rowBytes, pixels + row * stride, integers)
        }
    }
}
