import CGDAL
import CKernels
import TestSupport
import Testing

@testable import Formats

/// Tests `BandInflater`, our AVX2 decompressor for GeoTIFF blocks, and its fallback to the ISA-L library.
@Suite(.enabled(if: arb_has_avx2() == 1, "this processor has no AVX2"))
struct BandInflaterTests {
    private let inflater = BandInflater()

    /// Returns delta-coded noisy 16-bit samples with runs of nodata.
    private func band(_ count: Int, noise: UInt64) -> [UInt8] {
        var numbers = TestRandom(state: noise)
        let samples = tabulated((count + 1) / 2) { place -> UInt16 in
            let difference = numbers.next() % noise &- numbers.next() % noise
            return place % 512 < place / 512 % 300 ? 0 : UInt16(truncatingIfNeeded: difference)
        }
        return samples.withUnsafeBytes { Array($0.prefix(count)) }
    }

    private func deflated(_ data: [UInt8]) throws -> [UInt8] {
        var length = 0
        let start = try unwrap(CPLZLibDeflate(data, data.count, 6, nil, 0, &length))
        defer { VSIFree(start) }
        return [UInt8](UnsafeRawBufferPointer(start: start, count: length))
    }

    /// Returns nil if the stream is left to ISA-L. Checks that no byte outside the output is written.
    private func inflated(_ stream: [UInt8], count: Int) -> [UInt8]? {
        var output = [UInt8](repeating: 0xA5, count: count + 128)
        let isDone = stream.withUnsafeBytes { input in
            output.withUnsafeMutableBytes {
                inflater.inflate(input, into: UnsafeMutableRawBufferPointer(rebasing: $0[64..<64 + count]))
            }
        }
        #expect((output.prefix(64) + output.suffix(64)).allSatisfy { $0 == 0xA5 })
        return isDone ? Array(output[64..<64 + count]) : nil
    }

    private func inflated(_ script: DeflateStreamBuilder) -> [UInt8]? {
        inflated(script.stream, count: script.plain.count)
    }

    @Test(arguments: [1, 31, 32, 5535, 5536, 5537, 100_001])
    func theChecksumIsThatOfZlib(count: Int) throws {
        for data in [band(count, noise: 900), [UInt8](repeating: 255, count: count)] {
            let wanted: UInt32 = try deflated(data).suffix(4).reduce(0) { $0 << 8 | UInt32($1) }
            expectEqual(arb_inflate_checksum(1, data, count), wanted)
        }
    }

    @Test(arguments: [1, 17, 2735, 2737, 40_000, 1 << 19], [UInt64(3), 40, 900])
    func blocksOfGDALRoundTrip(count: Int, noise: UInt64) throws {
        let data = band(count, noise: noise)
        let stream = try deflated(data)
        expectEqual(inflated(stream, count: count), data)
        expectEqual(inflated(stream + [0, 0, 7], count: count), data, "TIFF writers pad")
        expectEqual(inflated(stream, count: count + 1), nil)
        expectEqual(inflated(stream, count: count - 1), nil)
    }

    /// The decoder joins each literal with the match after it, which may repeat that literal.
    @Test(arguments: [UInt64(3), 20, 30_000])
    func literalsBeforeShortMatchesRoundTrip(reach: UInt64) throws {
        var numbers = TestRandom(state: reach)
        var data: [UInt8] = []
        while data.count < 100_000 {
            data.append(UInt8(truncatingIfNeeded: numbers.next()))
            let distance = min(data.count, 1 + Int(numbers.next() % reach))
            for _ in 0..<3 + numbers.next() % 5 { data.append(data[data.count - distance]) }
        }
        let stream = try deflated(data)
        expectEqual(inflated(stream, count: data.count), data)
        expectEqual(inflated(stream, count: data.count - 1), nil)
    }

    /// The stream includes self-overlapping matches, which follow stored blocks.
    @Test func allLengthsAndDistancesRoundTrip() {
        var script = DeflateStreamBuilder()
        script.stored([])
        script.stored(band(33_000, noise: 5000))
        script.beginFixed(isLast: false)
        for length in 3...258 {
            for distance in [1, 2, 3, 15, 16, 17, length - 1, length, 127 * length, 32_768] {
                script.match(length, back: distance)
                script.symbol(distance % 256)
            }
        }
        script.symbol(256)
        script.stored([], isLast: true)
        expectEqual(inflated(script), script.plain)
    }

