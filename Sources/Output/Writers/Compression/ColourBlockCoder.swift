import CKernels
public import Platform

/// A true-colour pixel, with red, green and blue reflectance in units of 0.0001. All zeros mean nodata, so
/// each sample of a valid pixel is at least 1, even over dark water.
public struct ColourPixel: OutputPixel, Hashable {
    public var red: UInt16
    public var green: UInt16
    public var blue: UInt16

    public static let missing = ColourPixel(red: 0, green: 0, blue: 0)
    /// The scale that the file declares: reflectance = scale · sample.
    public static let scale = 0.0001

    /// Whether the pixel has data.
    public var isValid: Bool { red != 0 }

    public init(red: UInt16, green: UInt16, blue: UInt16) {
        self.red = red
        self.green = green
        self.blue = blue
    }

    /// Converts reflectances to samples. A NaN in any channel makes the pixel nodata.
    init(reflectance red: Float, _ green: Float, _ blue: Float) {
        guard !(red + green + blue).isNaN else {
            self = .missing
            return
        }
        self.init(red: Self.sample(red), green: Self.sample(green), blue: Self.sample(blue))
    }

    /// Returns whether all pixels are nodata.
    public static func areMissing(_ pixels: UnsafePointer<ColourPixel>, count: Int) -> Bool {
        (0..<count).allSatisfy { !pixels[$0].isValid }
    }

    private static func sample(_ reflectance: Float) -> UInt16 {
        UInt16(max(1, min(65_535, (reflectance * 10_000).rounded())))
    }

    /// Averages with integers, rounding halves up, so that the result is the same on every processor.
    public static func halve(
        _ pixels: UnsafePointer<ColourPixel>, stride: Int, columns: Int, rows: Int,
        into target: UnsafeMutablePointer<ColourPixel>, stride targetStride: Int
    ) {
        for row in 0..<(rows + 1) / 2 {
            let upper = pixels + 2 * row * stride
            let lower = 2 * row + 1 < rows ? upper + stride : nil
            for column in 0..<(columns + 1) / 2 {
                var sum = Sum()
                let isWhole = 2 * column + 1 < columns
                sum.add(upper[2 * column])
                if isWhole { sum.add(upper[2 * column + 1]) }
                if let lower {
                    sum.add(lower[2 * column])
                    if isWhole { sum.add(lower[2 * column + 1]) }
                }
                target[row * targetStride + column] = sum.mean
            }
        }
    }

    private struct Sum {
        private var (red, green, blue, count): (UInt32, UInt32, UInt32, UInt32) = (0, 0, 0, 0)

        mutating func add(_ pixel: ColourPixel) {
            red += UInt32(pixel.red)
            green += UInt32(pixel.green)
            blue += UInt32(pixel.blue)
            count += pixel.isValid ? 1 : 0
        }

        var mean: ColourPixel {
            guard count > 0 else { return .missing }
            let half = count / 2
            return ColourPixel(
                red: UInt16((red + half) / count), green: UInt16((green + half) / count),
                blue: UInt16((blue + half) / count))
        }
    }
}

/// Encodes and decodes one block of a true-colour COG: 512 x 512 pixels of three uint16 side by side,
/// predictor 2, zlib. It is not thread-safe.
public final class ColourBlockCoder: BlockCoder {
    private static let side = FloatBlockCoder.side
    private static let rowBytes = side * MemoryLayout<ColourPixel>.stride

    private let deflater = Deflater(for: .zlibStream)
    private let inflater = Inflater()
    private let differences = UnsafeMutableBufferPointer<UInt16>.allocate(capacity: side * side * 3)
    /// A scratch buffer for the pixels of one block.
    package let block = UnsafeMutableBufferPointer<ColourPixel>.allocate(capacity: side * side)

    public init() {}

    deinit {
        differences.deallocate()
        block.deallocate()
    }

    public func encode(
        _ pixels: UnsafePointer<ColourPixel>, stride: Int, columns: Int, rows: Int, into sink: ByteSink
    ) -> Int? {
        let side = Self.side
        precondition((1...side).contains(columns) && (1...side).contains(rows), "block \(rows) x \(columns)")
        var isEmpty = true
        differences.update(repeating: 0)
        for row in 0..<rows {
            let source = pixels + row * stride
            let target = differences.baseAddress! + row * side * 3
            var last = ColourPixel.missing
            for column in 0..<columns {
                let pixel = source[column]
                if pixel.isValid { isEmpty = false }
                target[3 * column] = pixel.red &- last.red
                target[3 * column + 1] = pixel.green &- last.green
                target[3 * column + 2] = pixel.blue &- last.blue
                last = pixel
            }
            guard columns < side else { continue }
            // This difference returns to nodata, and the zeros after it pad the row.
            target[3 * columns] = 0 &- last.red
            target[3 * columns + 1] = 0 &- last.green
            target[3 * columns + 2] = 0 &- last.blue
        }
        guard !isEmpty else { return nil }
        return sink.appendFramed { deflater.compress(UnsafeRawBufferPointer(differences), into: sink) }
    }

    /// Decodes a framed block, as `encode` appends it, to 512 x 512 pixels.
    ///
    /// - Throws: `InflateError` when leader or payload are damaged.
    public func decode(
        _ framed: UnsafeRawBufferPointer, into pixels: UnsafeMutablePointer<ColourPixel>
    ) throws {
        guard framed.count > FloatBlockCoder.frame else { throw InflateError.truncated }
        let length = Int(UInt32(littleEndian: framed.loadUnaligned(as: UInt32.self)))
        guard length == framed.count - FloatBlockCoder.frame else { throw InflateError.truncated }
        let payload = UnsafeRawBufferPointer(rebasing: framed[FloatBlockCoder.leader...].prefix(length))
        try inflater.inflate(payload, into: UnsafeMutableRawBufferPointer(differences))
        arb_predictor2_undo_u16(differences.baseAddress!, Self.side, Self.side, 3)
        UnsafeMutableRawPointer(pixels).copyMemory(
            from: differences.baseAddress!, byteCount: Self.side * Self.rowBytes)
    }
}
