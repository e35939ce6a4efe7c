public import Blobs
import Foundation
import Mosaic
public import Raster
import Synchronization
public import Threads

/// Worker threads that render the tasks of `run` and of nodes, in the order in which they were started.
public final class TaskPool: Sendable {
    /// How a task ended.
    public enum Outcome: Sendable {
        /// The blob is in the store, pinned once more; with the wall time of the worker, or 0 if the store
        /// had it.
        case finished(BlobStore.Entry, seconds: Double)
        /// Sources could not be read; an error for each. A local run also gets the blob with the gaps, under
        /// a random key.
        case unreadable([RasterError], partial: BlobStore.Entry? = nil)
        /// Anything else that went wrong, as a sentence.
        case failed(String)
        /// The store's disk has no room.
        case noRoom(String)
        case stopped
    }

    /// Another way to render a task than on the worker's own thread; it is the worker that waits for it.
    public typealias OtherWay =
        @Sendable (
            _ progress: (Int) -> Void, _ isStopped: () -> Bool
        ) throws -> Outcome

    private struct Order: Sendable {
        let number: Int
        let job: OpenJob
        let progress: @Sendable (Int) -> Void
        let report: @Sendable (Outcome) -> Void
        let waits: @Sendable (Wait?) -> Void
        let way: OtherWay?
        let flag: StopSignal
        /// Takes it out of the pool's list.
        let ended: @Sendable () -> Void

        func isFor(_ number: Int?, of job: OpenJob) -> Bool {
            (number == nil || self.number == number) && self.job === job
        }
    }

    /// A blob that is written, but not hashed yet.
    private struct Unhashed: Sendable {
        let draft: BlobDraft
        let seconds: Double
    }

    /// How far a worker got with an order.
    private enum Step {
        case ended(Outcome)
        case written(Unhashed)
    }

    /// Collects blobs, because hashing four at once takes less than half the time.
    private final class HashBatch: Sendable {
        private static let size = 4
        private let store: BlobStore
        private let waiting = Mutex<[(order: Order, blob: Unhashed)]>([])
        /// Counts the orders that no worker has taken yet.
        let queued = Atomic(0)

        init(_ store: BlobStore) { self.store = store }

        func add(_ order: Order, _ blob: Unhashed) {
            hash(
                waiting.withLock {
                    $0.append((order, blob))
                    return $0.count < Self.size ? [] : exchange(&$0, with: [])
                })
        }

        func flush() { hash(waiting.withLock { exchange(&$0, with: []) }) }

        private func hash(_ batch: [(order: Order, blob: Unhashed)]) {
            guard !batch.isEmpty else { return }
            do {
                for (own, entry) in zip(batch, try store.keep(batch.map(\.blob.draft))) {
                    own.order.report(.finished(entry, seconds: own.blob.seconds))
                }
            } catch {
                for own in batch { own.order.report(.noRoom("\(error)")) }
            }
        }
    }

    /// A task that takes longer is stored at once, so that a killed process does not lose it.
    private static let maxBatchedSeconds = 1.0

    private let store: BlobStore
    private let batch: HashBatch
    /// Orders that wait or run.
    private let known = Mutex<[Order]>([])
    private let threads: WorkThreads<Order>
    private let cores: Cores
    private let series = SeriesMemory()

    /// - Parameters:
    ///   - threads: tasks that run at a time, at least 1.
    /// - givesWay: whether the process has other work, as a node does. Its other threads then have priority,
    ///   and a worker that waits is replaced.
    public init(threads: Int, store: BlobStore, givesWay: Bool = true) {
        let (cores, batch) = (Cores(threads, givesWay: givesWay), HashBatch(store))
        (self.store, self.cores, self.batch) = (store, cores, batch)
        self.threads = WorkThreads("worker", count: threads, givesWay: givesWay, replacesBlocked: givesWay) {
            next in
            while let order = next() {
                batch.queued.subtract(1, ordering: .sequentiallyConsistent)
                let step = cores.working { Self.observed(order, cores) { Self.step(order, store) } }
                order.ended()
                switch step {
                case .ended(let outcome): order.report(outcome)
                case .written(let blob): batch.add(order, blob)
                }
                if batch.queued.load(ordering: .sequentiallyConsistent) == 0 { batch.flush() }
            }
        }
    }

    /// Its spare cores and its memory for series, for an `OpenJob` whose deep tasks may borrow so many bytes.
    public func resources(seriesBytes: Int) -> RenderResources {
        RenderResources(cores: cores, series: series, seriesBytes: seriesBytes, spillFolder: store.folder)
    }

    /// Renders a task as soon as a worker is free.
    ///
    /// - Parameters:
    ///   - way: how else to render it, unless the store has its blob.
    ///   - progress: called with the steps done so far as the task goes on, from a worker's thread.
    ///   - waits: called when the task begins or ends a wait for a read or for memory.
    ///   - report: called once, from a worker's thread, or at once when the pool is shut down.
    public func start(
        _ number: Int, of job: OpenJob, way: OtherWay? = nil,
        progress: @escaping @Sendable (Int) -> Void = { _ in },
        waits: @escaping @Sendable (Wait?) -> Void = { _ in },
        report: @escaping @Sendable (Outcome) -> Void
    ) {
        let flag = StopSignal()
        let order = Order(
            number: number, job: job, progress: progress, report: report, waits: waits, way: way, flag: flag,
            ended: { [self] in
                known.withLock { $0.removeAll { $0.flag === flag } }
                job.ahead?.finished(number)
            })
        known.withLock { $0.append(order) }
        if way == nil, job.local == nil, let ahead = job.ahead,
            store.find(job.job.keys[number], verify: false) == nil
        {
            ahead.add(number..<number + 1)
        }
        batch.queued.add(1, ordering: .sequentiallyConsistent)
        if !threads.add(order) { drop([order]) }
    }

