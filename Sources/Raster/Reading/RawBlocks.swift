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
    private let dataset: Dataset
    private let band: GDALRasterBandH
    private let file: OpaqueFile
    private let sampleBytes: Int
    private let hasPredictor: Bool
    private let width: Int
    private let height: Int

    /// nil when the file is not of that kind.
    init?(dataset: Dataset, band: GDALRasterBandH, sample: SampleType) {
        let handle = dataset.handle
        guard dataset.driver == "GTiff",
            Self.item("COMPRESSION", handle, "IMAGE_STRUCTURE") == "DEFLATE",
            dataset.bandCount == 1 || dataset.isBandInterleaved,
            Self.item("NBITS", band, "IMAGE_STRUCTURE") == nil,
            let predictor = Int(Self.item("PREDICTOR", handle, "IMAGE_STRUCTURE") ?? "1"),
            (1...2).contains(predictor),
            predictor == 1 || (sample.isInteger && sample.bytes <= 4)
        else { return nil }
        var width: Int32 = 0
        var height: Int32 = 0
        GDALGetBlockSize(band, &width, &height)
        guard width >= 16, height >= 16, Int(width) * Int(height) <= 1 << 24 else { return nil }
        guard let file = OpaqueFile(opening: dataset.path), file.isLittleEndianTiff else { return nil }
        self.dataset = dataset
        self.band = band
        self.file = file
        sampleBytes = sample.bytes
        hasPredictor = predictor == 2
        (self.width, self.height) = (Int(width), Int(height))
    }

    /// Inflates a block into `target` and undoes its predictor.
    ///
    /// - Returns: compressed bytes read; nil for a block whose place GDAL does not tell: left out, or the
    ///   file's directory is damaged.
    func decode(
        column: Int, row: Int, into target: UnsafeMutableRawBufferPointer, with tools: DecodingTools
    ) throws -> Int? {
        let size = width * height * sampleBytes
        guard let place = Self.bytes(column: column, row: row, of: band) else { return nil }
        let (offset, length) = (place.lowerBound, place.count)
        guard length <= size * 2 + 65_536 else {
            throw failure(column, row, "its directory specifies \(length) bytes, more than a block can have")
        }
        let compressed = tools.compressed(atLeast: length)
        let outcome = GDALRuntime.capturing {
            file.read(into: compressed.baseAddress!, at: offset, count: length)
        }
        guard outcome.value else {
            throw dataset.error(
                at: pixel(column, row), outcome, "the file ends before byte \(offset + length)")
        }
        do {
            try tools.inflate(
                UnsafeRawBufferPointer(rebasing: UnsafeRawBufferPointer(compressed)[..<length]),
                into: UnsafeMutableRawBufferPointer(rebasing: target[..<size]), sampleBytes: sampleBytes)
        } catch {
            // The last strip of a file without tiles holds only the rows that there are.
            guard case InflateError.wrongLength(_, found: bytes(inRowsOf: row)) = error else {
                throw failure(column, row, "\(error)")
            }
        }
        if hasPredictor { undoPredictor(target) }
        return length
    }

    /// Bytes of the rows of block row `row` that lie inside the raster.
    private func bytes(inRowsOf row: Int) -> Int {
        min(height, Int(GDALGetRasterBandYSize(band)) - row * height) * width * sampleBytes
    }

    private func undoPredictor(_ target: UnsafeMutableRawBufferPointer) {
        guard let base = target.baseAddress else { return }
        switch sampleBytes {
        case 1: arb_predictor2_undo_u8(base.assumingMemoryBound(to: UInt8.self), width, height, 1)
        case 2: arb_predictor2_undo_u16(base.assumingMemoryBound(to: UInt16.self), width, height, 1)
        default: arb_predictor2_undo_u32(base.assumingMemoryBound(to: UInt32.self), width, height, 1)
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
            "cannot read \(dataset.shownAddress) at \(pixel(column, row)): \(reason); restore the file or "
                + "remove it from the job", .damaged)
    }

    private static func item(_ key: String, _ object: UnsafeMutableRawPointer, _ domain: String) -> String? {
        GDALGetMetadataItem(object, key, domain).map { String(cString: $0) }
    }
}
