import Basics
import Plans
import Synchronization
import Threads

/// The values of one time step of temporal resampling, such as a monthly mean, for a batch of blocks.
struct StepValues: Sendable {
    struct Block: Sendable {
        /// The pixel values, keyed by the node of the computation graph.
        var planes: [Int: SeriesStore.Plane] = [:]
        /// The `Reason` codes of the pixels, for each input of the graph.
        var reasons: [SeriesStore.Storage] = []
        var failures: [RasterError] = []
    }

    let store: SeriesStore
    let blocks: [Block]
    /// The errors that invalidate all values.
    var faults: [RasterError] = []

    fileprivate var isComplete: Bool { faults.isEmpty && blocks.allSatisfy(\.failures.isEmpty) }
}

/// Holds a time step that is computed once, by the first task that claims it.
final class StepSlot: Sendable {
    private enum State {
        case unclaimed, claimed
        case computed(StepValues)
    }

    private let state = Monitor(State.unclaimed)

    /// The values are nil until the step is computed.
    var values: StepValues? { state.withLock { if case .computed(let values) = $0 { values } else { nil } } }

    var isOpen: Bool { state.withLock { if case .unclaimed = $0 { true } else { false } } }

    /// Computes the step, unless another task has claimed it.
    ///
    /// - Parameter make: returns nil if it is cancelled, and the step can then be claimed again.
    /// - Returns: whether this call computed the step.
    func fill(_ make: () -> StepValues?) -> Bool {
        let didClaim = state.withLock { state in
            guard case .unclaimed = state else { return false }
            state = .claimed
            return true
        }
        guard didClaim else { return false }
        let values = make()
        state.change { $0 = values.map(State.computed) ?? .unclaimed }
        return values != nil
    }

    /// Waits a moment for the task that has claimed it.
    func wait() {
        _ = state.wait(atMost: .milliseconds(100)) { state -> Bool? in
            if case .claimed = state { nil } else { true }
        }
    }
}

/// Shares computed time steps between the tasks of different periods. A step stays in memory only while a
/// worker holds its slot, so old steps are freed as workers move on to later periods.
/// A node that steals a range of tasks recomputes only the first steps of that range.
final class StepCache: Sendable {
    struct Key: Hashable {
        let zone: Int?
        let blocks: [PixelWindow]
        let rows: Range<Int>?
        let step: TaskGraph.StepCacheKey
    }

    private struct Entry { weak var slot: StepSlot? }

    private let entries = Mutex<[Key: Entry]>([:])

    /// A step that could not be read gets a new slot: the next task tries again.
    func slots(for keys: [Key]) -> [StepSlot] {
        entries.withLock { entries in
            for (key, entry) in entries where entry.slot == nil { entries[key] = nil }
            return keys.map { key in
                if let known = entries[key]?.slot, known.values?.isComplete != false { return known }
                let slot = StepSlot()
                entries[key] = Entry(slot: slot)
                return slot
            }
        }
    }
}
