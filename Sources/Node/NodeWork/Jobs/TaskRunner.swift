import Blobs
import Cluster
package import Engine
import Foundation
import Functions
import Logging
import NodeDisk
import NodeState
import Plans
import Platform
import Synchronization
import Threads
import Transfers

/// Starts and stops tasks on this node's worker threads, and reports their outcomes.
package final class TaskRunner: Sendable {
    /// The decoded blocks and open files of one job.
    private struct Opened {
        /// The plan whose tasks run here.
        var open: (plan: Digest, job: OpenJob)?
        /// A weak reference to the job after `open` is cleared, so that tasks still running can be stopped.
        weak var former: OpenJob?
        /// The results that other nodes have cached. Each is tried once, so a repeated task is rendered.
        var cached: [Int: JobContent.CachedResult] = [:]
        /// The plan that `cached` came from.
        var cachedPlan: Digest?

        /// The opened jobs that may have queued or running tasks.
        var opened: [OpenJob] { [open?.job, former].compactMap(\.self) }
    }

    private let resources: NodeResources
    private let registry: JobRegistry
    private let contents: JobContents
    private let pins: BlobPins
    private let sheets: SheetPixels
    private let waits: WaitReporter
    private let downloads: ResultDownloads
    private let transfers: TransferQueue
    private let post: @Sendable (JobEvent) -> Void
    private let pool: TaskPool
    private let state = Mutex<[JobID: Opened]>([:])
    private let startedTasks = Atomic(0)
    /// Starts and stops tasks in order. That touches the disk, which the protocol's thread must never do.
    private let taskControl = WorkQueue("task starts")

    init(
        resources: NodeResources, registry: JobRegistry, contents: JobContents, pins: BlobPins,
        sheets: SheetPixels, waits: WaitReporter, downloads: ResultDownloads, transfers: TransferQueue,
        post: @escaping @Sendable (JobEvent) -> Void
    ) {
        self.resources = resources
        self.registry = registry
        self.contents = contents
        self.pins = pins
        self.sheets = sheets
        self.waits = waits
        self.downloads = downloads
        self.transfers = transfers
        self.post = post
        pool = TaskPool(threads: resources.limits.threads, store: resources.store)
    }

    /// The number of tasks that are queued or running.
    package var count: Int { pool.count }

    /// The number of tasks that were handed to the pool, including repeated and speculative ones.
    package var startedCount: Int { startedTasks.load(ordering: .relaxed) }

    /// Stops a task that waits or runs.
    func stop(_ task: TaskID, _ job: JobID) {
        taskControl.async { [self] in
            for open in state.withLock({ $0[job]?.opened ?? [] }) { pool.stop(task.index, of: open) }
        }
    }

    /// Stops all tasks of an ended job, and frees what they have opened.
    func release(_ job: JobID) {
        taskControl.async { [self] in
            for open in state.withLock({ $0.removeValue(forKey: job) })?.opened ?? [] { pool.stop(of: open) }
        }
    }

    /// Deletes the result of a task, before any later order starts it again.
    func discard(_ task: TaskID, _ job: JobID, _ plan: Digest) {
        taskControl.async { [self] in
            if let key = contents.key(of: task, plan, job) { resources.store.remove(key) }
        }
    }

    /// Runs `work` once the orders so far have been carried out.
    func afterOrders(_ work: @escaping @Sendable () -> Void) { taskControl.async(work) }

    func shutDown() {
        taskControl.sync {}
        pool.shutDown()
    }

    /// Renders a task and tells the protocol how it went.
    ///
    /// - Parameter isolated: whether to use a child process, because the task may have caused crashes.
    func start(_ task: TaskID, _ job: JobID, _ plan: Digest, isolated: Bool) {
        let signal = registry.stopSignal(of: job)
        let begin = { @Sendable in if !signal.isSet { self.startNow(task, job, plan, isolated: isolated) } }
        taskControl.async { [self] in
            let isLoaded =
                contents.plan(inMemory: plan) != nil || state.withLock { $0[job]?.open?.plan } == plan
            // Reading the plan again may wait for memory, which must not delay the tasks of other jobs.
            if isLoaded { begin() } else { transfers.add(begin) }
        }
    }

    private func startNow(_ task: TaskID, _ job: JobID, _ plan: Digest, isolated: Bool) {
        let open: OpenJob
        do { open = try openJob(job, plan) } catch let shortage as MemoryShortage
            where shortage.kind == .contended
        {
            // Return the task to the scheduler without counting a failed attempt.
            return post(.foundNoRoom(job, task))
        } catch {
            return post(.failed(job, plan: plan, task, .error(reason: "\(error)")))
        }
        if let cached = state.withLock({ $0[job]?.cached.removeValue(forKey: task.index) }) {
            let signal = registry.stopSignal(of: job)
            return downloads.reuse(cached, for: task, job, plan) {
                if !signal.isSet { self.start(task, job, plan, isolated: isolated) }
            }
        }
        let throttle = Throttle(every: .seconds(1), clock: resources.clock)
        let name = TaskCrashLog.Name(job, plan, task)
        // An overview of finished sheets reads no scene, and a child could not reach the sheets.
        let isSuspect = isolated || resources.crashes.suspects(task: task.index, of: open.job.plan)
        let isolated = isSuspect && !open.job.plan.readsSheets
        let renderer: TaskPool.CustomRenderer? = isolated ? childRenderer(task, plan, open) : nil
        startedTasks.add(1, ordering: .relaxed)
        pool.start(task.index, of: open, customRenderer: renderer) { [self] blocks in
            // An isolated task cannot crash this process, so it needs no crash marker.
            if blocks == 0, !isolated { resources.crashLog.begin(name) }
            resources.serving?.giveWay()
            if throttle.isDue() { post(.progressed(job, task, to: UInt32(clamping: blocks + 1))) }
        } waits: { [self] in
            post(.taskWaits(job, task, waits.reason(for: $0)))
        } report: { [self] outcome in
            resources.crashLog.end(name)
            report(outcome, task, job, plan)
        }
    }

    private func childRenderer(_ task: TaskID, _ plan: Digest, _ open: OpenJob) -> TaskPool.CustomRenderer {
        let cacheBytes = cacheBytes(for: open.job)
        return { [self] progress, isStopped in
            guard let content = try contents.bytes(plan) else {
                return .failed("the job's plan is not on this node")
            }
            resources.logger.info("task \(task) runs in a separate process, in case it crashes nodes")
            return try resources.isolation.render(
                task.index, of: open, content: content, cacheBytes: cacheBytes, progress: progress,
                isStopped: isStopped, died: resources.crashes.note)
        }
    }

    /// Frees a job's decoded blocks and open files after its tasks are done. A repeated task reopens them.
    func closeTasks(of job: JobID) {
        // Returning the job frees it outside the lock.
        _ = state.withLock { state -> OpenJob? in
            guard let open = state[job]?.open?.job else { return nil }
            state[job]?.open = nil
            state[job]?.former = open
            return open
        }
    }

    private func report(
        _ outcome: TaskPool.Outcome, _ task: TaskID, _ job: JobID, _ plan: Digest
    ) {
        resources.delegate?.taskEnded(task.index, outcome)
        switch outcome {
        case .finished(let entry, _):
            pins.adopt(entry.key, plan: plan, of: job)
            post(.resultSized(job, plan: plan, task, bytes: entry.length))
            post(.finished(job, plan: plan, TaskResult(task: task, digest: Digest(entry.digest))))
        case .unreadable(let errors, _): post(.failed(job, plan: plan, task, FailureKind(errors)))
        case .failed(let reason): post(.failed(job, plan: plan, task, .error(reason: JobReason(reason))))
        case .functionFailed(let failure):
            if resources.delegate == nil {
                resources.functions?.log("\(failure)\n\(failure.traceback)", of: job)
            }
            post(.failed(job, plan: plan, task, .error(reason: JobReason("\(failure)"))))
        case .diskFull(let reason):
            resources.disks.noteCacheFailure(reason)
            post(.foundNoRoom(job, task))
        case .stopped: break
        }
    }

    /// Returns the opened job with its cache of decoded blocks, which all tasks of a plan share.
    ///
    /// - Throws: an error if the plan is missing or exceeds this node's memory limit. The protocol starts a
    ///   task on an idle node regardless of its memory need, and any node may have made the plan.
    private func openJob(_ job: JobID, _ plan: Digest) throws -> OpenJob {
        if let open = state.withLock({ $0[job]?.open }), open.plan == plan { return open.job }
        resources.crashes.refresh()
        let loaded = try contents.plan(plan, of: job)
        _ = try loaded.renderPlan.memoryNeed.threads(within: resources.limits)
        let renderResources = pool.resources(seriesBytes: seriesBytes(for: loaded.renderPlan))
        let sources = try resources.scenes.opener(of: loaded, sharesDownloads: true)
        return state.withLock { state in
            if let open = state[job]?.open, open.plan == plan { return open.job }
            let open = OpenJob(
                loaded.renderPlan, cacheBytes: cacheBytes(for: loaded.renderPlan), sources: sources,
                resources: renderResources, runTag: job.tag(of: registry[job]?.run ?? .first),
                readsPeers: loaded.readsPeers,
                functions: resources.functions?.session(for: loaded.content.plan, job: job),
                sheets: sheets.reader(for: loaded.content)
            )
            // A job that has ended meanwhile would never be released again.
            if registry[job] != nil { state[job, default: Opened()].open = (plan, open) }
            if state[job]?.cachedPlan != plan {
                state[job]?.cachedPlan = plan
                state[job]?.cached = loaded.content.cachedResults ?? [:]
            }
            return open
        }
    }

    /// Opens a job separately from the node's regular work, with a small cache.
    package func openSeparately(_ loaded: JobContents.LoadedPlan) throws -> OpenJob {
        OpenJob(
            loaded.renderPlan, cacheBytes: cacheBytes(for: loaded.renderPlan) / 4,
            sources: try resources.scenes.opener(of: loaded),
            resources: pool.resources(seriesBytes: seriesBytes(for: loaded.renderPlan)),
            functions: resources.functions?.session(for: loaded.content.plan, job: nil),
            sheets: sheets.reader(for: loaded.content))
    }

    private func seriesBytes(for job: RenderPlan) -> Int {
        job.memoryNeed.seriesBytes(within: resources.limits, threads: resources.limits.threads)
    }

    private func cacheBytes(for job: RenderPlan) -> Int {
        job.memoryNeed.cacheBytes(within: resources.limits, threads: resources.limits.threads)
    }
}

/// Limits an action to once per interval.
private final class Throttle: Sendable {
    private let pause: Duration
    private let clock: NodeClock
    private let last: Mutex<NodeClock.Instant>

    init(every pause: Duration, clock: NodeClock) {
        self.pause = pause
        self.clock = clock
        last = Mutex(clock.now)
    }

    func isDue() -> Bool {
        let now = clock.now
        return last.withLock { last in
            guard now - last >= pause else { return false }
            last = now
            return true
        }
    }
}
