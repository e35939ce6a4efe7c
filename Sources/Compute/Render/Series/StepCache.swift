import Mosaic
import Synchronization
import Threads

/// The values of one step in the blocks of a batch.
struct StepValues: Sendable {
    struct Block: Sendable {
        /// By their nodes.
        var planes: [Int: SeriesStore.Plane] = [:]
        /// Of each input.
        var reasons: [SeriesStore.Place] = []
        var failures: [RasterError] = []
    }

    let store: SeriesStore
    let blocks: [Block]
    /// Why none of it can be trusted.
    var faults: [RasterError] = []

    fileprivate var isWhole: Bool { faults.isEmpty && blocks.allSatisfy(\.failures.isEmpty) }
}

/// A step that is made once, by the first task that claims it.
final class StepSlot: Sendable {
    private enum State {
        case open, claimed
        case made(StepValues)
    }

    private let state = Monitor(State.open)

    /// nil until it is made.
    var values: StepValues? { state.withLock { if case .made(let values) = $0 { values } else { nil } } }

    var isOpen: Bool { state.withLock { if case .open = $0 { true } else { false } } }

    /// Makes the step, unless another task has claimed it.
    ///
    /// - Parameter make: gives nil when it is cancelled; the step is then open again.
    /// - Returns: whether this call has made it.
    func fill(_ make: () -> StepValues?) -> Bool {
        let isOurs = state.withLock { state in
            guard case .open = state else { return false }
            state = .claimed
            return true
        }
        guard isOurs else { return false }
        let values = make()
        state.change { $0 = values.map(State.made) ?? .open }
        return values != nil
    }

    /// Waits a moment for the task that has claimed it.
    func wait() {
        _ = state.wait(atMost: .milliseconds(100)) { state -> Bool? in
            if case .claimed = state { nil } else { true }
        }
    }
}

/// Finds the steps that the tasks of other periods have made, or are making. A step lasts while a worker
/// holds its slot, so the steps in memory slide along with the periods.
final class StepCache: Sendable {
    struct Key: Hashable {
        let zone: Int?
        let blocks: [PixelWindow]
        let rows: Range<Int>?
        let step: TaskGraph.StepName
    }

    private struct Entry { weak var slot: StepSlot? }

    private let entries = Mutex<[Key: Entry]>([:])

    /// A step that could not be read gets a new slot: the next task tries again.
    func slots(for keys: [Key]) -> [StepSlot] {
        entries.withLock { entries in
            for (key, entry) in entries where entry.slot == nil { entries[key] = nil }
            return keys.map { key in
                if let known = entries[key]?.slot, known.values?.isWhole != false { return known }
                let slot = StepSlot()
                entries[key] = Entry(slot: slot)
                return slot
            }
        }
    }
}
