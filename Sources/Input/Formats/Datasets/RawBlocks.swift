import Basics
import CGDAL
import CKernels
import Files
import Foundation
import Platform

/// Reads and inflates the blocks of a deflate-compressed GeoTIFF band without GDAL's decoder.
///
/// It supports DEFLATE with predictor 1 or 2, little-endian samples of whole bytes or 9 to 15 bits, and one
/// band per block (Reading.md). It verifies the length and checksum of each block, whereas GDAL accepts a
/// damaged block that yields too many bytes.
final class RawBlocks {
    /// How the blocks are stored.
    struct Format: Sendable {
        let width: Int
        let height: Int
        let sampleBytes: Int
        let hasPredictor: Bool
        /// The bits per sample, if they are not a multiple of 8.
        let packedBits: Int?

        /// Reads the format of a file that the planner has found to be supported.
        init?(_ directory: TiffEntries, _ index: TiffBlockIndex) {
            (width, height) = (index.width, index.height)
            let bits = directory.positiveInt(.bitsPerSample) ?? 0
            sampleBytes = (bits + 7) / 8
            packedBits = bits % 8 == 0 ? nil : bits
            hasPredictor = directory.positiveInt(.predictor) == 2
            guard sampleBytes > 0, packedBits == nil || sampleBytes == 2, width * height <= 1 << 24 else {
                return nil
            }
        }

        /// Returns nil if the band has an unsupported format.
        init?(_ dataset: Dataset, band: GDALRasterBandH) {
            let handle = dataset.handle
            let type = GDALGetRasterDataType(band)
            sampleBytes = Int(GDALGetDataTypeSizeBytes(type))
            packedBits = RawBlocks.item("NBITS", band, "IMAGE_STRUCTURE").map { Int($0) ?? 0 }
            guard dataset.driver == "GTiff",
                RawBlocks.item("COMPRESSION", handle, "IMAGE_STRUCTURE") == "DEFLATE",
                dataset.bandCount == 1 || dataset.isBandInterleaved,
                let predictor = Int(RawBlocks.item("PREDICTOR", handle, "IMAGE_STRUCTURE") ?? "1"),
                (1...2).contains(predictor),
                packedBits.map({ (9...15).contains($0) && type == GDT_UInt16 && predictor == 1 }) ?? true,
                predictor == 1 || (GDALDataTypeIsInteger(type) != 0 && sampleBytes <= 4)
            else { return nil }
            var (width, height): (Int32, Int32) = (0, 0)
            GDALGetBlockSize(band, &width, &height)
            guard width >= 16, height >= 16, Int(width) * Int(height) <= 1 << 24 else { return nil }
            self.width = Int(width)
            self.height = Int(height)
            hasPredictor = predictor == 2
        }
    }

    private let access: SourceAccess
    private let file: RandomAccessFile
    private let beginning: [UInt8]
    private let sampleBytes: Int
    private let hasPredictor: Bool
    private let packedBits: Int?
    private let width: Int
    private let height: Int
    /// The size of the raster.
    private let columns: Int
    private let rows: Int

    /// - Parameter beginning: the file's first bytes, where they are known.
    init(
        _ format: Format, columns: Int, rows: Int, in file: RandomAccessFile, by access: SourceAccess,
        beginning: [UInt8] = []
    ) {
        self.rows = rows
        self.file = file
        self.access = access
        self.beginning = beginning
        self.columns = columns
        packedBits = format.packedBits
        (width, height) = (format.width, format.height)
        sampleBytes = format.sampleBytes
        hasPredictor = format.hasPredictor
    }

    /// Returns nil if the file has an unsupported format.
    convenience init?(dataset: Dataset, band: GDALRasterBandH) {
        guard let format = Format(dataset, band: band), let file = RandomAccessFile(opening: dataset.path),
            file.isLittleEndianTiff
        else { return nil }
        self.init(
            format, columns: Int(GDALGetRasterBandXSize(band)), rows: Int(GDALGetRasterBandYSize(band)),
            in: file, by: dataset.access)
    }

