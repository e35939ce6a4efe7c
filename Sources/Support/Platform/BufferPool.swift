import CKernels
import Foundation
import Synchronization
import Threads

/// A pool of large, reusable buffers. A new buffer costs a page fault for each 4 KB, and the general
/// allocator would fragment and keep far more memory than is in use (`LargeBuffers`).
package final class BufferPool: Sendable {
    /// A buffer from a pool. `@unchecked` is safe because one thread fills it, others then only read it, and
    /// it is returned after the last read.
    package struct Buffer: @unchecked Sendable {
        package let bytes: UnsafeMutableRawBufferPointer

        package init(bytes: UnsafeMutableRawBufferPointer) { self.bytes = bytes }
    }

    private struct State {
        var free: [Int: [Buffer]] = [:]
        /// The total bytes of used and free buffers.
        var held = 0 { didSet { if isCache { MemoryBudget.shared.note(blocks: held - oldValue) } } }
        /// Whether the pool's size is reported to the process's memory budget, as cached blocks.
        var isCache = false
        var slicesInUse = 0
        /// The huge pages that small buffers are sliced from, the unused bytes of the last page, and the free
        /// slices.
        var pages: [Buffer] = []
        var pageBytesLeft = 0
        var freeSlices: [Int: [Buffer]] = [:]

        /// Removes and returns all free buffers.
        mutating func dropFree() -> [Buffer] {
            let dropped = Array(free.values.joined())
            free = [:]
            held -= dropped.reduce(0) { $0 + $1.bytes.count }
            return dropped
        }
    }

    private let state = Mutex(State())
    private let limit: Int

    /// - Parameter limit: the total bytes of used and free buffers above which returned buffers are freed.
    /// - Parameter isCache: no reservation covers its memory, so it is reported to the budget.
    package init(limit: Int, isCache: Bool = false) {
        self.limit = limit
        state.withLock { $0.isCache = isCache }
    }

    /// Returns the buffers that nobody uses to the system.
    package func trim() {
        state.withLock { state in
            for buffer in state.dropFree() { buffer.bytes.deallocate() }
            guard state.slicesInUse == 0 else { return }
            for page in exchange(&state.pages, with: []) {
                state.held -= page.bytes.count
                free(page.bytes.baseAddress)
            }
            state.pageBytesLeft = 0
            state.freeSlices = [:]
        }
    }

    /// The total bytes of used and free buffers.
    package var held: Int { state.withLock { $0.held } }

    deinit { trim() }

    /// Returns an uninitialised buffer of `byteCount` bytes (at least 64), aligned to 64.
    package func take(_ byteCount: Int) -> UnsafeMutableRawBufferPointer {
        let byteCount = max(byteCount, 64)
        let (reused, dropped) = state.withLock { state in
            let reused = state.free[byteCount]?.popLast()
            if reused == nil { state.held += byteCount }
            return (reused, state.held > limit ? state.dropFree() : [])
        }
        for buffer in dropped { buffer.bytes.deallocate() }
        return reused?.bytes ?? .allocate(byteCount: byteCount, alignment: 64)
    }

    /// Returns a slice of a huge page, which causes far fewer page faults. Pages stay while any slice is in
    /// use, so this suits many buffers of few sizes. Returns nil for a large buffer, or if no further page
    /// fits.
    package func takeSlice(_ byteCount: Int) -> UnsafeMutableRawBufferPointer? {
        let page = 2 * Int(ARB_LARGE_PAGE)
        let size = (byteCount + 63) / 64 * 64
        guard size <= page / 8 else { return nil }
        return state.withLock { state -> Buffer? in
            state.slicesInUse += 1
            if let known = state.freeSlices[byteCount]?.popLast() { return known }
            if state.pageBytesLeft < size {
                guard state.held + page <= limit / 4 * 3, page <= MemoryBudget.shared.spare,
                    let start = arb_allocate_large(page)
                else {
                    state.slicesInUse -= 1
                    return nil
                }
                state.pages.append(Buffer(bytes: .init(start: start, count: page)))
                (state.pageBytesLeft, state.held) = (page, state.held + page)
            }
            defer { state.pageBytesLeft -= size }
            return state.pages.last.map {
                Buffer(bytes: .init(rebasing: $0.bytes.suffix(state.pageBytesLeft).prefix(byteCount)))
            }
        }?.bytes
    }

    package func recycle(slice: Buffer) {
        state.withLock {
            $0.freeSlices[slice.bytes.count, default: []].append(slice)
            $0.slicesInUse -= 1
        }
    }

    package func recycle(_ buffer: UnsafeMutableRawBufferPointer) {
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

    /// Returns an uninitialised buffer for `count` values, such as one band of a window.
    package func plane<Value: BitwiseCopyable>(
        _ type: Value.Type = Value.self, count: Int
    ) -> UnsafeMutablePointer<Value> {
        take(Self.sizeClass(count * MemoryLayout<Value>.stride)).bindMemory(to: type).baseAddress!
    }

    package func recycle<Value: BitwiseCopyable>(_ plane: UnsafeMutablePointer<Value>, count: Int) {
        let byteCount = Self.sizeClass(count * MemoryLayout<Value>.stride)
        recycle(UnsafeMutableRawBufferPointer(start: plane, count: byteCount))
    }

    /// Rounds a size up by at most a quarter. In zonal statistics, the window of each polygon has a slightly
    /// different size, so buffers could not be reused otherwise.
    private static func sizeClass(_ byteCount: Int) -> Int {
        let step = max(64, 1 << (Int.bitWidth - byteCount.leadingZeroBitCount - 3))
        return (max(byteCount, 1) + step - 1) / step * step
    }
}
