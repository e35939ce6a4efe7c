import CGDAL
import CKernels
import Foundation
import Mosaic

/// The blocks of a tiled deflate GeoTIFF band, read as bytes from the file and inflated here.
///
/// Only for what is certain: compression exactly DEFLATE, predictor 1 or 2, little-endian, whole bytes a
/// sample, one band a block (Reading.md). Length and checksum of each block are compared, which GDAL does
/// not do: it takes a damaged block that yields too much.
final class RawBlocks {
    /// How the blocks are stored.
    struct Format: Sendable {
        let width: Int
        let height: Int
        let sampleBytes: Int
        let hasPredictor: Bool

        /// Reads the format of a file that planning has found to be of that kind.
        init?(_ directory: TiffEntries, _ index: TiffBlockIndex) {
            (width, height) = (index.width, index.height)
            (sampleBytes, hasPredictor) = (
                (directory.side(.bitsPerSample) ?? 0) / 8, directory.side(.predictor) == 2
            )
            guard sampleBytes > 0, width * height <= 1 << 24 else { return nil }
        }

        /// nil when the band is not of that kind.
        init?(_ dataset: Dataset, band: GDALRasterBandH) {
            let (handle, type) = (dataset.handle, GDALGetRasterDataType(band))
            sampleBytes = Int(GDALGetDataTypeSizeBytes(type))
            guard dataset.driver == "GTiff",
                RawBlocks.item("COMPRESSION", handle, "IMAGE_STRUCTURE") == "DEFLATE",
                dataset.bandCount == 1 || dataset.isBandInterleaved,
                RawBlocks.item("NBITS", band, "IMAGE_STRUCTURE") == nil,
                let predictor = Int(RawBlocks.item("PREDICTOR", handle, "IMAGE_STRUCTURE") ?? "1"),
                (1...2).contains(predictor),
                predictor == 1 || (GDALDataTypeIsInteger(type) != 0 && sampleBytes <= 4)
            else { return nil }
            var (width, height): (Int32, Int32) = (0, 0)
            GDALGetBlockSize(band, &width, &height)
            guard width >= 16, height >= 16, Int(width) * Int(height) <= 1 << 24 else { return nil }
            (self.width, self.height, hasPredictor) = (Int(width), Int(height), predictor == 2)
        }
    }

    private let access: SourceAccess
    private let file: OpaqueFile
    private let beginning: [UInt8]
    private let sampleBytes: Int
    private let hasPredictor: Bool
    private let width: Int
    private let height: Int
    /// Of the raster.
    private let columns: Int
    private let rows: Int

    /// - Parameter beginning: the file's first bytes, where they are known.
    init(
        _ format: Format, columns: Int, rows: Int, in file: OpaqueFile, by access: SourceAccess,
        beginning: [UInt8] = []
    ) {
        (self.rows, self.file, self.access, self.beginning) = (rows, file, access, beginning)
        self.columns = columns
        (width, height) = (format.width, format.height)
        (sampleBytes, hasPredictor) = (format.sampleBytes, format.hasPredictor)
    }

    /// nil when the file is not of that kind.
    convenience init?(dataset: Dataset, band: GDALRasterBandH) {
        guard let format = Format(dataset, band: band), let file = OpaqueFile(opening: dataset.path),
            file.isLittleEndianTiff
        else { return nil }
        self.init(
            format, columns: Int(GDALGetRasterBandXSize(band)), rows: Int(GDALGetRasterBandYSize(band)),
            in: file, by: dataset.access)
    }

    /// Inflates the block that lies at `place` into `target` and undoes its predictor.
    func decode(
        _ place: Range<Int>, column: Int, row: Int, into target: UnsafeMutableRawBufferPointer,
        with tools: DecodingTools
    ) throws {
        let size = width * height * sampleBytes
        let (offset, length) = (place.lowerBound, place.count)
        guard length <= size * 2 + 65_536 else {
            throw failure(column, row, "its directory specifies \(length) bytes, more than a block can have")
        }
        let compressed = tools.compressed(atLeast: length)
        if place.upperBound <= beginning.count {
            compressed.copyBytes(from: beginning[place])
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
        let inside = min(width, columns - column * width)
        let end = target.baseAddress! + bytes(inRowsOf: row)
        func undoPredictor(_ piece: UnsafeMutableRawBufferPointer) {
            guard hasPredictor, let first = piece.baseAddress else { return }
            for line in stride(from: first, to: min(end, first + piece.count), by: width * sampleBytes) {
                sum(inside, at: line)
            }
        }
        do {
            try tools.inflate(
                UnsafeRawBufferPointer(rebasing: UnsafeRawBufferPointer(compressed)[..<length]),
                into: UnsafeMutableRawBufferPointer(rebasing: target[..<size]), sampleBytes: sampleBytes,
                rowBytes: width * sampleBytes, padding: size - bytes(inRowsOf: row) / width * inside,
                finish: undoPredictor)
        } catch {
            // The last strip of a file without tiles holds only the rows that there are.
            guard case InflateError.wrongLength(_, found: bytes(inRowsOf: row)) = error else {
                throw failure(column, row, "\(error)")
            }
            undoPredictor(UnsafeMutableRawBufferPointer(rebasing: target[..<size]))
        }
    }

    /// Bytes of the rows of block row `row` that lie inside the raster.
    private func bytes(inRowsOf row: Int) -> Int {
        min(height, rows - row * height) * width * sampleBytes
    }

    /// Turns so many differences of a row into samples.
    private func sum(_ count: Int, at base: UnsafeMutableRawPointer) {
        switch sampleBytes {
        case 1: arb_predictor2_undo_u8(base.assumingMemoryBound(to: UInt8.self), count, 1, 1)
        case 2: arb_predictor2_undo_u16(base.assumingMemoryBound(to: UInt16.self), count, 1, 1)
        default: arb_predictor2_undo_u32(base.assumingMemoryBound(to: UInt32.self), count, 1, 1)
        }
    }

    /// Where a block of a TIFF's band lies in the file; nil when GDAL does not tell.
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