    /// The codes are too long for the lookup tables, and two tokens exceed the bits of one load.
    @Test(arguments: [(15, 15), (12, 10), (9, 11)]) func longCodesRoundTrip(literal: Int, distance: Int) {
        var numbers = TestRandom(state: 4)
        var script = DeflateStreamBuilder()
        script.stored(band(32_768, noise: 5000))
        script.begin(
            literals: [Int](repeating: literal, count: 286), distances: [Int](repeating: distance, count: 30))
        for _ in 0..<3000 {
            if numbers.next() % 3 == 0 { script.symbol(Int(numbers.next() % 256)) }
            let length = 3 + Int(numbers.next() % (numbers.next() % 4 == 0 ? 256 : 8))
            script.match(length, back: 1 + Int(numbers.next() % 32_768))
        }
        script.symbol(256)
        expectEqual(inflated(script), script.plain)
    }

    /// Valid streams that other decoders have refused: no distance, one distance of one bit, and codes for
    /// symbols that must not come.
    @Test(arguments: [[0], [1], [Int](repeating: 5, count: 32)]) func oddCodesRoundTrip(distances: [Int]) {
        var script = DeflateStreamBuilder()
        script.begin(literals: DeflateStreamBuilder.fixedLengths, distances: distances)
        for literal in 0..<200 { script.symbol(literal) }
        if distances != [0] { script.match(40, back: 1) }
        script.symbol(256)
        expectEqual(inflated(script), script.plain)
    }

    @Test func whatBreaksTheRulesIsLeftToISAL() {
        let faults: [String: (inout DeflateStreamBuilder) -> Void] = [
            "length 286": { $0.symbol(286) }, "length 287": { $0.symbol(287) },
            "distance 30": { $0.match(3, back: 32_769) }, "before the beginning": { $0.match(3, back: 5001) },
        ]
        for (name, fault) in faults {
            var script = DeflateStreamBuilder()
            script.beginFixed()
            for place in 0..<10_000 {
                if place == 5000 { fault(&script) }
                script.symbol(place % 200)
            }
            script.symbol(256)
            expectEqual(inflated(script), nil, "\(name)")
        }
        let codes = [
            "too many": [Int](repeating: 8, count: 257), "no end": [Int](repeating: 8, count: 256) + [0],
        ]
        for (name, lengths) in codes {
            var script = DeflateStreamBuilder()
            script.begin(literals: lengths, distances: [0])
            for symbol in 0...256 { script.symbol(symbol) }
            expectEqual(inflated(script), nil, "\(name)")
        }
    }

    @Test func damageIsNeverTakenForData() throws {
        var numbers = TestRandom(state: 5)
        let data = band(120_000, noise: 40)
        let stream = try deflated(data)
        for missing in Array(1...9) + stride(from: 10, through: stream.count, by: 997) {
            expectEqual(inflated(stream.dropLast(missing), count: data.count), nil)
        }
        for number in 0..<400 {
            var damaged = stream
            let place = number < 100 ? number : Int.random(in: 0..<stream.count, using: &numbers)
            damaged[place] ^= 1 << UInt8.random(in: 0..<8, using: &numbers)
            expectEqual((inflated(damaged, count: data.count) ?? data), data)
        }
    }

    /// Each tiny block would cost a full round of all the decoder's parallel cursors.
    @Test func tinyBlocksAreReadByISAL() throws {
        var script = DeflateStreamBuilder()
        for block in 0..<700 {
            script.beginFixed(isLast: block == 699)
            for place in 0..<100 { script.symbol((block + place) % 256) }
            script.symbol(256)
        }
        expectEqual(inflated(script), nil)
        var output = [UInt8](repeating: 0, count: script.plain.count)
        try script.stream.withUnsafeBytes { input in
            #expect(BandInflater.suits(input.count, of: output.count, sampleBytes: 2))
            try output.withUnsafeMutableBytes {
                try DecodingTools().inflate(input, into: $0, sampleBytes: 2, rowBytes: 100) { _ in }
            }
        }
        expectEqual(output, script.plain)
    }
}
