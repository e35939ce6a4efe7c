import Basics
import Files
import Synchronization
import Threads

/// Runs planning steps in parallel, and reports their progress.
public struct PlanningWork: Sendable {
    let threads: Int
    public let progress: @Sendable (PlanningProgress) throws -> Void
    /// The nodes that can help, or nil if this process plans alone.
    public var helpers: (any PlanningPeers)?
    public var cache: DescriptionCache?
    /// Whether the cached headers of a catalogue's files are used without asking their servers.
    public var trustsItems = false
    /// This callback receives the scenes' files, such as the assets of items, before they are opened.
    public var willRead: (@Sendable ([String]) -> Void)?

    /// - Parameters:
    ///   - threads: the thread count for local scenes. Remote scenes use their host's connection limit.
    ///   - progress: a callback from any thread. An error that it throws aborts planning.
    public init(threads: Int = 1, progress: @escaping @Sendable (PlanningProgress) throws -> Void = { _ in })
    {
        self.threads = threads
        self.progress = progress
    }

    /// Runs independent reads, at the same time if they wait for a server.
    ///
    /// - Parameter addresses: the files that are read.
    package static func overlap(_ reads: [@Sendable () throws -> Void], of addresses: [String]) throws {
        for result in try PlanningWork().map(reads, as: .checking, reading: addresses, { try $0() }) {
            try result.get()
        }
    }

    /// Applies `body` to the items in parallel, and returns the results in their order.
    ///
    /// - Parameter addresses: the files that `body` reads.
    /// - Throws: what `progress` throws; the error of a source that cannot be reached, where reads are
    ///   watched.
    func map<Item: Sendable, Value: Sendable>(
        _ items: [Item], as step: PlanningProgress.Step, reading addresses: some Sequence<String>,
        _ body: @escaping @Sendable (Item) throws -> Value
    ) throws -> [Result<Value, any Error>] {
        let state = Mutex<(done: Int, abortError: (any Error)?)>((0, nil))
        let count = max(threads, ServerReads.shared.connections(for: addresses) ?? 1)
        let watch = ReadWatch.current
        let results = items.parallelMap(threads: count) { item -> (Result<Value, any Error>, ReadWatch) in
            let itemWatch = ReadWatch(began: watch?.began ?? .now)
            if let abortError = state.withLock({ $0.abortError }) { return (.failure(abortError), itemWatch) }
            let result = Result { try watch == nil ? body(item) : itemWatch.watching { try body(item) } }
            // A transient failure ends this attempt: further files would wait for the same source.
            let transient = itemWatch.faults.filter { $0.error.failure?.isTransient == true }
            state.withLock { state in
                if let fault = transient.first(where: \.isThrown) ?? transient.first {
                    state.abortError = state.abortError ?? fault.error
                    return
                }
                state.done += 1
                do {
                    try progress(PlanningProgress(step: step, done: state.done, total: items.count))
                } catch { state.abortError = error }
            }
            return (result, itemWatch)
        }
        for (_, itemWatch) in results { watch?.add(itemWatch) }
        if let abortError = state.withLock({ $0.abortError }) { throw abortError }
        return results.map(\.0)
    }
}
