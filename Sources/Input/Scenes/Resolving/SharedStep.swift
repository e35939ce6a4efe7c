import Basics
import Files
import Foundation
import Threads

/// Distributes the items of one step of planning a job, such as the scenes to open, over the cluster in
/// batches. The results and their order are the same as if `local` had processed all items on this node.
struct SharedStep<Item: Sendable, Value: Sendable>: Sendable {
    typealias Results = [Result<Value, any Error>]

    let step: PlanningProgress.Step
    let items: [Item]
    /// Returns the reader and one address of an item, or nil if only this node should do it.
    let location: @Sendable (Item) -> (files: SceneFiles, address: String)?
    /// Processes items on this node.
    let local: @Sendable ([Item], PlanningWork) throws -> Results
    let batch: @Sendable ([Item]) -> PlanningBatch
    /// Returns the value of each item, or nil for those that this node has to repeat.
    let values: @Sendable (PlanningBatch.Answer, [Item]) -> [Value?]?

    private struct State: Sendable {
        var queue: BatchQueue
        var results: [Result<Value, any Error>?]
        var done = 0
        /// Another node's progress within the step's only batch, which may be a folder of thousands of
        /// scenes.
        var helperProgress: PlanningProgress?
        var isOver = false

        mutating func store(_ outcomes: [Result<Value, any Error>?], at indices: [Int]) {
            for (index, result) in zip(indices, outcomes) where result != nil {
                results[index] = result
                done += 1
            }
        }
    }

    /// - Throws: what `local` throws, and an error that aborts `work`.
    func run(by work: PlanningWork) throws -> Results {
        guard let helpers = work.helpers else { return try local(items, work) }
        var itemsByProvider: [String?: [Int]] = [:]
        var lastHelpers: [Int: String] = [:]
        for (index, item) in items.enumerated() {
            // Skip a node's disk that the request names directly, as that node has not confirmed that it
            // shares the path.
            guard let (files, path) = location(item), files.disk == nil || files.disk?.source != nil,
                Location(path).fileSystem != .job
            else {
                continue
            }
            itemsByProvider[files.disk?.node, default: []].append(index)
            lastHelpers[index] = files.lastHelper(of: path)
        }
        let queue = BatchQueue(itemsByProvider, nodes: helpers.nodes, lastHelpers: lastHelpers)
        guard !queue.batches.isEmpty else { return try local(items, work) }
        let state = Monitor(State(queue: queue, results: items.map { _ in nil }))
        defer { state.change { $0.isOver = true } }
        // A second request keeps a helper busy while its answer to the first is on the way.
        for node in queue.helpers + (queue.batches.count > 2 * queue.helpers.count ? queue.helpers : []) {
            let thread = Thread { [watch = ReadWatch.current] in sendBatches(node, helpers, state, watch) }
            thread.stackSize = 4 << 20
            thread.start()
        }
        try runLocalBatches(state, work)
        return state.withLock { $0.results.compactMap(\.self) }
    }

    private func runLocalBatches(_ state: Monitor<State>, _ work: PlanningWork) throws {
        let report = { @Sendable (more: Int) in
            try work.progress(
                state.withLock {
                    $0.helperProgress
                        ?? PlanningProgress(
                            step: step, done: min(items.count, $0.done + more), total: items.count)
                })
        }
        let localWork = PlanningWork(threads: work.threads) { try report($0.step == step ? $0.done : 0) }
        func perform(_ indices: [Int]) throws {
            let outcomes = try local(indices.map { items[$0] }, localWork)
            state.withLock { $0.store(outcomes, at: indices) }
        }
        // A helper's first batch includes its connection and its start of GDAL.
        var helperTimeout = Duration.seconds(state.withLock { $0.queue.delegatesAll } ? 4 : 1)
        while !state.withLock({ $0.queue.isFinished }) {
            try report(0)
            let indices = state.wait(atMost: .milliseconds(250)) { [helperTimeout] state -> [Int]? in
                if let next = state.queue.takeLocal(lateIfBefore: .now - helperTimeout) {
                    return state.queue.batches[next].items
                }
                return state.queue.isFinished ? [] : nil
            }
            if let indices {
                helperTimeout = max(helperTimeout, try ContinuousClock().measure { try perform(indices) } * 3)
            }
        }
        try perform(
            state.change { state in
                state.isOver = true
                state.helperProgress = nil
                return items.indices.filter { state.results[$0] == nil }
            })
    }

    /// Gives a helper one batch after the other, until the step is over.
    private func sendBatches(
        _ node: String, _ helpers: any PlanningPeers, _ state: Monitor<State>, _ watch: ReadWatch?
    ) {
        func next() -> Int? {
            state.wait { state -> Int?? in
                state.isOver ? .some(nil) : state.queue.take(for: node, now: .now).map(Optional.some)
            }
        }
        while let number = next() {
            let queued = state.withLock { $0.queue.batches[number] }
            let outcomes = runRemotely(node, for: queued, helpers, watch) { progress in
                state.withLock { state in
                    if state.queue.batches.count == 1, !state.isOver { state.helperProgress = progress }
                    return !state.isOver
                }
            }
            state.change { state in
                guard let outcomes else { return state.queue.fail(number, on: node) }
                if state.queue.finish(number), !state.isOver {
                    state.store(outcomes.map { $0.map(Result.success) }, at: queued.items)
                }
            }
        }
    }

    private func runRemotely(
        _ node: String, for queued: BatchQueue.Batch, _ helpers: any PlanningPeers, _ watch: ReadWatch?,
        shouldContinue: (PlanningProgress?) -> Bool
    ) -> [Value?]? {
        let items = queued.items.map { self.items[$0] }
        guard let first = location(items[0]) else { return nil }
        var batch = batch(items)
        batch.planningSeconds = watch.map { (.now - $0.began) / .seconds(1) }
        if node != queued.provider {
            batch.probe = helpers.stamp(
                of: Location(fileOf: first.address).localFile.map { [$0] } ?? [], on: queued.provider)
            guard batch.probe != nil else { return nil }
        }
        guard let answer = helpers.run(batch, on: node, shouldContinue: shouldContinue),
            answer.counts.count == items.count
        else { return nil }
        if node != queued.provider {
            guard let stamp = answer.stamp, helpers.stamp(of: stamp.paths, on: queued.provider) == stamp
            else {
                return nil
            }
        }
        for path in answer.signed { _ = first.files.address(of: path) }
        if answer.isBlind { watch?.noteUnmonitoredRead() }
        if step == .finding {
            for (files, path) in items.compactMap(location) where !Location(path).isOnDisk {
                files.noteHelper(node, of: files.address(of: path))
            }
        }
        return values(answer, items)
    }
}
