import CGDAL
import CKernels
import Foundation
import Requests
import TestSupport
import Testing

@testable import Files
@testable import Formats

/// Tests our JPEG 2000 decoder against GDAL's, on files that GDAL writes.
struct Jpeg2000TilesTests {
    private let path = NSTemporaryDirectory() + "arbutus-\(UUID().uuidString).jp2"
    private let columns = 700
    private let rows = 500
    private static let lossless = "QUALITY=100 REVERSIBLE=YES"

    /// Writes hills, a lake, noise and a nodata corner. `options` are creation options of GDAL's driver.
    private func write(_ type: GDALDataType, _ options: String, bands: Int32 = 1) throws {
        GDALRuntime.start()
        let (width, height) = (Int32(columns), Int32(rows))
        let memory = GDALCreate(GDALGetDriverByName("MEM"), "", width, height, bands, type, nil)
        defer { GDALClose(memory) }
        var numbers = TestRandom(state: 7)
        let maxValue: Double = type == GDALByte ? 250 : 9000
        var samples = tabulated(columns * rows) { place -> Float in
            guard place % columns + place / columns > 150 else { return 0 }
            let (x, y) = (Double(place % columns), Double(place / columns))
            let hill = max(0.1, sin(x / 40) * cos(y / 55))
            let noise = Double(numbers.next() % 1000) / 10_000
            return Float((maxValue * hill * (0.9 + noise)).rounded())
        }
        for band in 1...bands {
            let code = GDALRasterIO(
                GDALGetRasterBand(memory, band), GF_Write, 0, 0, width, height, &samples, width, height,
                GDT_Float32, 0, 0)
            expectEqual(code, CE_None)
        }
        let copy = StringList.with(options.split(separator: " ").map(String.init)) {
            GDALCreateCopy(GDALGetDriverByName("JP2OpenJPEG"), path, memory, 0, $0, nil, nil)
        }
        try #require(copy != nil, "GDAL cannot write JPEG 2000")
        GDALClose(copy)
    }

    private func remove() {
        VSIUnlink(path)
        // GDAL may have written a sidecar file.
        VSIUnlink(path + ".aux.xml")
    }

    /// The reader of a file, if there is one, and the size of its blocks.
    private func open(_ dataset: Dataset, _ sample: SampleType) throws -> (Jpeg2000Tiles?, Int, Int) {
        let band = try dataset.band(1)
        var (width, height): (Int32, Int32) = (0, 0)
        GDALGetBlockSize(band, &width, &height)
        let tiles = Jpeg2000Tiles(
            dataset: dataset, sample: sample, blockWidth: Int(width), blockHeight: Int(height))
        return (tiles, Int(width), Int(height))
    }

    @Test(
        arguments: [
            "QUALITY=100 REVERSIBLE=YES",
            "QUALITY=100 REVERSIBLE=YES BLOCKXSIZE=256 BLOCKYSIZE=256 RESOLUTIONS=6",
            "QUALITY=100 REVERSIBLE=YES BLOCKXSIZE=133 BLOCKYSIZE=77 RESOLUTIONS=4 PROGRESSION=PCRL",
            "QUALITY=100 REVERSIBLE=YES RESOLUTIONS=1",
            "QUALITY=5,15,40 REVERSIBLE=YES BLOCKXSIZE=320 BLOCKYSIZE=192 PROGRESSION=RLCP TLM=YES PLT=YES",
            "QUALITY=5,15,40 REVERSIBLE=NO BLOCKXSIZE=320 BLOCKYSIZE=192 PROGRESSION=RPCL SOP=YES EPH=YES",
            "QUALITY=20 REVERSIBLE=NO CODEBLOCK_WIDTH=32 CODEBLOCK_HEIGHT=16",
        ], [SampleType.uint16, .uint8])
    func blocksAreThoseOfGDAL(options: String, sample: SampleType) throws {
        defer { remove() }
        try write(sample == .uint8 ? GDALByte : GDT_UInt16, options)
        let dataset = try Dataset(opening: path)
        let band = try dataset.band(1)
        let (tiles, width, height) = try open(dataset, sample)
        let reader = try unwrap(tiles)
        let tools = DecodingTools()
        let size = width * height * sample.bytes
        // Reads in reverse, because the decoder searches for tile-parts in file order.
        for row in (0...(rows - 1) / height).reversed() {
            for column in (0...(columns - 1) / width).reversed() {
                var decoded = [UInt8](repeating: 1, count: size)
                var other = [UInt8](repeating: 2, count: size)
                let read = try decoded.withUnsafeMutableBytes {
                    try reader.decode(column: column, row: row, into: $0, with: tools)
                }
                #expect(read != nil)
                let code = GDALReadBlock(band, Int32(column), Int32(row), &other)
                expectEqual(code, CE_None)
                let length = min(width, columns - column * width) * sample.bytes
                let isSame = (0..<min(height, rows - row * height)).allSatisfy { line in
                    let start = line * width * sample.bytes
                    return haveSameBytes(
                        Array(decoded[start..<start + length]), Array(other[start..<start + length]))
                }
                #expect(isSame, "block \(column), \(row)")
            }
        }
    }

