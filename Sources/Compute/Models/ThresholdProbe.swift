public import Mosaic
import Synchronization

/// Evaluates a model, and finds the features whose values miss all thresholds of its trees. That is the
/// sign of another scale or unit than in training.
public final class ThresholdProbe: ModelEvaluator {
    /// A feature whose values all lie on one side of its thresholds.
    public struct Miss: Sendable {
        public let feature: String
        public let values, thresholds: ClosedRange<Double>
    }

    private let model: Model
    private let seen = Mutex<[Int: ClosedRange<Double>]>([:])

    public init(_ model: Model) { self.model = model }

    /// Whether the model has any trees.
    public var hasThresholds: Bool { !model.program.splits.isEmpty }

    /// Computes what the model does, and records the ranges of the features.
    public func evaluate(
        _ arguments: [UnsafePointer<Float>], into wanted: [(result: Int, plane: UnsafeMutablePointer<Float>)],
        count: Int
    ) {
        model.evaluate(arguments, into: wanted, count: count) { rows, stride, pixels in
            for row in model.program.splits.keys {
                let values = UnsafeBufferPointer(start: rows + row * stride, count: pixels).lazy.filter(
                    \.isFinite)
                guard let low = values.min(), let high = values.max() else { continue }
                seen.withLock { seen in for end in [low, high] { seen[row].include(end) } }
            }
        }
    }

    /// A small sample may be all water or all forest, so a near miss does not count.
    public var misses: [Miss] {
        seen.withLock { $0 }.sorted { $0.key < $1.key }.compactMap { row, values in
            guard let (feature, range) = model.program.splits[row], let thresholds = range else { return nil }
            let gap = max(
                thresholds.lowerBound - values.upperBound, values.lowerBound - thresholds.upperBound)
            let widths = [values, thresholds].map { $0.upperBound - $0.lowerBound }
            let sizes = [values, thresholds].map { max(abs($0.lowerBound), abs($0.upperBound)) }.sorted()
            let isOtherScale = sizes[0] > 0 && sizes[1] > 30 * sizes[0]
            guard gap > 0, isOtherScale || !widths.contains(0) && gap > widths[0] else { return nil }
            let name =
                row < model.signature.arguments
                ? model.signature.names?[row] ?? "argument \(row + 1)" : "transformed feature \(feature + 1)"
            return Miss(feature: name, values: values, thresholds: thresholds)
        }
    }
}
