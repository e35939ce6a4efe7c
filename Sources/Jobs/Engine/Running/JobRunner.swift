import Basics
public import Blobs
import Formats
import Foundation
public import Functions
import Plans
public import Platform
import Requests
import Synchronization
import Threads

/// Runs a whole job in this process: it starts every task on a `TaskPool`, and gives the results to a
/// `JobAssembler`. On a node, the cluster protocol drives the same two.
///
/// If the process is killed, the next run of the same request resumes from the task results in the store.
public final class JobRunner: Sendable {
    private let job: RenderPlan
    private let store: BlobStore
    private let limits: MachineLimits
    private let isUnsplit: Bool
    private let functions: FunctionSession?
    private let state = Monitor(State())

    private struct State: Sendable {
        var progress = RenderProgress()
        /// The finished pixels of running tasks with many scenes, by task number.
        var pixelsInProgress: [Int: Int] = [:]
        /// Counts the tasks that were started and have not been reported.
        var pendingTasks = 0
        var results: [ContentHash: StoredTask] = [:]
        /// The keys of results with unreadable sources, which are removed after the run.
        var partialBlobs: [ContentHash] = []
        var failure: (any Error)?
        weak var assembly: AssemblyPhase?
    }

    /// - Parameter isUnsplit: whether each task has one result for all outputs, as on cluster nodes.
    public init(
        job: RenderPlan, store: BlobStore, limits: MachineLimits, isUnsplit: Bool = false,
        functions: FunctionSession? = nil
    ) {
        self.functions = functions
        self.job = job
        self.store = store
        self.limits = limits
        self.isUnsplit = isUnsplit
    }

    /// The current progress, which any thread may read.
    public var progress: RenderProgress {
        state.withLock { state in
            if let bytes = state.assembly?.progress {
                (state.progress.bytesWritten, state.progress.bytesExpected) = bytes
            }
            var progress = state.progress
            progress.pixelsDone += state.pixelsInProgress.values.reduce(0, +)
            return progress
        }
    }

    /// Runs to the end.
    ///
    /// - Parameters:
    ///   - output: folder of the outputs; made when it is missing.
    ///   - inputs: files that no output may replace, besides those that the request names.
    ///   - before: what is known of the run so far, such as the time of its planning.
    ///   - stop: is polled from several threads; true ends the job with `JobCancelled` within about two
    ///     seconds. A worker that waits for a server then is left behind.
    /// - Throws: an error; nothing is left in `output` then.
    public func run(
        into output: String, keeping inputs: [String] = [], after before: RunFacts? = nil,
        stop: @escaping @Sendable () -> Bool = { false }
    ) throws -> JobSummary {
        var facts = before ?? RunFacts()
        facts.tag = .random(in: 1...TaskCounters.maxRunTag)
        facts.isShared = isUnsplit
        if !job.plan.pendingStages.isEmpty { try job.check(output: output, keeping: inputs, within: limits) }
        let job = try measured(stop: stop)
        let assembler = try JobAssembler(
            job: job, store: store, limits: limits, into: output, bypassingCache: true, stop: stop)
        facts.slots = assembler.threads
        let assembly = assembler.phase
        defer { assembly.waitForCogs() }
        let cacheBytes = assembler.need.maxCacheBytes(within: limits, threads: assembler.threads)
        let passes = isUnsplit ? [[job]] : job.passes(cacheBytes: cacheBytes)
        let keys = passes.joined().flatMap(\.keys)
        for key in keys { store.pin(key) }
        var isDone = false
        defer {
            for key in state.withLock({ $0.partialBlobs }) { store.forget(key) }
            // A stopped job's results stay pinned during eviction, so it can resume despite the size limit.
            if !isDone { store.collect() }
            for key in keys { store.unpin(key) }
            if isDone { store.collect() }
        }
        try assembler.checkFolder(keeping: inputs)

        do {
            facts.blocksDecoded = try render(passes, cacheBytes: cacheBytes, for: assembler, tag: facts.tag) {
                stop() || assembly.hasFailed
            }
        } catch { throw assembly.fail(with: error) }
        facts.rendered = .now
        state.withLock {
            $0.progress.phase = .assembling
            $0.assembly = assembly
        }
        let summary = try assembler.finish(facts).summary
        isDone = true
        return summary
    }

    /// Runs the stages of the job, if it has any, and returns the job with its area statistics. The progress
    /// covers the stages and the job.
    ///
    /// - Throws: the error of any task that fails; `JobCancelled`.
    public func measured(stop: @escaping @Sendable () -> Bool = { false }) throws -> RenderPlan {
        let numbers = job.plan.pendingStages
        let tasks =
            try numbers.flatMap { try job.plan.stage($0).tasks }
            + repeatElement(job.plan.tasks, count: isUnsplit ? 1 : job.layerGroups.count).joined()
        var start = State()
        start.progress.tasksTotal = tasks.count
        start.progress.pixelsTotal = tasks.reduce(0) { $0 + $1.window.count }
        state.withLock { [start] in $0 = start }
        guard !numbers.isEmpty else { return job }
        var plan = job.plan
        for number in numbers { plan.record(try measure(job.with(plan.stage(number)), stop: stop)) }
        return job.with(plan)
    }

