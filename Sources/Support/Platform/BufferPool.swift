import CKernels
import Foundation
import Synchronization
import Threads

/// Large buffers that are used again: the system takes a page fault for each 4 KB of a new one, and the
/// general allocator would scatter them and keep far more memory than is in use (`LargeBuffers`).
final class BufferPool: Sendable {
    /// Memory that somebody took from a pool. `@unchecked` stands for the pool's rule: one thread fills it,
    /// then others only read it, and it comes back when nobody does.
    struct Buffer: @unchecked Sendable { let bytes: UnsafeMutableRawBufferPointer }

    private struct State {
        var free: [Int: [Buffer]] = [:]
        /// Bytes handed out and kept.
        var held = 0 { didSet { if isCache { MemoryBudget.shared.note(blocks: held - oldValue) } } }
        var isCache = false
        var cutsInUse = 0
        /// Large pages that small buffers are cut from, the bytes that are left of the last, and the free
        /// cuts.
        var pages: [Buffer] = []
        var rest = 0
        var freeCuts: [Int: [Buffer]] = [:]

        /// Gives up all that nobody uses.
        mutating func dropFree() -> [Buffer] {
            let dropped = Array(free.values.joined())
            free = [:]
            held -= dropped.reduce(0) { $0 + $1.bytes.count }
            return dropped
        }
    }

    private let state = Mutex(State())
    private let limit: Int

    /// - Parameter limit: bytes handed out and kept together; above it nothing is kept.
    /// - Parameter isCache: no reservation covers its memory, so it is reported to the budget.
    init(limit: Int, isCache: Bool = false) {
        self.limit = limit
        state.withLock { $0.isCache = isCache }
    }

    /// Returns the buffers that nobody uses to the system.
    func trim() {
        state.withLock { state in
            for buffer in state.dropFree() { buffer.bytes.deallocate() }
            guard state.cutsInUse == 0 else { return }
            for page in exchange(&state.pages, with: []) {
                state.held -= page.bytes.count
                free(page.bytes.baseAddress)
            }
            (state.rest, state.freeCuts) = (0, [:])
        }
    }

    /// Bytes handed out and kept.
    var held: Int { state.withLock { $0.held } }

    deinit { trim() }

    /// A buffer of `byteCount` bytes or 64, aligned to 64; what it holds is left from its last use.
    func take(_ byteCount: Int) -> UnsafeMutableRawBufferPointer {
        let byteCount = max(byteCount, 64)
        let (reused, dropped) = state.withLock { state in
            let reused = state.free[byteCount]?.popLast()
            if reused == nil { state.held += byteCount }
            return (reused, state.held > limit ? state.dropFree() : [])
        }
        for buffer in dropped { buffer.bytes.deallocate() }
        return reused?.bytes ?? .allocate(byteCount: byteCount, alignment: 64)
    }

    /// A part of a large page, which costs a fraction of the faults. Pages stay while any part is in use, so
    /// this is for many buffers of few sizes. nil for a large buffer, and where pages have their share of the
    /// limit.
    func takeCut(_ byteCount: Int) -> UnsafeMutableRawBufferPointer? {
        let (page, size) = (2 * Int(ARB_LARGE_PAGE), (byteCount + 63) / 64 * 64)
        guard size <= page / 8 else { return nil }
        return state.withLock { state -> Buffer? in
            state.cutsInUse += 1
            if let known = state.freeCuts[byteCount]?.popLast() { return known }
            if state.rest < size {
                guard state.held + page <= limit / 4 * 3, page <= MemoryBudget.shared.spare,
                    let start = arb_allocate_large(page)
                else {
                    state.cutsInUse -= 1
                    return nil
                }
                state.pages.append(Buffer(bytes: .init(start: start, count: page)))
                (state.rest, state.held) = (page, state.held + page)
            }
            defer { state.rest -= size }
            return state.pages.last.map {
                Buffer(bytes: .init(rebasing: $0.bytes.suffix(state.rest).prefix(byteCount)))
            }
        }?.bytes
    }

    func give(cut: Buffer) {
        state.withLock {
            $0.freeCuts[cut.bytes.count, default: []].append(cut)
            $0.cutsInUse -= 1
        }
    }

    /// Takes a buffer back.
    func give(_ buffer: UnsafeMutableRawBufferPointer) {
        let given = Buffer(bytes: buffer)
        let isKept = state.withLock { state in
            guard state.held <= limit else {
                state.held -= given.bytes.count
                return false
            }
            state.free[given.bytes.count, default: []].append(given)
            return true
        }
        if !isKept { buffer.deallocate() }
    }

    /// A plane of `count` values, as `take(_:)`.
    func plane<Value: BitwiseCopyable>(
        _ type: Value.Type = Value.self, count: Int
    ) -> UnsafeMutablePointer<Value> {
        take(Self.sizeClass(count * MemoryLayout<Value>.stride)).bindMemory(to: type).baseAddress!
    }

    /// Takes back a plane of `count` values.
    func give<Value: BitwiseCopyable>(_ plane: UnsafeMutablePointer<Value>, count: Int) {
        let byteCount = Self.sizeClass(count * MemoryLayout<Value>.stride)
        give(UnsafeMutableRawBufferPointer(start: plane, count: byteCount))
    }

    /// Rounds a size up by at most a quarter. The windows around fields all differ a little, and could not
    /// share their planes otherwise.
    private static func sizeClass(_ byteCount: Int) -> Int {
        let step = max(64, 1 << (Int.bitWidth - byteCount.leadingZeroBitCount - 3))
        return (max(byteCount, 1) + step - 1) / step * step
    }
}

/// A plane that goes back to its pool when nobody has it any more. `@unchecked` stands for the rule that
/// threads write different pixels, or take turns.
final class PooledPlane<Value: BitwiseCopyable>: @unchecked Sendable {
    let values: UnsafeMutablePointer<Value>
    let count: Int
    private let pool: BufferPool

    /// - Parameter value: of all pixels; nil: whatever the memory holds.
    init(count: Int, of value: Value? = nil, from pool: BufferPool) {
        (self.count, self.pool) = (count, pool)
        values = pool.plane(count: count)
        if let value { values.initialize(repeating: value, count: count) }
    }

    deinit { pool.give(values, count: count) }
}