    @Test func filesOfOtherKindsAreLeftToGDAL() throws {
        defer { remove() }
        try write(GDT_UInt16, Self.lossless, bands: 2)
        let takesPair = try open(Dataset(opening: path), .uint16).0 != nil
        #expect(!takesPair, "two bands")
        try write(GDT_Int16, Self.lossless)
        let takesSigned = try open(Dataset(opening: path), .int16).0 != nil
        #expect(!takesSigned, "samples with a sign")
    }

    /// GDAL then reports the error.
    @Test func aTileThatIsCutOffIsLeftToGDAL() throws {
        defer { remove() }
        try write(GDT_UInt16, Self.lossless)
        let (tiles, width, height) = try open(Dataset(opening: path), .uint16)
        let reader = try unwrap(tiles)
        let size = try unwrap(VirtualFile.status(path)).size
        let code = truncate(path, size / 2)
        expectEqual(code, 0)
        var block = [UInt8](repeating: 0, count: width * height * 2)
        let read = try block.withUnsafeMutableBytes {
            try reader.decode(column: 0, row: 0, into: $0, with: DecodingTools())
        }
        expectEqual(read, nil)
    }

    /// Both versions of the kernels agree even on damaged files. Only the AVX2 version decodes code blocks in
    /// batches; here they have unequal sizes, and are complete or truncated after any pass.
    @Test(
        .enabled(if: arb_has_avx2() == 1, "this processor has no AVX2"),
        arguments: [
            "QUALITY=30 REVERSIBLE=YES", "QUALITY=30 REVERSIBLE=NO", "QUALITY=10 REVERSIBLE=YES", lossless,
            "QUALITY=20 REVERSIBLE=NO CODEBLOCK_WIDTH=8 CODEBLOCK_HEIGHT=4",
        ])
    func bothVersionsGiveTheSameBits(options: String) throws {
        defer { remove() }
        try write(GDT_UInt16, options)
        var bytes = try VirtualFile.read(path, limit: 1 << 24)
        var header = arb_jp2_header()
        let known = arb_jp2_read_header(bytes, bytes.count, &header)
        try #require(known == ARB_JP2_DONE)
        let start = Int(header.first_part)
        var numbers = TestRandom(state: 11)
        var memory = arb_jp2_memory()
        defer { arb_jp2_release(&memory) }
        let blank = [UInt16](repeating: 0, count: columns * rows)
        for _ in 0..<20 {
            let tile = Array(bytes[start...])
            var plain = blank
            var fast = plain
            let one = arb_jp2_decode_tile_base(&header, 0, tile, tile.count, &plain, columns, &memory)
            let other = arb_jp2_decode_tile_avx2(&header, 0, tile, tile.count, &fast, columns, &memory)
            expectEqual(one, other)
            #expect(haveSameBytes(plain, fast))
            bytes[start + 200 + Int(numbers.next() % UInt64(bytes.count - start - 200))] ^= 0x55
        }
    }
}
