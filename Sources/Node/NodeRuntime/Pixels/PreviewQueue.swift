import Basics
import Blobs
import Cluster
import Engine
import NodeWork
import Platform
import Previews
import Synchronization
import Threads
import Transfers

/// Runs a node's previews on threads of their own, which have priority over the workers of jobs. It cancels
/// those that nobody waits for, and frees their caches when they are old or unused.
final class PreviewQueue: Sendable {
    /// The most previews that wait or run.
    private static let maxPending = 64
    /// After this time, catalogues and servers are asked again.
    private static let maxCacheAge = Duration.seconds(600)
    private static let maxIdleTime = Duration.seconds(300)

    /// A preview fails if a read has been blocked for this long. Servers and other nodes may just be slow.
    private static let diskTimeout = Duration.seconds(10)
    private static let networkTimeout = Duration.seconds(60)

    private struct Pending {
        let owner: String
        let session: String?
        let stop = StopSignal()
    }

    private struct State {
        var pending: [Pending] = []
        var cache: (value: PreviewCache, began: NodeClock.Instant)?
        var startedCount = 0
    }

    private let shell: JobShell
    private let threads = TransferQueue(atOnce: 4)
    private let state = Mutex(State())

    init(_ shell: JobShell) { self.shell = shell }

    /// Runs a preview, after cancelling the user's earlier ones of the same session.
    ///
    /// - Parameter work: is called again with a smaller view if the node's memory is too small.
    /// - Throws: `JobCancelled`, `PreviewRefusal`, and what `work` throws.
    func run<Value: Sendable>(
        for owner: String, view: PreviewView,
        _ work: @escaping @Sendable (PreviewView, PreviewCache, StopSignal) throws -> Value
    ) async throws -> Value {
        let pending = Pending(owner: owner, session: view.session)
        let stop = pending.stop
        let cache = try begin(pending)
        let meter = TaskMeter()
        defer {
            end(pending)
            shell.post(.previewed(owner: owner, .milliseconds(Int(meter.cpuSeconds * 1000))))
        }
        let isStopped = { @Sendable in stop.isSet }
        @Sendable func compute(_ view: PreviewView) throws -> Value {
            guard !stop.isSet else { throw JobCancelled() }
            do {
                return try MemoryAccount.run(.preparation, isStopped: isStopped) {
                    try meter.measuring { try work(view, cache, stop) }
                }
            } catch let shortage as MemoryShortage where shortage.kind != .contended {
                guard let smaller = view.halved else { throw shortage }
                return try compute(smaller)
            } catch { throw stop.isSet ? JobCancelled() : error }
        }
        // The first outcome counts, because a thread in a hung read may never deliver its own.
        let (outcomes, sink) = AsyncStream<Result<Value, any Error>>.makeStream()
        let watch = watchReads { sink.yield(.failure(PreviewRefusal.hangs($0))) }
        let isQueued = threads.add {
            sink.yield(Result { try Waits.observing(job: stop, watch) { try compute(view) } })
        }
        defer { stop.set() }
        guard isQueued, let outcome = await outcomes.first(where: { _ in true }) else { throw JobCancelled() }
        return try outcome.get()
    }

    /// Returns an observer of a thread's waits, which calls `giveUp` with the source of a read that hangs.
    private func watchReads(giveUp: @escaping @Sendable (String) -> Void) -> @Sendable (Wait?) -> Void {
        let reports = Monitor(0)
        return { [clock = shell.resources.clock] wait in
            let number = reports.withLock {
                $0 += 1
                return $0
            }
            guard case .read(let source)? = wait else { return }
            clock.after(source.hasPrefix("/") ? Self.diskTimeout : Self.networkTimeout) {
                if reports.withLock({ $0 }) == number { giveUp(source) }
            }
        }
    }

    func shutDown() {
        for pending in state.withLock({ $0.pending }) { pending.stop.set() }
        // The dropped previews find their signal set, and only answer their clients.
        for dropped in threads.close() { dropped() }
    }

    private func begin(_ new: Pending) throws -> PreviewCache {
        let resources = shell.resources
        let now = resources.clock.now
        return try state.withLock { state in
            for old in state.pending
            where new.session != nil && (old.owner, old.session) == (new.owner, new.session) {
                old.stop.set()
            }
            guard state.pending.count < Self.maxPending else { throw PreviewRefusal.busy }
            state.pending.append(new)
            state.startedCount += 1
            if let cache = state.cache, now - cache.began < Self.maxCacheAge { return cache.value }
            let cache = PreviewCache(limits: resources.limits, spillFolder: resources.store.folder)
            state.cache = (cache, now)
            return cache
        }
    }

    private func end(_ ended: Pending) {
        let count = state.withLock { state in
            state.pending.removeAll { $0.stop === ended.stop }
            return state.startedCount
        }
        shell.resources.clock.after(Self.maxIdleTime) { [weak self] in
            _ = self?.state.withLock { $0.startedCount == count ? $0.cache.take() : nil }
        }
    }
}