    /// Inflates the block at `byteRange` into `target`, and undoes its predictor.
    func decode(
        _ byteRange: Range<Int>, column: Int, row: Int, into target: UnsafeMutableRawBufferPointer,
        with tools: DecodingTools
    ) throws {
        let size = width * height * sampleBytes
        let offset = byteRange.lowerBound
        let length = byteRange.count
        guard length <= size * 2 + 65_536 else {
            throw failure(column, row, "its block index specifies \(length) bytes, too many for one block")
        }
        let compressed = tools.compressed(atLeast: length)
        if byteRange.upperBound <= beginning.count {
            compressed.copyBytes(from: beginning[byteRange])
        } else {
            let outcome = GDALRuntime.capturing {
                file.read(into: compressed.baseAddress!, at: offset, count: length)
            }
            guard outcome.value else {
                throw access.error(
                    at: pixel(column, row), outcome, "the file ends before byte \(offset + length)")
            }
        }
        // A block at the edge is padded, and nobody reads its samples beyond the raster.
        let validColumns = min(width, columns - column * width)
        let lines = min(height, rows - row * height)
        let stored = buffer(for: target, tools)
        func finish(_ piece: UnsafeMutableRawBufferPointer) {
            let first = (piece.baseAddress! - stored.baseAddress!) / rowBytes
            restore(
                (first..<first + piece.count / rowBytes).clamped(to: 0..<lines), validColumns, from: stored,
                into: target)
        }
        do {
            try tools.inflate(
                UnsafeRawBufferPointer(rebasing: UnsafeRawBufferPointer(compressed)[..<length]),
                into: stored, sampleBytes: packedBits == nil ? sampleBytes : 1,
                rowBytes: rowBytes, padding: stored.count - lines * rowBytes * validColumns / width,
                finish: finish)
        } catch {
            // The last strip of a file without tiles holds only the rows that there are.
            guard case InflateError.wrongLength(_, found: lines * rowBytes) = error else {
                throw failure(column, row, "\(error)")
            }
            finish(stored)
        }
    }

    /// Returns the samples of the whole rows that the beginning of a block holds, or nil if it is unreadable.
    func leadingSamples(in bytes: Range<Int>, column: Int, row: Int) -> [UInt16]? {
        let compressed = file.piece(at: bytes.lowerBound, bytes: bytes.count)
        let tools = DecodingTools()
        guard sampleBytes == 2, compressed.count == bytes.count else { return nil }
        let validColumns = min(width, columns - column * width)
        var samples = [UInt16](repeating: 0, count: width * height)
        let lines = samples.withUnsafeMutableBytes { target -> Range<Int>? in
            let stored = buffer(for: target, tools)
            guard let count = Inflater().inflate(beginning: compressed, into: stored) else { return nil }
            let lines = 0..<min(count / rowBytes, rows - row * height)
            withExtendedLifetime(tools) { restore(lines, validColumns, from: stored, into: target) }
            return lines
        }
        return lines.map { Array($0.map { samples[($0 * width)...].prefix(validColumns) }.joined()) }
    }

    /// Each row begins at a whole byte.
    private var rowBytes: Int { (width * (packedBits ?? 8 * sampleBytes) + 7) / 8 }

    /// Returns where to inflate a block. Only packed samples need a buffer of their own.
    private func buffer(for target: UnsafeMutableRawBufferPointer, _ tools: DecodingTools)
        -> UnsafeMutableRawBufferPointer
    {
        let size = rowBytes * height
        return UnsafeMutableRawBufferPointer(
            rebasing: (packedBits == nil ? target : tools.chunks(size + 16))[..<size])
    }

    /// Undoes the predictor or the packing for the first `count` samples of some rows.
    private func restore(
        _ lines: Range<Int>, _ count: Int, from stored: UnsafeMutableRawBufferPointer,
        into target: UnsafeMutableRawBufferPointer
    ) {
        guard hasPredictor || packedBits != nil else { return }
        for line in lines {
            let start = target.baseAddress! + line * width * sampleBytes
            if let packedBits {
                arb_unpack_samples(
                    stored.baseAddress! + line * rowBytes, UInt32(packedBits),
                    start.assumingMemoryBound(to: UInt16.self), count)
            } else {
                undoPredictor(count, at: start)
            }
        }
    }

    /// Undoes the horizontal differencing (predictor 2) of the first `count` samples of a row.
    private func undoPredictor(_ count: Int, at base: UnsafeMutableRawPointer) {
        switch sampleBytes {
        case 1: arb_predictor2_undo_u8(base.assumingMemoryBound(to: UInt8.self), count, 1, 1)
        case 2: arb_predictor2_undo_u16(base.assumingMemoryBound(to: UInt16.self), count, 1, 1)
        default: arb_predictor2_undo_u32(base.assumingMemoryBound(to: UInt32.self), count, 1, 1)
        }
    }

    /// Returns the byte range of a block of a TIFF's band, or nil if GDAL does not report it.
    static func bytes(column: Int, row: Int, of band: GDALRasterBandH) -> Range<Int>? {
        func number(_ name: String) -> Int? {
            item("\(name)_\(column)_\(row)", band, "TIFF").flatMap(Int.init)
        }
        guard let offset = number("BLOCK_OFFSET"), let length = number("BLOCK_SIZE"), offset > 0, length > 0,
            length < 1 << 40
        else { return nil }
        return offset..<offset + length
    }

    private func pixel(_ column: Int, _ row: Int) -> String { "pixel \(column * width),\(row * height)" }

    private func failure(_ column: Int, _ row: Int, _ reason: String) -> RasterError {
        RasterError(
            "cannot read \(access.address.onOneLine) at \(pixel(column, row)): \(reason); restore the file "
                + "or remove it from the job", .damaged, file: access.address.onOneLine)
    }

    private static func item(_ key: String, _ object: UnsafeMutableRawPointer, _ domain: String) -> String? {
        GDALGetMetadataItem(object, key, domain).map { String(cString: $0) }
    }
}
