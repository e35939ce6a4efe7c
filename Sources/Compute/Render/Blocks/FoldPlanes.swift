import CKernels
import Plans
import Platform
import Requests

/// The per-pixel accumulators of a fold: a statistic, such as a sum or maximum, that is updated one date at a
/// time. It is not thread-safe.
struct FoldPlanes: Sendable {
    let fold: Sweep.Fold
    /// The result plane of each operand.
    private let results: [PooledPlane<Float>]
    /// The statistic's working state. If it selects a date, this holds the rank of that date.
    private let state: PooledPlane<Float>
    /// The ranges of pixels to compute.
    private let spans: [Range<Int>]
    /// Whether the result is a copy of the only scene, which needs no state.
    private let isCopy: Bool
    private var hasDate = false

    init(_ fold: Sweep.Fold, count: Int, hasOneScene: Bool, sparse: SparsePixels?, from pool: BufferPool) {
        self.fold = fold
        isCopy =
            hasOneScene && fold.running.picksValue && fold.operands.count == 1
            && fold.results.allSatisfy { $0.operand == 0 }
        spans = sparse?.spans ?? [0..<count]
        results = fold.operands.map { _ in PooledPlane(count: count, from: pool) }
        state = PooledPlane(count: count * fold.running.stateBytes / 4, from: pool)
        if !isCopy { clear() }
    }

    private func clear() {
        for span in spans {
            for result in results {
                (result.values + span.lowerBound).initialize(repeating: fold.running.start, count: span.count)
            }
            (state.values + span.lowerBound * fold.running.stateBytes / 4).initialize(
                repeating: 0, count: span.count * fold.running.stateBytes / 4)
        }
    }

    private func memory(of span: Range<Int>) -> Statistic.Running.Memory {
        (
            results[0].values + span.lowerBound,
            UnsafeMutableRawPointer(state.values) + span.lowerBound * fold.running.stateBytes, span.count
        )
    }

    /// Adds the date with index `row`, if the statistic includes it and `planes` has its operands.
    mutating func add(_ planes: [Int: UnsafePointer<Float>], row: Int) {
        guard let values = planes[fold.operands[0]], let rank = fold.ranks[row] else { return }
        hasDate = true
        guard !isCopy else {
            for span in spans {
                memory(of: span).result.update(from: values + span.lowerBound, count: span.count)
            }
            return
        }
        for span in spans { fold.running.add(values + span.lowerBound, rank, memory(of: span)) }
        for (node, result) in zip(fold.operands, results).dropFirst() {
            for span in spans {
                let first = span.lowerBound
                arb_follow(
                    planes[node]?.advanced(by: first), state.values + first, rank, result.values + first,
                    span.count)
            }
        }
    }

    /// - Returns: the graph nodes that the statistic computes, with their planes.
    func finish() -> [(Int, PooledPlane<Float>)] {
        if isCopy, !hasDate { clear() }
        for span in spans { fold.running.finish(memory(of: span)) }
        return fold.results.map { ($0.node, (results + [state])[$0.operand]) }
    }
}
