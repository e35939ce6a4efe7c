import Synchronization

/// The memory limit of the process. Work reserves from it through a `MemoryAccount`, and caches use what is
/// left (Memory.md).
public final class MemoryBudget: Sendable {
    /// The budget of this process. It has no limit until a command sets one.
    public static let shared = MemoryBudget()

    private typealias Reclaimer = (isAlive: @Sendable () -> Bool, release: @Sendable (Double) -> Void)

    /// The order in which caches are evicted.
    public enum Tier: Sendable {
        /// Decoded blocks and spare buffers shrink by as much as is missing.
        case blocks
        /// Everything that no running work needs is dropped.
        case idle
    }

    /// The error for a refused reservation suggests a higher limit. It adds this much for the program and its
    /// caches, so that the suggestion is enough.
    private static let overheadBytes = 144 << 20

    private struct State {
        var ledger = MemoryLedger(limit: .max)
        var lastNumber = 0
        var lastMeasurement = ContinuousClock.now
        var lastEviction = ContinuousClock.now - .seconds(1)
    }

    private let state = Monitor(State())
    private let reclaimers = Mutex<[Tier: [Reclaimer]]>([:])
    private let limitBytes = Atomic(0)
    private let resident: @Sendable () -> Int
    private let releaseCode: @Sendable () -> Void

    init(
        resident: @escaping @Sendable () -> Int = { ResidentMemory.bytes() },
        releaseCode: @escaping @Sendable () -> Void = { ResidentMemory.releaseCode() }
    ) {
        self.resident = resident
        self.releaseCode = releaseCode
    }

    /// The limit in bytes, or nil if there is none.
    public var limit: Int? {
        if case let bytes = limitBytes.load(ordering: .relaxed), bytes > 0 { bytes } else { nil }
    }

    /// The most that one piece of work can reserve.
    public var capacity: Int { limit.map { $0 - MemoryLedger.programBytes } ?? .max }

    /// The bytes that running work has reserved.
    public var reserved: Int { state.withLock { $0.ledger.reserved } }

    /// Sets the limit. Call it once, before any work or cache exists.
    public func setLimit(_ bytes: Int) {
        state.withLock {
            $0.ledger = MemoryLedger(limit: bytes)
            // The first reservations may come before the next measurement is due.
            $0.ledger.updateBase(resident: resident())
        }
        limitBytes.store(bytes, ordering: .relaxed)
    }

    /// Returns the size of a cache that cannot shrink on demand: a part of the limit, up to `most` bytes.
    public func part(oneIn parts: Int, upTo most: Int) -> Int { min(most, (limit ?? .max) / parts) }

    // MARK: Caches

    /// Registers a cache for as long as it exists. `release` gets the fraction to give up, on any thread.
    public func onShortage<Cache: AnyObject & Sendable>(
        _ tier: Tier, of cache: Cache, _ release: @escaping @Sendable (Cache, Double) -> Void
    ) {
        guard limit != nil else { return }
        let new: Reclaimer = (
            { [weak cache] in cache != nil }, { [weak cache] in if let cache { release(cache, $0) } }
        )
        reclaimers.withLock { $0[tier] = $0[tier, default: []].filter { $0.isAlive() } + [new] }
    }

    /// Counts bytes that were allocated or, if negative, freed without a reservation.
    public func note(blocks: Int = 0, series: Int = 0) {
        guard limit != nil else { return }
        state.withLock {
            $0.ledger.blocks += blocks
            $0.ledger.series += series
        }
    }

    /// The bytes available to data that could also spill to disk. Some memory stays free for other work.
    public var spare: Int { limit.map { limit in withLedger { $0.free } - limit / 16 } ?? .max }

    /// Shrinks caches until `wanted` more bytes fit. The caller must not hold the lock of a cache.
    public func shrinkCaches(by wanted: Int = 0) {
        guard limit != nil, withLedger({ $0.free }) < wanted, !shrinkBlocks(for: wanted) else { return }
        if state.withLock({ .now - $0.lastEviction >= .seconds(1) }) { dropIdle() }
    }

