public import Basics
public import Blobs
import Foundation
public import Functions
import Plans
import Platform
public import Render
import Synchronization
public import Threads

/// A pool of worker threads that renders tasks in the order of submission, for local runs and cluster nodes.
public final class TaskPool: Sendable {
    /// How a task ended.
    public enum Outcome: Sendable {
        /// The result is in the store, with an extra pin against eviction. `seconds` is the worker's wall
        /// time, or 0 for a cached result.
        case finished(BlobStore.Entry, seconds: Double)
        /// Some sources could not be read, and each has an error. A local run also gets the incomplete
        /// result, stored under a random key.
        case unreadable([RasterError], partial: BlobStore.Entry? = nil)
        /// The task failed for another reason, given as an error message.
        case failed(String)
        /// The user's function has raised an error, or its process was stopped.
        case functionFailed(FunctionFailure)
        /// The store's disk is full.
        case diskFull(String)
        case stopped
    }

    /// Renders a task outside the worker's thread, while the worker waits for it.
    public typealias CustomRenderer =
        @Sendable (
            _ progress: (Int) -> Void, _ isStopped: () -> Bool
        ) throws -> Outcome

    private struct WorkItem: Sendable {
        let number: Int
        let job: OpenJob
        let progress: @Sendable (Int) -> Void
        let report: @Sendable (Outcome) -> Void
        let waits: @Sendable (Wait?) -> Void
        let customRenderer: CustomRenderer?
        let stopSignal: StopSignal
        /// Removes the task from the pool's list.
        let removeFromPool: @Sendable () -> Void

        func isFor(_ number: Int?, of job: OpenJob) -> Bool {
            (number == nil || self.number == number) && self.job === job
        }
    }

    /// A blob that is written, but not hashed yet.
    private struct UnhashedBlob: Sendable {
        let draft: BlobDraft
        let seconds: Double
    }

    /// The state in which a worker leaves a task.
    private enum WorkerResult {
        case ended(Outcome)
        case written(UnhashedBlob)
    }

    /// Collects blobs, because hashing four at once takes less than half the time.
    private final class HashBatch: Sendable {
        private static let size = 4
        private let store: BlobStore
        private let waiting = Mutex<[(item: WorkItem, blob: UnhashedBlob)]>([])
        /// Counts the tasks that no worker has taken yet.
        let queued = Atomic(0)

        init(_ store: BlobStore) { self.store = store }

        func add(_ item: WorkItem, _ blob: UnhashedBlob) {
            hash(
                waiting.withLock {
                    $0.append((item, blob))
                    return $0.count < Self.size ? [] : exchange(&$0, with: [])
                })
        }

        func flush() { hash(waiting.withLock { exchange(&$0, with: []) }) }

        private func hash(_ batch: [(item: WorkItem, blob: UnhashedBlob)]) {
            guard !batch.isEmpty else { return }
            do {
                for (pending, entry) in zip(batch, try store.keep(batch.map(\.blob.draft))) {
                    pending.item.report(.finished(entry, seconds: pending.blob.seconds))
                }
            } catch {
                for pending in batch { pending.item.report(.diskFull("\(error)")) }
            }
        }
    }

    /// A task that takes longer is stored at once, so that a killed process does not lose it.
    private static let maxBatchedSeconds = 1.0

    private let store: BlobStore
    private let batch: HashBatch
    /// The tasks that are queued or running.
    private let active = Mutex<[WorkItem]>([])
    private let threads: WorkThreads<WorkItem>
    private let cores: Cores
    private let series = SeriesMemory()

    /// - Parameters:
    ///   - threads: tasks that run at a time, at least 1.
    ///   - givesWay: whether the process has other work, as a node does. Its other threads then have
    ///     priority, and a worker that waits is replaced.
    public init(threads: Int, store: BlobStore, givesWay: Bool = true) {
        let cores = Cores(threads, hasLowPriority: givesWay)
        let batch = HashBatch(store)
        self.store = store
        self.cores = cores
        self.batch = batch
        self.threads = WorkThreads(
            "worker", count: threads, hasLowPriority: givesWay, replacesBlocked: givesWay
        ) {
            next in
            while let item = next() {
                batch.queued.subtract(1, ordering: .sequentiallyConsistent)
                let result = cores.withBusyCore {
                    Self.observingWaits(item, cores) { Self.perform(item, store) }
                }
                item.removeFromPool()
                switch result {
                case .ended(let outcome): item.report(outcome)
                case .written(let blob): batch.add(item, blob)
                }
                if batch.queued.load(ordering: .sequentiallyConsistent) == 0 { batch.flush() }
            }
        }
    }

