import Basics
import Plans
import Synchronization
import Threads

/// Keeps the coverage of fields for the later periods of a series, whose tasks have the same windows.
///
/// A full cache keeps what it has. Windows return in a cycle, so eviction would drop each before its turn.
/// A covered pixel takes about four bytes, and the cache at most a quarter of the memory.
final class CoverageCache: Sendable {
    private struct Key: Hashable {
        let zone: Int?
        let window: PixelWindow
    }

    private let limit: Int
    private let state = Mutex((entries: [Key: FieldCoverage](), bytes: 0))

    init(for plan: MosaicPlan) {
        limit =
            plan.makesTables && plan.mosaicCount > 1 ? MemoryBudget.shared.part(oneIn: 4, upTo: 1 << 30) : 0
        if limit > 0 { MemoryBudget.shared.onShortage(.blocks, of: self) { cache, _ in cache.removeAll() } }
    }

    deinit { removeAll() }

    /// Returns nil if the fields overlap too much for a `FieldCoverage`.
    func coverage(of fields: FieldOutlines, in task: MosaicTask) -> FieldCoverage? {
        let key = Key(zone: task.zone, window: task.window)
        if let known = state.withLock({ $0.entries[key] }) { return known }
        guard let new = FieldCoverage(of: fields, in: task) else { return nil }
        let spare = MemoryBudget.shared.spare
        state.withLock { state in
            guard state.entries[key] == nil, new.byteCount <= min(spare, limit - state.bytes) else { return }
            state.entries[key] = new
            state.bytes += new.byteCount
            MemoryBudget.shared.note(blocks: new.byteCount)
        }
        return new
    }

    private func removeAll() {
        MemoryBudget.shared.note(blocks: -state.withLock { exchange(&$0, with: ([:], 0)).bytes })
    }
}
