public import Requests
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
    private let rangeOfRow = Mutex<[Int: ClosedRange<Double>]>([:])

    public init(_ model: Model) { self.model = model }

    /// Whether the model has any trees.
    public var hasThresholds: Bool { !model.program.splits.isEmpty }

    /// Evaluates the model and records the ranges of the features.
    public func evaluate(
        _ arguments: [UnsafePointer<Float>], into wanted: [(result: Int, plane: UnsafeMutablePointer<Float>)],
        count: Int
    ) {
        model.evaluate(arguments, into: wanted, count: count) { rows, stride, pixels in
            for row in model.program.splits.keys {
                let values = UnsafeBufferPointer(start: rows + row * stride, count: pixels).lazy.filter(
                    \.isFinite)
                guard let low = values.min(), let high = values.max() else { continue }
                rangeOfRow.withLock { rangeOfRow in for end in [low, high] { rangeOfRow[row].include(end) } }
            }
        }
    }

    /// The features that are far outside their thresholds. A near miss does not count, because a small sample
    /// may be all water or all forest.
    public var misses: [Miss] {
        rangeOfRow.withLock { $0 }.sorted { $0.key < $1.key }.compactMap { row, values in
            guard let (feature, range) = model.program.splits[row], let thresholds = range else { return nil }
            let gap = max(
                thresholds.lowerBound - values.upperBound, values.lowerBound - thresholds.upperBound)
            let widths = [values, thresholds].map { $0.upperBound - $0.lowerBound }
            let magnitudes = [values, thresholds].map { max(abs($0.lowerBound), abs($0.upperBound)) }.sorted()
            let isOtherScale = magnitudes[0] > 0 && magnitudes[1] > 30 * magnitudes[0]
            guard gap > 0, isOtherScale || !widths.contains(0) && gap > widths[0] else { return nil }
            let name =
                row < model.signature.arguments
                ? model.signature.names?[row] ?? "argument \(row + 1)" : "transformed feature \(feature + 1)"
            return Miss(feature: name, values: values, thresholds: thresholds)
        }
    }
}
