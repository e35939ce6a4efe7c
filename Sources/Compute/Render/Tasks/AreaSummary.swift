public import Plans
public import Requests
import Tables
import Writers

/// The moments, the extremes and perhaps the histogram of one output of a stage, in one task or in a whole
/// period (Engine.md, Area statistics).
public struct AreaSummary {
    private static let momentBytes = 40

    private let statistics: [AreaStatistic]
    private var moments = PixelStatistics.none
    private var histogram: AdaptiveHistogram?

    public init(of output: OutputLayer) {
        statistics = output.measuredStatistics
        histogram = statistics.contains(where: \.needsHistogram) ? AdaptiveHistogram() : nil
    }

    /// Adds the pixels that are not NaN.
    public mutating func add(_ pixels: UnsafePointer<Float>, columns: Int, rows: Int) {
        moments += PixelStatistics(pixels, stride: columns, columns: columns, rows: rows)
        histogram?.add(UnsafeBufferPointer(start: pixels, count: columns * rows))
    }

    /// The encoded summary of a task.
    package var bytes: [UInt8] {
        let numbers = [
            Double(moments.count), Double(moments.minimum), Double(moments.maximum), moments.sum,
            moments.deviations,
        ]
        return numbers.map(\.bitPattern.littleEndian).withUnsafeBytes { Array($0) }
            + (histogram?.words ?? []).map(\.littleEndian).withUnsafeBytes { Array($0) }
    }

    /// Adds the summary of a task, and returns false if it is damaged. Add tasks in plan order.
    public mutating func add(encoded bytes: UnsafeRawBufferPointer) -> Bool {
        guard bytes.count >= Self.momentBytes, bytes.count % 4 == 0 else { return false }
        let numbers = stride(from: 0, to: Self.momentBytes, by: 8).map {
            Double(bitPattern: UInt64(littleEndian: bytes.loadUnaligned(fromByteOffset: $0, as: UInt64.self)))
        }
        guard let count = UInt32(exactly: numbers[0]) else { return false }
        moments += PixelStatistics(
            count: Int(count), minimum: Float(numbers[1]), maximum: Float(numbers[2]), sum: numbers[3],
            deviations: numbers[4])
        let words = stride(from: Self.momentBytes, to: bytes.count, by: 4).map {
            UInt32(littleEndian: bytes.loadUnaligned(fromByteOffset: $0, as: UInt32.self))
        }
        return histogram?.add(words: words) ?? words.isEmpty
    }

    /// The statistics with their values, which are nil if no pixel is valid.
    public var numbers: [(statistic: AreaStatistic, number: AreaValues.Number?)] {
        statistics.map { ($0, number(of: $0).flatMap { moments.count > 0 && $0.value.isFinite ? $0 : nil }) }
    }

    private func number(of statistic: AreaStatistic) -> AreaValues.Number? {
        switch statistic.kind {
        case .mean: AreaValues.Number(moments.mean)
        case .std: AreaValues.Number(moments.standardDeviation)
        case .min: AreaValues.Number(Double(moments.minimum))
        case .max: AreaValues.Number(Double(moments.maximum))
        case .sum: AreaValues.Number(moments.sum)
        case .count: AreaValues.Number(Double(moments.count))
        case .percentile:
            histogram?.percentile(statistic.percent ?? 50).map { AreaValues.Number($0, error: $1) }
        case .otsu: histogram?.otsuThreshold().map { AreaValues.Number($0, error: $1) }
        }
    }
}
