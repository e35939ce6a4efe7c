public import Blobs
import Foundation
import Mosaic
import Raster
import Synchronization
import Threads

/// Runs a whole job in this process: it starts every task on a `TaskPool`, and gives the results to a
/// `JobAssembler`. On a node, the cluster protocol drives the same two.
///
/// Killed at any moment, it goes on with the next run of the same request: finished tasks are found in the
/// store.
public final class JobRunner: Sendable {
    private let job: RenderPlan
    private let store: BlobStore
    private let limits: MachineLimits
    private let isWhole: Bool
    private let state = Monitor(State())

    private struct State: Sendable {
        var progress = RenderProgress()
        /// The finished pixels of the deep tasks that are running, by task number.
        var pixelsAtWork: [Int: Int] = [:]
        /// Counts the tasks that were started and have not been reported.
        var pending = 0
        var results: [ContentHash: StoredTask] = [:]
        /// The keys of the blobs with gaps, which are removed after the run.
        var partialBlobs: [ContentHash] = []
        var failure: (any Error)?
        weak var assembly: AssemblyPhase?
    }

    /// - Parameter isWhole: each task has one result for all indices, as nodes render it.
    public init(job: RenderPlan, store: BlobStore, limits: MachineLimits, isWhole: Bool = false) {
        (self.job, self.store, self.limits, self.isWhole) = (job, store, limits, isWhole)
    }

    /// Where the job stands; may be asked from any thread.
    public var progress: RenderProgress {
        state.withLock { state in
            if let bytes = state.assembly?.progress {
                (state.progress.bytesWritten, state.progress.bytesExpected) = bytes
            }
            var progress = state.progress
            progress.pixelsDone += state.pixelsAtWork.values.reduce(0, +)
            return progress
        }
    }

    /// Runs to the end.
    ///
    /// - Parameters:
    ///   - output: folder of the outputs; made when it is missing.
    ///   - inputs: files that no output may replace, besides those that the request names.
    ///   - before: what is known of the run so far, such as the time of its planning.
    ///   - stop: asked often, from several threads; true ends the job with `JobCancelled` within about two
    ///     seconds. A worker that waits for a server then is left behind.
    /// - Throws: a sentence; nothing is left in `output` then.
    public func run(
        into output: String, keeping inputs: [String] = [], after before: RunFacts? = nil,
        stop: @escaping @Sendable () -> Bool = { false }
    ) throws -> JobSummary {
        var facts = before ?? RunFacts()
        (facts.tag, facts.isShared) = (.random(in: 1...TaskCounters.maxRunTag), isWhole)
        let assembler = try JobAssembler(
            job: job, store: store, limits: limits, into: output, bypassingCache: true, stop: stop)
        facts.slots = assembler.threads
        let assembly = assembler.phase
        defer { assembly.waitForCogs() }
        let cacheBytes = assembler.need.maxCacheBytes(within: limits, threads: assembler.threads)
        let passes = isWhole ? [[job]] : job.passes(cacheBytes: cacheBytes)
        let keys = passes.joined().flatMap(\.keys)
        for key in keys { store.pin(key) }
        var isDone = false
        defer {
            for key in state.withLock({ $0.partialBlobs }) { store.forget(key) }
            // A job that was stopped finds its tasks when it goes on, whatever the store's limit is.
            if !isDone { store.collect() }
            for key in keys { store.unpin(key) }
            if isDone { store.collect() }
        }
        try assembler.checkFolder(keeping: inputs)
        var start = State()
        start.progress.tasksTotal = keys.count
        start.progress.pixelsTotal = passes.joined().flatMap(\.plan.tasks).reduce(0) { $0 + $1.window.count }
        state.withLock { [start] in $0 = start }
        do {
            facts.blocksDecoded = try render(passes, cacheBytes: cacheBytes, for: assembler, tag: facts.tag) {
                stop() || assembly.hasFailed
            }
        } catch { throw assembly.give(up: error) }
        facts.rendered = .now
        state.withLock { ($0.progress.phase, $0.assembly) = (.assembling, assembly) }
        let summary = try assembler.finish(facts).summary
        isDone = true
        return summary
    }

