import Foundation

/// A thread pool with a first-in, first-out queue, for work that blocks on a disk, the network or the CPU.
/// A thread is started when an item finds none that is free.
public final class WorkThreads<Item: Sendable>: Sendable {
    private struct State: Sendable {
        var waiting: [Item] = []
        var isClosed = false
        var threads: Set<Int> = []
        /// The threads that wait for a read or for memory.
        var blocked: Set<Int> = []
        /// The threads that have an item.
        var busy: Set<Int> = []
        var started = 0
    }

    private let state = Monitor(State())
    private let name: String
    private let load: QueueLoad
    private let concurrency: Int
    private let maxThreads: Int
    private let hasLowPriority: Bool
    private let work: @Sendable (_ next: () -> Item?) -> Void

    /// - Parameters:
    ///   - name: says in the metrics and in debuggers what the threads do.
    ///   - count: the number of items that run at a time, at least 1.
    ///   - hasLowPriority: lowers the threads' priority (a nice value of 5, setpriority(2)), so that pixel
    ///     work does not delay gossip.
    ///   - replacesBlocked: starts a new thread, up to a limit, for each that `Waits` reports as blocked.
    ///   - work: the loop of each thread, which calls `next` until it returns nil.
    public init(
        _ name: String, count: Int, hasLowPriority: Bool = false, replacesBlocked: Bool = false,
        work: @escaping @Sendable (_ next: () -> Item?) -> Void
    ) {
        self.name = name
        load = .named(name)
        concurrency = max(1, count)
        self.hasLowPriority = hasLowPriority
        self.work = work
        maxThreads = replacesBlocked ? 16 * concurrency + 32 : concurrency
    }

    private func startThreads() {
        func registerThread(_ state: inout State) -> Int? {
            guard !state.isClosed, state.threads.count < min(maxThreads, concurrency + state.blocked.count),
                state.waiting.count > state.threads.count - state.busy.count
            else { return nil }
            defer { state.started += 1 }
            return state.threads.insert(state.started).memberAfterInsert
        }
        while let number = state.withLock({ registerThread(&$0) }) {
            let thread = Thread { [self] in run(number) }
            thread.name = "arbutus \(name) \(number)"
            thread.stackSize = 4 << 20
            thread.start()
        }
    }

    private func run(_ number: Int) {
        // On Linux, the id 0 means the calling thread.
        if hasLowPriority { _ = setpriority(__priority_which_t(PRIO_PROCESS.rawValue), 0, 5) }
        Waits.observing { [self] wait in
            state.change {
                if wait != nil, $0.threads.contains(number) {
                    $0.blocked.insert(number)
                } else {
                    $0.blocked.remove(number)
                }
            }
            startThreads()
        } during: {
            var isBusy = false
            work {
                if isBusy { load.end() }
                let item = next(for: number)
                isBusy = item != nil
                if isBusy { load.begin() }
                return item
            }
            if isBusy { load.end() }
        }
        state.change { _ = ($0.threads.remove(number), $0.blocked.remove(number), $0.busy.remove(number)) }
    }

    /// The number of queued items.
    public var count: Int { state.withLock { $0.waiting.count } }

    /// Queues an item. Returns false if the pool is closed.
    @discardableResult
    public func add(_ item: Item) -> Bool {
        defer { startThreads() }
        return state.offer { state in
            guard !state.isClosed else { return false }
            state.waiting.append(item)
            load.add()
            return true
        }
    }

    /// Removes the matching items from the queue and returns them.
    public func remove(where matches: (Item) -> Bool) -> [Item] {
        state.withLock { state in
            let removed = state.waiting.filter(matches)
            state.waiting.removeAll(where: matches)
            load.add(-removed.count)
            return removed
        }
    }

    /// Stops accepting items. Returns the queued ones, which will not run.
    @discardableResult
    public func close() -> [Item] {
        state.change { state in
            state.isClosed = true
            load.add(-state.waiting.count)
            defer { state.waiting = [] }
            return state.waiting
        }
    }

    /// Waits until the threads have finished their current items after `close`. A thread that is stuck in a
    /// read is left behind.
    public func wait() { state.wait { $0.threads == $0.blocked ? () : nil } }

    private func next(for number: Int) -> Item? {
        state.wait { state -> Item?? in
            state.busy.remove(number)
            // A blocked thread that was replaced has resumed, so the pool has one thread too many.
            if state.threads.count > concurrency + state.blocked.count, !state.blocked.contains(number) {
                state.threads.remove(number)
                return .some(nil)
            }
            guard !state.waiting.isEmpty else { return state.isClosed ? .some(nil) : nil }
            state.busy.insert(number)
            return .some(state.waiting.removeFirst())
        }
    }
}
