import CKernels
import Mosaic

/// The memory of a statistic that takes one date of a block after the other. One thread at a time.
struct FoldPlanes: Sendable {
    let fold: Sweep.Fold
    /// One for each operand.
    private let results: [PooledPlane<Float>]
    /// Where the statistic picks, these are the ranks.
    private let state: PooledPlane<Float>

    init(_ fold: Sweep.Fold, count: Int, from pool: BufferPool) {
        self.fold = fold
        results = fold.operands.map { _ in PooledPlane(count: count, of: fold.running.start, from: pool) }
        state = PooledPlane(count: count * fold.running.stateBytes / 4, of: 0, from: pool)
    }

    private var memory: Statistic.Running.Memory {
        (results[0].values, UnsafeMutableRawPointer(state.values), results[0].count)
    }

    /// Takes a row, if the planes have its operands and it wants that row.
    func add(_ planes: [Int: UnsafePointer<Float>], row: Int) {
        guard let values = planes[fold.operands[0]], let rank = fold.ranks[row] else { return }
        fold.running.add(values, rank, memory)
        for (node, result) in zip(fold.operands, results).dropFirst() {
            arb_follow(planes[node], state.values, rank, result.values, result.count)
        }
    }

    /// - Returns: the nodes that it gives, with their planes.
    func finish() -> [(Int, PooledPlane<Float>)] {
        fold.running.finish(memory)
        return fold.results.map { ($0.node, (results + [state])[$0.place]) }
    }
}