    /// Renders pass after pass; meanwhile the COGs of the parts that are done are written.
    ///
    /// - Returns: the number of source blocks that were decoded.
    func render(
        _ passes: [[RenderPlan]], cacheBytes: Int, for assembler: JobAssembler, tag: UInt32,
        stop: @escaping @Sendable () -> Bool
    ) throws -> Int {
        let readers = passes.map { parts in
            parts.map {
                (files: $0.plan.files.union($0.plan.cubeBands.map(\.cacheName)), tasks: OpenTasks($0.plan))
            }
        }
        let cache = BlockCache(
            limit: cacheBytes, tidyingAbove: MemoryNeed.tidyCache, spillFolder: store.folder
        ) { file, window in
            readers.joined().contains { $0.files.contains(file) && $0.tasks.read(file, in: window) }
        }
        let threads = assembler.threads
        for (number, parts) in passes.enumerated() {
            let pool = TaskPool(threads: threads, store: store, givesWay: false)
            let resources = pool.resources(
                seriesBytes: assembler.need.seriesBytes(within: limits, threads: threads))
            let opened = zip(parts, readers[number]).map { part, reader in
                let local = OpenJob.LocalRun(
                    cache: cache, openTasks: reader.tasks,
                    isStored: { [store] in store.find(part.keys[$0], verify: false) != nil }, isStopped: stop,
                    progress: { [state] task, fraction in
                        let pixels = Int(fraction * Double(part.plan.tasks[task].window.count))
                        state.withLock { $0.pixelsAtWork[task] = pixels }
                    })
                return OpenJob(part, local, resources: resources, runTag: tag)
            }
            try render(opened, on: pool, queueing: 4 * threads + 8, stop: stop)
            let files = opened.reduce(0) { $0 + $1.filesOpened.load(ordering: .relaxed) }
            state.withLock { $0.progress.filesOpened += files }
            let results = state.withLock { exchange(&$0.results, with: [:]) }
            for part in parts { try assembler.add(part, results: part.keys.compactMap { results[$0] }) }
            if number < passes.count - 1 { assembler.phase.beginCogs() }
        }
        return cache.decoded
    }

    /// Renders all tasks of the parts, place by place, and closes the pool.
    private func render(_ parts: [OpenJob], on pool: TaskPool, queueing limit: Int, stop: () -> Bool) throws {
        defer {
            pool.close()
            // A worker that takes longer is waiting for a silent server.
            _ = state.wait(atMost: .seconds(1)) { $0.pending == 0 ? true : nil }
        }
        for number in job.plan.tasks.indices {
            for part in parts {
                try wait(forFewerThan: limit, stop: stop)
                state.withLock { $0.pending += 1 }
                pool.start(number, of: part, report: { [self] in record($0, ofTask: number, of: part.job) })
            }
        }
        try wait(forFewerThan: 1, stop: stop)
    }

    private func wait(forFewerThan limit: Int, stop: () -> Bool) throws {
        while true {
            let isReady = state.wait(atMost: .seconds(1)) {
                $0.pending < limit || $0.failure != nil ? true : nil
            }
            if let failure = state.withLock({ $0.failure }) { throw failure }
            if stop() { throw JobCancelled() }
            if isReady == true { return }
        }
    }

    private func record(_ outcome: TaskPool.Outcome, ofTask number: Int, of part: RenderPlan) {
        let result = Result { try self.result(of: outcome, ofTask: number, of: part) }
        state.change { state in
            state.pending -= 1
            state.pixelsAtWork[number] = nil
            switch result {
            case .failure(let error): state.failure = state.failure ?? error
            case .success(let task):
                let isReused = task.facts.seconds == 0
                state.results[part.keys[number]] = task
                state.progress.tasksDone += 1
                state.progress.tasksReused += isReused ? 1 : 0
                state.progress.tasksFailed += task.facts.failures.isEmpty ? 0 : 1
                state.progress.pixelsDone += part.plan.tasks[number].window.count
                state.progress.bytesRead += isReused ? 0 : task.facts.counters.bytesRead
            }
        }
    }

    private func result(of outcome: TaskPool.Outcome, ofTask number: Int, of part: RenderPlan) throws
        -> StoredTask
    {
        var result: StoredTask?
        switch outcome {
        case .finished(let entry, let seconds):
            // The run holds a pin of its own.
            store.unpin(entry.key)
            result = try StoredTask(entry, ofTask: number, of: part, in: store)
            result?.facts.seconds = seconds
        case .unreadable(let errors, let partial):
            if let partial { state.withLock { $0.partialBlobs.append(partial.key) } }
            guard let partial, job.request.onError != .fail else { throw errors[0] }
            result = try StoredTask(partial, ofTask: number, of: part, in: store)
            result?.facts.failures = errors.map(\.description)
        case .failed(let reason): throw RasterError(reason)
        case .noRoom(let reason): throw StoreError(reason)
        case .stopped: throw JobCancelled()
        }
        guard let result else { throw MissingBlobs(tasks: [number]) }
        return result
    }
}

extension Duration {
    /// As a number of seconds.
    public var inSeconds: Double { Double(components.seconds) + Double(components.attoseconds) * 1e-18 }
}