    private func measure(_ stage: RenderPlan, stop: @escaping @Sendable () -> Bool) throws
        -> AreaValues.Numbers
    {
        for key in stage.keys { store.pin(key) }
        defer {
            for key in state.withLock({ exchange(&$0.partialBlobs, with: []) }) { store.forget(key) }
            for key in stage.keys { store.unpin(key) }
        }
        let need = stage.memoryNeed
        let cacheBytes = need.maxCacheBytes(within: limits, threads: try need.threads(within: limits))
        var periods: [RenderedPart] = []
        _ = try render([[stage]], need: need, cacheBytes: cacheBytes, tag: 0, stop: stop) { _, results in
            periods = (0..<stage.plan.mosaicCount).map { mosaic in
                RenderedPart(mosaic: mosaic, of: stage, in: store) { results[stage.keys[$0]] }
            }
        }
        return try StageResult.numbers(of: stage.plan, from: periods)
    }

    /// Renders pass after pass; meanwhile the COGs of the parts that are done are written.
    ///
    /// - Returns: the number of source blocks that were decoded.
    func render(
        _ passes: [[RenderPlan]], cacheBytes: Int, for assembler: JobAssembler, tag: UInt32,
        stop: @escaping @Sendable () -> Bool
    ) throws -> Int {
        try render(passes, need: assembler.need, cacheBytes: cacheBytes, tag: tag, stop: stop) {
            number, results in
            for part in passes[number] {
                try assembler.add(part, results: part.keys.compactMap { results[$0] })
            }
            if number < passes.count - 1 { assembler.phase.beginCogs() }
        }
    }

    /// - Parameter take: gets the number and the results of each pass.
    private func render(
        _ passes: [[RenderPlan]], need: MemoryNeed, cacheBytes: Int, tag: UInt32,
        stop: @escaping @Sendable () -> Bool, take: (Int, [ContentHash: StoredTask]) throws -> Void
    ) throws -> Int {
        let readers = passes.map { parts in
            parts.map {
                (
                    files: $0.plan.files.union($0.plan.cubeBands.map(\.cacheName)),
                    tasks: UnfinishedTasks($0.plan)
                )
            }
        }
        let cache = BlockCache(
            limit: cacheBytes, trimThreshold: MemoryNeed.cacheTrimThreshold, spillFolder: store.folder,
            spillsAllBlocks: passes.joined().contains { $0.plan.hasFunction }
        ) { file, window in
            readers.joined().contains { $0.files.contains(file) && $0.tasks.mayRead(file, in: window) }
        }
        let threads = try need.threads(within: limits)
        for (number, parts) in passes.enumerated() {
            let pool = TaskPool(threads: threads, store: store, givesWay: false)
            let resources = pool.resources(
                seriesBytes: need.seriesBytes(within: limits, threads: threads))
            let opened = zip(parts, readers[number]).map { part, reader in
                let local = OpenJob.LocalRun(
                    cache: cache, openTasks: reader.tasks,
                    isStored: { [store] in store.find(part.keys[$0], verify: false) != nil }, isStopped: stop,
                    progress: { [state] task, fraction in
                        let pixels = Int(fraction * Double(part.plan.tasks[task].window.count))
                        state.withLock { $0.pixelsInProgress[task] = pixels }
                    })
                return OpenJob(
                    part, local, resources: resources, runTag: tag,
                    functions: part.plan.isStage ? nil : functions)
            }
            try render(opened, on: pool, queueing: 4 * threads + 8, stop: stop)
            let files = opened.reduce(0) { $0 + $1.filesOpened.load(ordering: .relaxed) }
            state.withLock { $0.progress.filesOpened += files }
            try take(number, state.withLock { exchange(&$0.results, with: [:]) })
        }
        return cache.decoded
    }

    /// Renders all tasks of the parts, window by window, and closes the pool.
    private func render(_ parts: [OpenJob], on pool: TaskPool, queueing limit: Int, stop: () -> Bool) throws {
        defer {
            pool.close()
            // A worker that takes longer is waiting for a silent server.
            _ = state.wait(atMost: .seconds(1)) { $0.pendingTasks == 0 ? true : nil }
        }
        for number in parts[0].job.plan.tasks.indices {
            for part in parts {
                try wait(forFewerThan: limit, stop: stop)
                state.withLock { $0.pendingTasks += 1 }
                pool.start(number, of: part, report: { [self] in record($0, ofTask: number, of: part.job) })
            }
        }
        try wait(forFewerThan: 1, stop: stop)
    }

    private func wait(forFewerThan limit: Int, stop: () -> Bool) throws {
        while true {
            let isReady = state.wait(atMost: .seconds(1)) {
                $0.pendingTasks < limit || $0.failure != nil ? true : nil
            }
            if let failure = state.withLock({ $0.failure }) { throw failure }
            if stop() { throw JobCancelled() }
            if isReady == true { return }
        }
    }

    private func record(_ outcome: TaskPool.Outcome, ofTask number: Int, of part: RenderPlan) {
        let result = Result { try self.result(of: outcome, ofTask: number, of: part) }
        state.change { state in
            state.pendingTasks -= 1
            state.pixelsInProgress[number] = nil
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
            guard let partial, job.request.allowsGaps, !part.plan.isStage else { throw errors[0] }
            result = try StoredTask(partial, ofTask: number, of: part, in: store)
            result?.facts.failures = errors.map(\.description)
        case .failed(let reason): throw RasterError(reason)
        case .functionFailed(let failure): throw failure
        case .diskFull(let reason): throw StoreError(reason)
        case .stopped: throw JobCancelled()
        }
        guard let result else { throw MissingBlobs(tasks: [number]) }
        return result
    }
}
