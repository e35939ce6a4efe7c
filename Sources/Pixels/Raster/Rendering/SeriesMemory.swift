import CKernels
import Glibc
import Threads

/// Memory for the series of a sweep, in large pages: the system would take longer to hand out small ones than
/// the values take to compute. `@unchecked` stands for the rule of `SeriesStack`.
final class StackMemory: @unchecked Sendable {
    let floats: UnsafeMutablePointer<Float>
    let count: Int

    init(floats count: Int) {
        guard let start = arb_allocate_large(4 * count) else {
            preconditionFailure("no memory for \(count) values")
        }
        (floats, self.count) = (start.bindMemory(to: Float.self, capacity: count), count)
    }

    deinit { free(floats) }
}

/// The memory that deep tasks borrow in turn, beyond what each worker has for itself. One for all jobs of a
/// process.
public final class SeriesMemory: Sendable {
    /// The right to so many bytes.
    struct Loan: Sendable {
        var bytes = 0
        /// What an earlier task has taken under it. The system clears new memory first, at a third of the
        /// cost of decoding the values.
        var memory: StackMemory?

        mutating func room(floats: Int) -> StackMemory {
            if let memory, memory.count >= floats { return memory }
            memory = nil
            let larger = StackMemory(floats: floats)
            memory = larger
            return larger
        }
    }

    private struct State {
        var lent = 0
        /// Loans that were given back.
        var spare: [Loan] = []
        /// Tickets of those who wait, the first in front.
        var queue: [Int] = []
        var lastTicket = 0
        var lastAdvance = ContinuousClock.now

        /// A spare loan that is large enough, or a new one for which the spare ones make room.
        mutating func lend(_ bytes: Int, within limit: Int) -> Loan {
            let fitting = spare.firstIndex { $0.bytes >= bytes && lent + $0.bytes <= limit }
            let loan = fitting.map { spare.remove(at: $0) } ?? Loan(bytes: bytes)
            (lent, lastAdvance) = (lent + loan.bytes, .now)
            while !spare.isEmpty, spare.reduce(lent, { $0 + $1.bytes }) > limit { spare.removeLast() }
            return loan
        }
    }

    private let state = Monitor(State())
    private let timeout: Duration

    /// - Parameter patience: how long borrowers may stand still before nobody waits for them any more.
    public init(timeout: Duration = .seconds(30)) { self.timeout = timeout }

    /// Waits for its turn and until `bytes` more stay within `limit`, or nothing is lent.
    ///
    /// - Parameter isCancelled: asked ten times a second while it waits.
    /// - Returns: what has to be given back: no bytes when it was cancelled, or those who have the memory
    ///   stand still.
    func borrow(_ bytes: Int, within limit: Int, isCancelled: () -> Bool) -> Loan {
        guard bytes > 0 else { return Loan() }
        let ticket = state.withLock { state in
            state.lastTicket += 1
            state.queue.append(state.lastTicket)
            return state.lastTicket
        }
        defer { state.change { $0.queue.removeAll { $0 == ticket } } }
        while true {
            let loan = state.wait(atMost: .milliseconds(100)) { state -> Loan? in
                if state.queue.first == ticket, state.lent == 0 || state.lent + bytes <= limit {
                    return state.lend(bytes, within: limit)
                }
                return state.lent > 0 && .now - state.lastAdvance > timeout ? Loan() : nil
            }
            if let loan { return loan }
            if isCancelled() { return Loan() }
        }
    }

    /// A borrower got on with its work.
    func advanced() { state.withLock { $0.lastAdvance = .now } }

    /// Takes back what `borrow` has lent, and leaves the borrower nothing of it.
    func giveBack(_ loan: inout Loan) {
        guard loan.bytes > 0 else {
            loan = Loan()
            return
        }
        state.change { state in
            state.lent -= loan.bytes
            if loan.memory != nil { state.spare.append(loan) }
            loan = Loan()
        }
    }

    /// Returns to the system what nobody has borrowed.
    func trim() { state.withLock { $0.spare = [] } }
}