    /// Returns the spare cores and memory that tasks with many scenes may borrow, up to `seriesBytes`.
    public func resources(seriesBytes: Int) -> RenderResources {
        RenderResources(cores: cores, series: series, seriesBytes: seriesBytes, spillFolder: store.folder)
    }

    /// Renders a task as soon as a worker is free.
    ///
    /// - Parameters:
    ///   - customRenderer: replaces the built-in rendering, unless the result is cached.
    ///   - progress: called with the steps done so far as the task goes on, from a worker's thread.
    ///   - waits: called when the task begins or ends a wait for a read or for memory.
    ///   - report: called once, from a worker's thread, or at once when the pool is shut down.
    public func start(
        _ number: Int, of job: OpenJob, customRenderer: CustomRenderer? = nil,
        progress: @escaping @Sendable (Int) -> Void = { _ in },
        waits: @escaping @Sendable (Wait?) -> Void = { _ in },
        report: @escaping @Sendable (Outcome) -> Void
    ) {
        let stopSignal = StopSignal()
        let item = WorkItem(
            number: number, job: job, progress: progress, report: report, waits: waits,
            customRenderer: customRenderer,
            stopSignal: stopSignal,
            removeFromPool: { [self] in
                active.withLock { $0.removeAll { $0.stopSignal === stopSignal } }
                for read in job.prefetchSteps(ofTask: number) { job.ahead?.finished(read) }
            })
        active.withLock { $0.append(item) }
        if customRenderer == nil, job.local == nil, let ahead = job.ahead,
            store.find(job.job.keys[number], verify: false) == nil
        {
            ahead.add(job.prefetchSteps(ofTask: number))
        }
        batch.queued.add(1, ordering: .sequentiallyConsistent)
        if !threads.add(item) { drop([item]) }
    }

    /// Cancels one task of a job, or all if `number` is nil. Each reports `stopped` unless it has ended.
    public func stop(_ number: Int? = nil, of job: OpenJob) {
        for item in active.withLock({ $0 }) where item.isFor(number, of: job) { item.stopSignal.set() }
        drop(threads.remove { $0.isFor(number, of: job) })
    }

    /// The number of queued and running tasks.
    public var count: Int { active.withLock { $0.count } }

    /// Stops all tasks and returns when the workers have ended.
    public func shutDown() {
        close()
        threads.wait()
    }

    /// Stops all tasks without waiting for the workers.
    func close() {
        let dropped = threads.close()
        for item in active.withLock({ $0 }) { item.stopSignal.set() }
        drop(dropped)
    }

    private func drop(_ items: [WorkItem]) {
        batch.queued.subtract(items.count, ordering: .sequentiallyConsistent)
        batch.flush()
        for item in items {
            item.removeFromPool()
            item.report(.stopped)
        }
    }

    /// Reports the waits of a task, and lends its core meanwhile.
    private static func observingWaits(_ item: WorkItem, _ cores: Cores, _ body: () -> WorkerResult)
        -> WorkerResult
    {
        // The value is nil once the task has ended.
        let isWaiting = Monitor<Bool?>(false)
        defer { if isWaiting.withLock({ exchange(&$0, with: nil) }) == true { cores.setWaiting(false) } }
        return Waits.observing(job: item.job) { wait in
            isWaiting.withLock { isWaiting in
                guard isWaiting != nil, item.job.local == nil else { return }
                if exchange(&isWaiting, with: wait != nil) != (wait != nil) { cores.setWaiting(wait != nil) }
                if !item.stopSignal.isSet { item.waits(wait) }
            }
        } during: {
            body()
        }
    }

    private static func perform(_ item: WorkItem, _ store: BlobStore) -> WorkerResult {
        let isStopped = { @Sendable in item.stopSignal.isSet || item.job.local?.isStopped() == true }
        do {
            if let cached = try cachedOutcome(item.number, of: item.job, in: store) { return .ended(cached) }
            try HungReads.wait(toRead: item.job.job.plan.paths(ofTask: item.number), isStopped: isStopped)
            return try MemoryAccount.run(.task, isStopped: isStopped) {
                if let custom = item.customRenderer { return .ended(try custom(item.progress, isStopped)) }
                return try item.job.withRenderer(isStopped: isStopped) {
                    try render(item.number, of: item.job, $0, store, item.progress, isStopped: isStopped)
                }
            }
        } catch _ where isStopped() {
            return .ended(.stopped)
        } catch let error as StoreError {
            return .ended(.diskFull("\(error)"))
        } catch let failure as FunctionFailure {
            return .ended(.functionFailed(failure))
        } catch let error as RasterError where item.job.functions != nil || item.job.sheets != nil {
            return .ended(.unreadable([error]))
        } catch {
            return .ended(.failed("\(error)"))
        }
    }

