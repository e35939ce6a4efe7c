import CKernels
import Platform
import Threads

/// A pool of memory for pixel time series that exceed a worker's own allowance. All jobs of a process share
/// it.
///
/// Tasks with many scenes borrow from it in turn, so that one has enough instead of all spilling to disk.
/// Chunks are allocated on demand and reused, because the kernel zeroes new memory at a third of the cost of
/// decoding the values.
public final class SeriesMemory: Sendable {
    /// The most bytes of time series that a thread computes, or reads back from disk, at once.
    public static let sliceBytes = 16 << 20

    private struct State {
        var lentBytes = 0
        /// Bytes of the chunks in use that count against the limit.
        var usedBytes = 0
        /// Chunks that were given back, by their size.
        var spare: [Int: [BufferPool.Buffer]] = [:]
        /// The ticket numbers of the waiting tasks, oldest first.
        var queue: [Int] = []
        var lastTicket = 0
        var lastProgress = ContinuousClock.now

        /// Frees spare chunks of at most `bytes` in total.
        mutating func free(_ bytes: Int) {
            var left = bytes
            for size in spare.keys.sorted(by: >) {
                while left >= size, let chunk = spare[size]?.popLast() {
                    chunk.bytes.deallocate()
                    left -= size
                    MemoryBudget.shared.note(series: -size)
                }
            }
        }
    }

    private let state = Monitor(State())
    private let timeout: Duration

    /// - Parameter timeout: how long borrowers may make no progress before other tasks stop waiting for them.
    public init(timeout: Duration = .seconds(30)) {
        self.timeout = timeout
        MemoryBudget.shared.onShortage(.blocks, of: self) { memory, _ in memory.trim() }
    }

    deinit { trim() }

    /// Waits for the caller's turn, and until the loan fits within `limit` or no other loan is outstanding.
    ///
    /// - Parameter isCancelled: is polled ten times a second during the wait.
    /// - Returns: the bytes borrowed, or 0 if the wait was cancelled or the other borrowers make no progress.
    func borrow(_ bytes: Int, within limit: Int, isCancelled: () -> Bool) -> Int {
        let ticket = state.withLock { state in
            state.lastTicket += 1
            state.queue.append(state.lastTicket)
            return state.lastTicket
        }
        defer { state.change { $0.queue.removeAll { $0 == ticket } } }
        while true {
            let loan = state.wait(atMost: .milliseconds(100)) { state -> Int? in
                if state.queue.first == ticket, state.lentBytes == 0 || state.lentBytes + bytes <= limit {
                    state.lentBytes += bytes
                    state.lastProgress = .now
                    return bytes
                }
                return state.lentBytes > 0 && .now - state.lastProgress > timeout ? 0 : nil
            }
            if let loan { return loan }
            if isCancelled() { return 0 }
        }
    }

    /// Shrinks caches to free memory for a loan, and returns how much of the loan the process can afford.
    func affordable(_ bytes: Int) -> Int {
        var allocatedBytes: Int {
            state.withLock { $0.spare.reduce($0.usedBytes) { $0 + $1.key * $1.value.count } }
        }
        if allocatedBytes == 0, bytes > MemoryBudget.shared.spare {
            MemoryBudget.shared.shrinkCaches(by: bytes)
        }
        return min(bytes, max(0, allocatedBytes + min(bytes, MemoryBudget.shared.spare)))
    }

    /// Records that a borrower has made progress.
    func noteProgress() { state.withLock { $0.lastProgress = .now } }

    /// Returns a loan to the pool, and sets it to 0.
    func giveBack(_ loan: inout Int) {
        if loan > 0 { state.change { [loan] in $0.lentBytes -= loan } }
        loan = 0
    }

    /// Returns a chunk backed by huge pages, or nil if it would exceed the limit.
    ///
    /// - Parameter limit: is nil if the chunk belongs to a worker's own allowance, and is not counted.
    func takeChunk(_ bytes: Int, within limit: Int?) -> BufferPool.Buffer? {
        state.withLock { state in
            guard state.usedBytes + bytes <= limit ?? .max else { return nil }
            var chunk = state.spare[bytes]?.popLast()
            if chunk == nil {
                // Free spare chunks of other sizes, so that the total stays within the limit.
                let spare = state.spare.reduce(0) { $0 + $1.key * $1.value.count }
                if let limit { state.free(state.usedBytes + bytes + spare - limit) }
                guard limit == nil || bytes <= MemoryBudget.shared.spare else { return nil }
                chunk = arb_allocate_large(bytes).map { .init(bytes: .init(start: $0, count: bytes)) }
                if chunk != nil { MemoryBudget.shared.note(series: bytes) }
            }
            if chunk != nil, limit != nil { state.usedBytes += bytes }
            return chunk
        }
    }

    /// Takes a chunk back.
    func returnChunk(_ chunk: BufferPool.Buffer, wasCounted: Bool) {
        state.withLock { state in
            if wasCounted { state.usedBytes -= chunk.bytes.count }
            state.spare[chunk.bytes.count, default: []].append(chunk)
        }
    }

    /// Returns the spare chunks to the system.
    func trim() { state.withLock { $0.free(.max) } }
}
