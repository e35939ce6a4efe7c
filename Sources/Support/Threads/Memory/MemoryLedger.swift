/// Decides which memory requests are granted, from the existing reservations and the measured size of the
/// process (Memory.md).
struct MemoryLedger: Sendable {
    /// The state of one piece of work.
    struct Account: Sendable {
        let kind: WorkKind
        var bytes = 0
        /// The work is blocked in a read, maybe for ever, so it neither grows nor ends.
        var isSuspended = false
        /// The account of the task that this thread helps, if it is a helper thread.
        var parentAccount: Int?
    }

    struct Request: Sendable {
        /// The request's number in order of arrival.
        let ticket: Int
        let account: Int
        let bytes: Int
    }

    enum Verdict: Equatable, Sendable {
        case grant
        case wait
        /// Emptying caches may help.
        case reclaim
        case refuse(MemoryShortage.Kind)
    }

    /// The least that the program and its libraries take once they have worked on a job.
    static let programBytes = 80 << 20
    /// Decoded blocks always get this much, or neighbouring tasks would decode them again and again.
    static let minBlockBytes = 32 << 20

    let limit: Int
    /// Accounts are numbered in the order of their creation.
    var accounts: [Int: Account] = [:]
    var requests: [Request] = []
    /// The bytes of decoded blocks, which can be dropped at any time.
    var blocks = 0
    /// The bytes of time series, which stay until their task ends.
    var series = 0
    /// The estimated size of everything else: the program, plans, libraries and small caches.
    private(set) var base = 0

    init(limit: Int) { self.limit = limit }

    var reserved: Int { accounts.values.reduce(0) { $0 + ($1.isSuspended ? 0 : $1.bytes) } }

    /// The unreserved bytes, which are negative if the process may outgrow its limit.
    var free: Int { limit - base - reserved - series - max(blocks, Self.minBlockBytes) }

    mutating func suspend(_ number: Int, _ isSuspended: Bool) {
        for (other, account) in accounts where other == number || account.parentAccount == number {
            accounts[other]?.isSuspended = isSuspended
        }
    }

    /// Corrects `base` from the resident size. Anything from none to all of the reserved bytes may be in use,
    /// so the measurement gives only a lower and an upper bound.
    mutating func updateBase(resident: Int) {
        let unaccounted = max(0, resident - blocks - series)
        base = min(max(base, unaccounted - reserved), unaccounted)
    }

    /// - Parameter hasReclaimed: the caches have just been emptied.
    func verdict(on request: Request, hasReclaimed: Bool) -> Verdict {
        let ownBytes = accounts[request.account]?.bytes ?? 0
        guard Self.programBytes + ownBytes + request.bytes <= limit else { return .refuse(.tooLarge) }
        if requests.reduce(0, { $0 + $1.bytes }) <= free { return .grant }
        let waiting = Set(requests.map(\.account))
        let waitingWithMemory = waiting.filter { accounts[$0]?.bytes ?? 0 > 0 }
        let running = accounts.filter { $1.bytes > 0 && !$1.isSuspended && !waiting.contains($0) }.values
        let taskBytes = running.reduce(0) { $0 + ($1.kind == .task ? $1.bytes : 0) }
        let available = limit - Self.programBytes - Self.minBlockBytes - reserved
        // Work that already holds memory goes first. A request may be overtaken only while it has to wait for
        // long-running work anyway.
        let mustQueue =
            ownBytes == 0
            && requests.contains { other in
                (other.ticket < request.ticket || waitingWithMemory.contains(other.account))
                    && (running.allSatisfy { $0.kind == .task }
                        || taskBytes > 0 && other.bytes <= available + taskBytes)
            }
        if mustQueue { return .wait }
        if request.bytes <= free { return .grant }
        if !hasReclaimed, running.isEmpty || request.bytes <= available { return .reclaim }
        guard running.isEmpty,
            !requests.contains(where: { waitingWithMemory.contains($0.account) && $0.bytes <= free })
        else { return .wait }
        // No running work will free memory. If several accounts are deadlocked, the youngest restarts.
        guard waitingWithMemory.count < 2 else {
            return waitingWithMemory.max() == request.account ? .refuse(.contended) : .wait
        }
        // Reservations are upper estimates, so work that is alone may pass the limit a little.
        let fits = base + reserved + series + blocks + request.bytes <= limit + limit / 10
        return fits || accounts[request.account]?.kind != .preparation ? .grant : .refuse(.crowded)
    }
}

/// What a piece of work is, as far as that matters for its memory.
public enum WorkKind: Sendable {
    /// A task ends soon. Its plan has shown that it fits, so it always runs once it is alone.
    case task
    /// An assembly fits for the same reason, but may take long.
    case assembly
    /// Memory for planning or decoding. Its size is not known in advance, so a later request for more may be
    /// refused.
    case preparation
}