    /// Stops a task that waits or runs, or all of the job; its report says `stopped`, or that it had ended.
    public func stop(_ number: Int? = nil, of job: OpenJob) {
        for order in known.withLock({ $0 }) where order.isFor(number, of: job) { order.flag.set() }
        drop(threads.remove { $0.isFor(number, of: job) })
    }

    /// Tasks that wait or run.
    public var count: Int { known.withLock { $0.count } }

    /// Stops all tasks and returns when the workers have ended.
    public func shutDown() {
        close()
        threads.wait()
    }

    /// Stops all tasks without waiting for the workers.
    func close() {
        let dropped = threads.close()
        for order in known.withLock({ $0 }) { order.flag.set() }
        drop(dropped)
    }

    private func drop(_ orders: [Order]) {
        batch.queued.subtract(orders.count, ordering: .sequentiallyConsistent)
        batch.flush()
        for order in orders {
            order.ended()
            order.report(.stopped)
        }
    }

    /// Reports the waits of a task, and lends its core meanwhile.
    private static func observed(_ order: Order, _ cores: Cores, _ body: () -> Step) -> Step {
        // The value is nil once the task has ended.
        let isWaiting = Monitor<Bool?>(false)
        defer { if isWaiting.withLock({ exchange(&$0, with: nil) }) == true { cores.setWaiting(false) } }
        return Waits.observing(job: order.job) { wait in
            isWaiting.withLock { isWaiting in
                guard isWaiting != nil, order.job.local == nil else { return }
                if exchange(&isWaiting, with: wait != nil) != (wait != nil) { cores.setWaiting(wait != nil) }
                if !order.flag.isSet { order.waits(wait) }
            }
        } during: {
            body()
        }
    }

    private static func step(_ order: Order, _ store: BlobStore) -> Step {
        let isStopped = { @Sendable in order.flag.isSet || order.job.local?.isStopped() == true }
        do {
            if let stored = try stored(order.number, of: order.job, in: store) { return .ended(stored) }
            try HungReads.wait(toRead: order.job.job.plan.paths(ofTask: order.number), isStopped: isStopped)
            return try MemoryAccount.run(.task, isStopped: isStopped) {
                if let way = order.way { return .ended(try way(order.progress, isStopped)) }
                return try order.job.withRenderer(isStopped: isStopped) {
                    try render(order.number, of: order.job, $0, store, order.progress, isStopped: isStopped)
                }
            }
        } catch _ where isStopped() {
            return .ended(.stopped)
        } catch let error as StoreError {
            return .ended(.noRoom("\(error)"))
        } catch {
            return .ended(.failed("\(error)"))
        }
    }

    /// Renders one task on the calling thread, for a process that has no other.
    ///
    /// - Parameter progress: called with the steps done so far.
    /// - Throws: a sentence when the plan's clip cannot be read; `StoreError` when the disk is full.
    public static func renderOnce(
        _ number: Int, of job: OpenJob, into store: BlobStore, progress: (Int) -> Void
    ) throws -> Outcome {
        job.ahead?.add(number..<number + 1)
        do {
            if let stored = try stored(number, of: job, in: store) { return stored }
            switch try job.withRenderer({ try render(number, of: job, $0, store, progress) { false } }) {
            case .ended(let outcome): return outcome
            case .written(let blob): return .finished(try store.keep([blob.draft])[0], seconds: blob.seconds)
            }
        } catch let error as StoreError {
            return .noRoom("\(error)")
        }
    }

    private static func stored(_ number: Int, of job: OpenJob, in store: BlobStore) throws -> Outcome? {
        guard let entry = try StoredTask(stored: number, of: job.job, in: store)?.entry else { return nil }
        store.pin(job.job.keys[number])
        job.openTasks.finished(number)
        return .finished(entry, seconds: 0)
    }

    private static func render(
        _ number: Int, of job: OpenJob, _ renderer: TaskRenderer, _ store: BlobStore,
        _ progress: (Int) -> Void, isStopped: () -> Bool
    ) throws -> Step {
        let started = ContinuousClock.now
        TaskHold.wait(isStopped: isStopped)
        try job.job.verifyKey(ofTask: number)
        if job.local == nil { job.openTasks.add(job.job.plan.tasks[number].scenes, of: job.job.plan) }
        let meter = TaskMeter()
        let (bytes, files) = (renderer.bytesRead, renderer.filesOpened)
        var steps = 0
        let rendered = meter.measuring {
            renderer.render(
                job.job.plan.tasks[number], progress: { job.local?.progress(number, $0) },
                isCancelled: {
                    progress(steps)
                    steps += 1
                    MemoryBudget.shared.relieve()
                    return isStopped()
                })
        }
        job.ahead?.learn(scenesPerBlock: renderer.scenesPerBlock)
        guard let rendered else { return .ended(.stopped) }
        job.filesOpened.add(renderer.filesOpened - files, ordering: .relaxed)
        let (key, blob) = (job.job.keys[number], rendered.blob.bytes)
        var counters = TaskCounters(
            bytesRead: renderer.bytesRead - bytes, assumedNodata: renderer.fillMet, runTag: job.runTag)
        counters.cpuMilliseconds = Int((meter.cpuSeconds * 1000).rounded())
        counters.waitMilliseconds = Int(meter.waits.values.reduce(0, +) * 1000)
        counters.sourceTag = TaskCounters.tag(ofSource: meter.waits.max { $0.value < $1.value }?.key ?? "")
        guard rendered.failures.isEmpty || job.local != nil else {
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
        return .written(Unhashed(draft: try store.draft(key, blob, counters: counters), seconds: seconds))
    }
}
