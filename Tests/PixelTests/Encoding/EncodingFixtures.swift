import CGDAL
import Foundation

@testable import Basics
@testable import Files
@testable import Formats
@testable import Platform
@testable import Writers

/// Returns an element for each number below `count`. In a debug build, mapping a range is far slower.
func tabulated<Element>(_ count: Int, _ element: (Int) -> Element) -> [Element] {
    [Element](unsafeUninitializedCapacity: count) { buffer, filled in
        guard let first = buffer.baseAddress else { return }
        countUp(to: count) { (first + $0).initialize(to: element($0)) }
        filled = count
    }
}

/// Compares the memory of two arrays. In a debug build, `==` is far slower.
func haveSameBytes(_ a: [some BitwiseCopyable], _ b: [some BitwiseCopyable]) -> Bool {
    a.withUnsafeBytes { Data($0) } == b.withUnsafeBytes { Data($0) }
}

/// A seeded random number generator for reproducible tests (SplitMix64, S. Vigna, public domain).
struct TestRandom: RandomNumberGenerator {
    var state: UInt64

    mutating func next() -> UInt64 {
        state &+= 0x9E37_79B9_7F4A_7C15
        var z = state
        z = (z ^ (z &>> 30)) &* 0xBF58_476D_1CE4_E5B9
        z = (z ^ (z &>> 27)) &* 0x94D0_49BB_1331_11EB
        return z ^ (z &>> 31)
    }

    /// Returns random values in the range of an index, mixed with NaN, infinities, ±0 and random bit
    /// patterns.
    mutating func randomPixels(_ count: Int) -> [Float] {
        tabulated(count) { _ in
            switch UInt8.random(in: 0...40, using: &self) {
            case 0...9: .nan
            case 10: .infinity
            case 11: -.infinity
            case 12: -0.0
            case 13: 0
            case 14: Float(bitPattern: UInt32.random(in: 0...UInt32.max, using: &self))
            default: Float.random(in: -1.2...1.2, using: &self)
            }
        }
    }
}

/// A temporary folder for one test, deleted on deinitialisation.
final class TestFolder {
    let path: String

    init() throws {
        path = NSTemporaryDirectory() + "/arbutus-test-" + UUID().uuidString
        try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
    }

    deinit {
        do { try FileManager.default.removeItem(atPath: path) } catch {
            print("cannot delete \(path): \(error)")
        }
    }

    func file(_ name: String) -> URL { URL(fileURLWithPath: path + "/" + name) }

    /// Opens a new file and hands it to `body`.
    func write<T>(_ name: String, _ body: (OutputFile) throws -> T) throws -> T {
        let file = "\(path)/\(name)"
        let descriptor = open(file, O_RDWR | O_CREAT | O_TRUNC, 0o644)
        guard descriptor >= 0 else { throw RasterError("cannot create \(file)") }
        defer { close(descriptor) }
        return try body(OutputFile(descriptor: descriptor, path: file))
    }

    /// Opens a new file, hands it to `body` to be written from start to end, and finishes it.
    func stream<T>(_ name: String, _ body: (OutputWriter) throws -> T) throws -> T {
        let file = "\(path)/\(name)"
        let descriptor = open(file, O_RDWR | O_CREAT | O_TRUNC, 0o644)
        guard descriptor >= 0 else { throw RasterError("cannot create \(file)") }
        let writer = OutputWriter(OutputFile(descriptor: descriptor, path: file))
        let made = try body(writer)
        try writer.finish()
        return made
    }
}

/// A float image that tests write as a COG and compare with what GDAL reads back.
struct TestImage {
    var columns: Int
    var rows: Int
    var pixels: [Float]

    /// A smooth field with noise, NaN where `valid` says no.
    init(columns: Int, rows: Int, seed: UInt64, valid: (_ x: Int, _ y: Int) -> Bool = { _, _ in true }) {
        self.columns = columns
        self.rows = rows
        var numbers = TestRandom(state: seed)
        pixels = tabulated(columns * rows) { index in
            let (x, y) = (index % columns, index / columns)
            let noise = Float(numbers.next() &>> 44) / 0x10_0000
            return valid(x, y) ? Float(x % 977) / 1000 - Float(y % 613) / 900 + noise / 50 : .nan
        }
    }