    /// Evicts decoded blocks, and returns whether `wanted` bytes are free afterwards.
    private func shrinkBlocks(for wanted: Int) -> Bool {
        let fraction = withLedger { ledger in
            // Evicting a little more than is missing keeps evictions rare.
            let excess = min(
                wanted - ledger.free + ledger.blocks / 10, ledger.blocks - MemoryLedger.minBlockBytes)
            return Double(max(0, excess)) / Double(max(1, ledger.blocks))
        }
        for reclaimer in reclaimers.withLock({ $0[.blocks] ?? [] }) { reclaimer.release(fraction) }
        return withLedger(afresh: true) { $0.free } >= wanted
    }

    private func dropIdle() {
        state.withLock { $0.lastEviction = .now }
        for reclaimer in reclaimers.withLock({ $0[.idle] ?? [] }) { reclaimer.release(1) }
        for reclaimer in reclaimers.withLock({ $0[.blocks] ?? [] }) { reclaimer.release(0) }
        ResidentMemory.trim()
    }

    private func withLedger<Value: Sendable>(afresh: Bool = false, _ body: (inout MemoryLedger) -> Value)
        -> Value
    {
        state.withLock { state in
            if afresh || .now - state.lastMeasurement > .milliseconds(5) {
                state.ledger.updateBase(resident: resident())
                state.lastMeasurement = .now
            }
            return body(&state.ledger)
        }
    }

    // MARK: Accounts

    func nextNumber() -> Int {
        state.withLock {
            $0.lastNumber += 1
            return $0.lastNumber
        }
    }

    func change(_ body: (inout MemoryLedger) -> Void) { state.change { body(&$0.ledger) } }

    /// Returns a new account with these bytes, or nil if it would have to wait. Decoded blocks give way to
    /// it.
    func openIfFree(_ bytes: Int, helping task: Int) -> Int? {
        let number = nextNumber()
        return withLedger { ledger in
            guard ledger.requests.isEmpty,
                bytes <= ledger.free + max(0, ledger.blocks - MemoryLedger.minBlockBytes)
            else { return nil }
            ledger.accounts[number] = .init(kind: .task, bytes: bytes, parentAccount: task)
            return number
        }
    }

    /// Waits until an account may have more bytes.
    ///
    /// - Parameter shouldWait: is asked several times a second; false gives up.
    func reserve(_ bytes: Int, for purpose: String, in account: Int, shouldWait: () -> Bool)
        throws(MemoryShortage)
    {
        let request = MemoryLedger.Request(ticket: nextNumber(), account: account, bytes: bytes)
        change { $0.requests.append(request) }
        defer { change { $0.requests.removeAll { $0.ticket == request.ticket } } }
        var hasReclaimed = false
        var hasReleasedCode = false
        var isFirst = true
        while true {
            // Only numbers leave the lock, because a copy of the ledger would share its collections.
            let (verdict, held, taken, before) = withLedger(afresh: !isFirst) { ledger in
                let verdict = ledger.verdict(on: request, hasReclaimed: hasReclaimed)
                if verdict == .grant {
                    ledger.accounts[account]?.bytes += bytes
                    ledger.requests.removeAll { $0.ticket == request.ticket }
                }
                let held = ledger.accounts[account]?.bytes ?? 0
                return (verdict, held, ledger.limit - ledger.free, (ledger.reserved, ledger.requests.count))
            }
            hasReclaimed = false
            isFirst = false
            func shortage(_ kind: MemoryShortage.Kind) -> MemoryShortage {
                let used = kind == .tooLarge ? Self.overheadBytes + held : taken
                return MemoryShortage(
                    kind: kind, purpose: purpose, needed: used + bytes, limit: limit ?? .max)
            }
            switch verdict {
            case .grant: return
            case .refuse(.crowded) where !hasReleasedCode:
                // The code that earlier jobs have used can fill half of a small limit. Releasing it slows all
                // threads for a moment, so it is the last resort.
                releaseCode()
                hasReclaimed = true
                hasReleasedCode = true
            case .refuse(let kind): throw shortage(kind)
            case .reclaim:
                // If evicting blocks was enough, retry without setting `hasReclaimed`: another thread may
                // take the freed memory, and the other caches are still full.
                guard !shrinkBlocks(for: bytes) else { continue }
                dropIdle()
                hasReclaimed = true
            case .wait:
                guard shouldWait() else { throw shortage(.contended) }
                _ = state.wait(atMost: .milliseconds(500)) {
                    ($0.ledger.reserved, $0.ledger.requests.count) == before ? nil : true
                }
            }
        }
    }
}