    /// Renders one task on the calling thread, for a process that has no other.
    ///
    /// - Parameter progress: called with the steps done so far.
    /// - Throws: an error when the plan's clip cannot be read; `StoreError` when the disk is full.
    public static func renderOnce(
        _ number: Int, of job: OpenJob, into store: BlobStore, progress: (Int) -> Void
    ) throws -> Outcome {
        job.ahead?.add(job.prefetchSteps(ofTask: number))
        do {
            if let cached = try cachedOutcome(number, of: job, in: store) { return cached }
            switch try job.withRenderer({ try render(number, of: job, $0, store, progress) { false } }) {
            case .ended(let outcome): return outcome
            case .written(let blob): return .finished(try store.keep([blob.draft])[0], seconds: blob.seconds)
            }
        } catch let error as StoreError {
            return .diskFull("\(error)")
        }
    }

    private static func cachedOutcome(_ number: Int, of job: OpenJob, in store: BlobStore) throws -> Outcome?
    {
        guard let entry = try StoredTask(stored: number, of: job.job, in: store)?.entry else {
            return nil
        }
        store.pin(job.job.keys[number])
        job.openTasks.finished(number)
        return .finished(entry, seconds: 0)
    }

    private static func render(
        _ number: Int, of job: OpenJob, _ renderer: TaskRenderer, _ store: BlobStore,
        _ progress: (Int) -> Void, isStopped: () -> Bool
    ) throws -> WorkerResult {
        let started = ContinuousClock.now
        TaskHold.wait(isStopped: isStopped)
        try job.job.verifyKey(ofTask: number)
        if job.local == nil { job.openTasks.add(job.job.plan.tasks[number].scenes, of: job.job.plan) }
        let meter = TaskMeter()
        let bytes = renderer.bytesRead
        let files = renderer.filesOpened
        var steps = 0
        func isCancelled() -> Bool {
            progress(steps)
            steps += 1
            MemoryBudget.shared.shrinkCaches()
            return isStopped()
        }
        let task = job.job.plan.tasks[number]
        let reportFraction = { job.local?.progress(number, $0) ?? () }
        let rendered = try meter.measuring { () -> RenderedTask? in
            if job.job.plan.readsSheets {
                guard let read = job.sheets else { throw EngineError("this process cannot read sheets") }
                return try renderer.render(task) { output, window in
                    guard !isCancelled() else { throw JobCancelled() }
                    return try read(output, window)
                }
            }
            guard job.job.plan.hasFunction else {
                return renderer.render(task, progress: reportFraction, isCancelled: isCancelled)
            }
            guard let functions = job.functions else {
                throw EngineError("this process cannot run Python functions")
            }
            return try renderer.render(
                task, calling: functions, progress: reportFraction, isCancelled: isCancelled)
        }
        job.ahead?.learn(scenesPerBlock: renderer.scenesPerBlock)
        guard let rendered else { return .ended(.stopped) }
        job.filesOpened.add(renderer.filesOpened - files, ordering: .relaxed)
        let key = job.job.keys[number]
        let blob = rendered.blob.bytes
        var counters = TaskCounters(
            bytesRead: renderer.bytesRead - bytes, assumedNodata: renderer.assumedFillCount,
            runTag: job.runTag)
        counters.cpuMilliseconds = Int((meter.cpuSeconds * 1000).rounded())
        counters.waitMilliseconds = Int(meter.waits.values.reduce(0, +) * 1000)
        counters.sourceTag = TaskCounters.tag(ofSource: meter.waits.max { $0.value < $1.value }?.key ?? "")
        guard rendered.failures.isEmpty || job.local != nil && job.functions == nil else {
            return .ended(.unreadable(rendered.failures))
        }
        job.openTasks.finished(number)
        guard rendered.failures.isEmpty else {
            let partial = try store.put(.random(), blob, counters: counters)
            return .ended(.unreadable(rendered.failures, partial: partial))
        }
        let seconds = (ContinuousClock.now - started).inSeconds
        guard job.local != nil, seconds < maxBatchedSeconds else {
            return .ended(.finished(try store.put(key, blob, counters: counters), seconds: seconds))
        }
        return .written(UnhashedBlob(draft: try store.draft(key, blob, counters: counters), seconds: seconds))
    }
}
