import CKernels
import Threads

/// The memory for series beyond what each worker has for itself. One for all jobs of a process.
///
/// Deep tasks borrow it in turn, so that one has enough where several would all go to the disk. It is handed
/// out in chunks as values come, and chunks are used again: the system clears new memory first, at a third of
/// the cost of decoding the values.
public final class SeriesMemory: Sendable {
    /// Bytes of series that a thread computes in one go, and so reads back from the disk at most.
    public static let sliceBytes = 16 << 20

    private struct State {
        var lent = 0
        /// Bytes of the chunks in use that count against the limit.
        var used = 0
        /// Chunks that were given back, by their size.
        var spare: [Int: [BufferPool.Buffer]] = [:]
        /// Tickets of those who wait, the first in front.
        var queue: [Int] = []
        var lastTicket = 0
        var lastAdvance = ContinuousClock.now

        /// Frees spare chunks of up to so many bytes together.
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

    /// - Parameter timeout: how long borrowers may stand still before nobody waits for them any more.
    public init(timeout: Duration = .seconds(30)) {
        self.timeout = timeout
        MemoryBudget.shared.onShortage(.blocks, of: self) { memory, _ in memory.trim() }
    }

    deinit { trim() }

    /// Waits for its turn and until `bytes` more stay within `limit`, or nothing is lent.
    ///
    /// - Parameter isCancelled: asked ten times a second while it waits.
    /// - Returns: the bytes to give back: none when it was cancelled, or the borrowers stand still.
    func borrow(_ bytes: Int, within limit: Int, isCancelled: () -> Bool) -> Int {
        let ticket = state.withLock { state in
            state.lastTicket += 1
            state.queue.append(state.lastTicket)
            return state.lastTicket
        }
        defer { state.change { $0.queue.removeAll { $0 == ticket } } }
        while true {
            let loan = state.wait(atMost: .milliseconds(100)) { state -> Int? in
                if state.queue.first == ticket, state.lent == 0 || state.lent + bytes <= limit {
                    (state.lent, state.lastAdvance) = (state.lent + bytes, .now)
                    return bytes
                }
                return state.lent > 0 && .now - state.lastAdvance > timeout ? 0 : nil
            }
            if let loan { return loan }
            if isCancelled() { return 0 }
        }
    }

    /// Has caches make room for a loan, and returns how much of it the process can afford.
    func affordable(_ bytes: Int) -> Int {
        var held: Int { state.withLock { $0.spare.reduce($0.used) { $0 + $1.key * $1.value.count } } }
        if held == 0, bytes > MemoryBudget.shared.spare { MemoryBudget.shared.relieve(by: bytes) }
        return min(bytes, max(0, held + min(bytes, MemoryBudget.shared.spare)))
    }

    /// A borrower got on with its work.
    func advanced() { state.withLock { $0.lastAdvance = .now } }

    /// Takes back what `borrow` has lent, and leaves the borrower nothing of it.
    func giveBack(_ loan: inout Int) {
        if loan > 0 { state.change { [loan] in $0.lent -= loan } }
        loan = 0
    }

    /// A chunk in large pages; nil where it would pass the limit.
    ///
    /// - Parameter limit: nil: the chunk is of a worker's own memory, and does not count.
    func take(_ bytes: Int, within limit: Int?) -> BufferPool.Buffer? {
        state.withLock { state in
            guard state.used + bytes <= limit ?? .max else { return nil }
            var chunk = state.spare[bytes]?.popLast()
            if chunk == nil {
                // Spare chunks of other sizes make room, so that all together stay within the limit.
                let spare = state.spare.reduce(0) { $0 + $1.key * $1.value.count }
                if let limit { state.free(state.used + bytes + spare - limit) }
                guard limit == nil || bytes <= MemoryBudget.shared.spare else { return nil }
                chunk = arb_allocate_large(bytes).map { .init(bytes: .init(start: $0, count: bytes)) }
                if chunk != nil { MemoryBudget.shared.note(series: bytes) }
            }
            if chunk != nil, limit != nil { state.used += bytes }
            return chunk
        }
    }

    /// Takes a chunk back.
    func give(_ chunk: BufferPool.Buffer, wasCounted: Bool) {
        state.withLock { state in
            if wasCounted { state.used -= chunk.bytes.count }
            state.spare[chunk.bytes.count, default: []].append(chunk)
        }
    }

    /// Returns the spare chunks to the system.
    func trim() { state.withLock { $0.free(.max) } }
}
