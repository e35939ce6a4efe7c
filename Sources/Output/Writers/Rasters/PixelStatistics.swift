import CKernels
import Requests

/// Summary statistics of the valid (not NaN) pixels of a block or mosaic. Blocks must be merged in block
/// order, because float64 addition is not associative (Engine.md, Reproducible arithmetic).
public struct PixelStatistics: Codable, Hashable, Sendable {
    /// Valid pixels. When 0, all other numbers are 0 too.
    public var count: Int
    public var minimum: Float
    public var maximum: Float
    public var sum: Double
    /// Sum of the squared deviations from the mean.
    public var deviations: Double

    public static let none = PixelStatistics(count: 0, minimum: 0, maximum: 0, sum: 0, deviations: 0)

    public init(count: Int, minimum: Float, maximum: Float, sum: Double, deviations: Double) {
        self.count = count
        self.minimum = minimum
        self.maximum = maximum
        self.sum = sum
        self.deviations = deviations
    }

    /// Measures `rows` x `columns` pixels whose rows are `stride` pixels apart.
    public init(_ pixels: UnsafePointer<Float>, stride: Int, columns: Int, rows: Int) {
        var raw = arb_statistics()
        arb_statistics_of(pixels, stride, columns, rows, &raw)
        self.init(
            count: Int(raw.count), minimum: raw.minimum, maximum: raw.maximum, sum: raw.sum,
            deviations: raw.deviations)
    }

    /// Mean of the valid pixels; 0 when there is none.
    public var mean: Double { count == 0 ? 0 : sum / Double(count) }

    /// Population standard deviation; 0 when there is no valid pixel.
    public var standardDeviation: Double { count == 0 ? 0 : (deviations / Double(count)).squareRoot() }

    /// Returns the statistics of the stored numbers, which GDAL expects.
    func ofNumbers(in storage: IntegerStorage) -> PixelStatistics {
        func number(_ value: Float) -> Float {
            Float(((Double(value) - storage.offset) / storage.scale).rounded())
        }
        return PixelStatistics(
            count: count, minimum: number(minimum), maximum: number(maximum),
            sum: (sum - storage.offset * Double(count)) / storage.scale,
            deviations: deviations / storage.scale / storage.scale)
    }

    /// Merges statistics using the two means (Chan, Golub, LeVeque 1983, equation 2.1b). Subtracting two
    /// large sums would lose the precision of a small variance.
    public static func += (a: inout PixelStatistics, b: PixelStatistics) {
        guard b.count > 0 else { return }
        guard a.count > 0 else {
            a = b
            return
        }
        let (first, second) = (Double(a.count), Double(b.count))
        let difference = b.mean - a.mean
        a.deviations += b.deviations + difference * difference * (first * second / (first + second))
        a.count += b.count
        a.minimum = min(a.minimum, b.minimum)
        a.maximum = max(a.maximum, b.maximum)
        a.sum += b.sum
    }
}