    var grid: Grid {
        Grid(
            crs: CRS("EPSG:32633"), originX: 499_980, originY: 5_200_020, pixelWidth: 10, pixelHeight: 10,
            columns: columns, rows: rows)
    }

    /// The next overview, by a plain reading of the rule of `Overview`.
    var halved: TestImage {
        var half = self
        half.columns = (columns + 1) / 2
        half.rows = (rows + 1) / 2
        let width = half.columns
        half.pixels = tabulated(width * half.rows) { index in
            let (x, y) = (index % width * 2, index / width * 2)
            var count: Float = 0
            func pixel(_ column: Int, _ row: Int) -> Float {
                let value = column < columns && row < rows ? pixels[row * columns + column] : .nan
                if value.isNaN { return 0 }
                count += 1
                return value
            }
            let upper = pixel(x, y) + pixel(x + 1, y)
            let lower = pixel(x, y + 1) + pixel(x + 1, y + 1)
            return count > 0 ? (upper + lower) / count : .nan
        }
        return half
    }

    /// Encodes all levels, writes the COG and returns its length.
    @discardableResult
    func writeCog(
        to folder: TestFolder, name: String, items: [(key: String, value: String)] = [],
        progress: (Int) throws -> Void = { _ in }
    ) throws -> Int {
        let coder = FloatBlockCoder()
        let sink = ByteSink()
        var places: [[Int]: Range<Int>] = [:]
        var image = self
        for number in CogLayout(columns: columns, rows: rows).levels.indices {
            if number > 0 { image = image.halved }
            for row in 0..<(image.rows + 511) / 512 {
                for column in 0..<(image.columns + 511) / 512 {
                    let start = sink.count
                    let (width, height) = (
                        min(512, image.columns - column * 512), min(512, image.rows - row * 512)
                    )
                    let length = image.pixels.withUnsafeBufferPointer { all in
                        coder.encode(
                            all.baseAddress! + row * 512 * image.columns + column * 512,
                            stride: image.columns,
                            columns: width, rows: height, into: sink)
                    }
                    guard let length else { continue }
                    places[[number, row, column]] = start..<start + length
                }
            }
        }
        let statistics = pixels.withUnsafeBufferPointer {
            PixelStatistics($0.baseAddress!, stride: columns, columns: columns, rows: rows)
        }
        return try folder.write(name + ".spool") { spool in
            try spool.write(sink.bytes, at: 0)
            return try folder.stream(name) { file in
                let cog = CogImage(grid: grid, bandName: "ndvi", items: items, statistics: statistics)
                return try CogWriter.write(
                    cog, to: file,
                    locate: { level, row, column in
                        places[[level, row, column]].map {
                            BlockLocation(
                                fileDescriptor: spool.descriptor, offset: $0.lowerBound, length: $0.count)
                        }
                    }, progress: progress)
            }
        }
    }
}

extension Dataset {
    /// Reads a band or one of its overviews (0 the largest) as float32.
    func floats(overview: Int? = nil) throws -> [Float] {
        var band = try self.band(1)
        if let overview { band = GDALGetOverview(band, Int32(overview)) }
        let (width, height) = (GDALGetRasterBandXSize(band), GDALGetRasterBandYSize(band))
        var pixels = [Float](repeating: 0, count: Int(width) * Int(height))
        let outcome = GDALRuntime.capturing {
            GDALRasterIO(band, GF_Read, 0, 0, width, height, &pixels, width, height, GDT_Float32, 0, 0)
        }
        guard outcome.value == CE_None else { throw RasterError("cannot read: \(outcome.message ?? "?")") }
        return pixels
    }

    /// A metadata item of the file (or of band 1).
    func metadata(_ key: String, domain: String = "", ofBand: Bool = false) throws -> String? {
        let object = ofBand ? try band(1) : handle
        return GDALGetMetadataItem(object, key, domain).map { String(cString: $0) }
    }
}
