import Blobs
import Cluster
import Engine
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
extension JobShell {
    /// Renders a task and tells the protocol how it went.
    ///
    /// - Parameter isolated: whether to use a child process, because the task has caused crashes.
    func start(_ task: TaskID, _ job: JobID, _ plan: Digest, isolated: Bool) {
        let signal = stopSignal(of: job)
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
            return postEvent(.foundNoRoom(job, task))
        } catch {
            return postEvent(.failed(job, plan: plan, task, .error(reason: "\(error)")))
        }
        let throttle = Throttle(every: .seconds(1))
        let name = TaskCrashLog.Name(job, plan, task)
        // An overview of a function's sheets reads no scene, and a child could not reach the sheets.
        let isolated = isolated && !open.job.plan.isFunctionOverview
        let renderer: TaskPool.CustomRenderer? = isolated ? childRenderer(task, plan, open) : nil
        startedTasks.add(1, ordering: .relaxed)
        pool.start(task.index, of: open, customRenderer: renderer) { [self] blocks in
            // An isolated task cannot crash this process, so it needs no crash marker.
            if blocks == 0, !isolated { dependencies.crashLog.begin(name) }
            dependencies.serving?.giveWay()
            if throttle.isDue() { postEvent(.progressed(job, task, to: UInt32(clamping: blocks + 1))) }
        } waits: { [self] in
            postEvent(.taskWaits(job, task, reason(for: $0)))
        } report: { [self] outcome in
            dependencies.crashLog.end(name)
            report(outcome, task, job, plan)
        }
    }

    private func childRenderer(_ task: TaskID, _ plan: Digest, _ open: OpenJob) -> TaskPool.CustomRenderer {
        let cacheBytes = cacheBytes(for: open.job)
        return { [self] progress, isStopped in
            guard let content = try contents.bytes(plan) else {
                return .failed("the job's plan is not on this node")
            }
            dependencies.logger.warning(
                "task \(task) rendered in a separate process because it crashed earlier workers")
            return try dependencies.isolation.render(
                task.index, of: open, content: content, cacheBytes: cacheBytes, progress: progress,
                isStopped: isStopped)
        }
    }

    /// Stops a task that waits or runs.
    func stop(_ task: TaskID, _ job: JobID) {
        for open in state.withLock({ $0[job]?.opened ?? [] }) { pool.stop(task.index, of: open) }
    }

    /// Frees a job's decoded blocks and open files after its tasks are done. A repeated task reopens them.
    func closeTasks(of job: JobID) {
        // Returning the job frees it outside the lock, which the protocol's thread also needs.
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
        dependencies.delegate?.taskEnded(task.index, outcome)
        switch outcome {
        case .finished(let entry, _):
            // Pin all of the job's results against eviction until the protocol says which it needs.
            pinIfRunning(job, plan)
            postEvent(.finished(job, plan: plan, TaskResult(task: task, digest: Digest(entry.digest))))
            dependencies.store.unpin(entry.key)
            if isDeleted(job) { dependencies.store.removeUnused([entry.key]) }
        case .unreadable(let errors, _): postEvent(.failed(job, plan: plan, task, FailureKind(errors)))
        case .failed(let reason): postEvent(.failed(job, plan: plan, task, .error(reason: JobReason(reason))))
        case .functionFailed(let failure):
            if dependencies.delegate == nil {
                dependencies.functions?.log("\(failure)\n\(failure.traceback)", of: job)
            }
            postEvent(.failed(job, plan: plan, task, .error(reason: JobReason("\(failure)"))))
        case .diskFull(let reason):
            dependencies.disks.noteCacheFailure(reason)
            postEvent(.foundNoRoom(job, task))
        case .stopped: break
        }
    }

    /// Returns the opened job with its cache of decoded blocks, which all tasks of a plan share.
    ///
    /// - Throws: an error if the plan is missing or exceeds this node's memory limit. The protocol starts a
    ///   task on an idle node regardless of its memory need, and any node may have made the plan.
    private func openJob(_ job: JobID, _ plan: Digest) throws -> OpenJob {
        if let open = state.withLock({ $0[job]?.open }), open.plan == plan { return open.job }
        let loaded = try contents.plan(plan, of: job)
        _ = try loaded.renderPlan.memoryNeed.threads(within: dependencies.limits)
        let resources = pool.resources(seriesBytes: seriesBytes(for: loaded.renderPlan))
        let sources = try dependencies.scenes.opener(of: loaded)
        return state.withLock { state in
            if let open = state[job]?.open, open.plan == plan { return open.job }
            let open = OpenJob(
                loaded.renderPlan, cacheBytes: cacheBytes(for: loaded.renderPlan), sources: sources,
                resources: resources, runTag: job.tag(of: state[job]?.run ?? .first),
                readsPeers: loaded.readsPeers,
                functions: dependencies.functions?.tasks(of: loaded.content, job: job)
            )
            state[job, default: Work()].open = (plan, open)
            return open
        }
    }

    /// Opens a job separately from the node's regular work, with a small cache.
    func openSeparately(_ loaded: JobContents.LoadedPlan) throws -> OpenJob {
        OpenJob(
            loaded.renderPlan, cacheBytes: cacheBytes(for: loaded.renderPlan) / 4,
            sources: try dependencies.scenes.opener(of: loaded),
            resources: pool.resources(seriesBytes: seriesBytes(for: loaded.renderPlan)),
            functions: dependencies.functions?.tasks(of: loaded.content, job: nil))
    }

    private func seriesBytes(for job: RenderPlan) -> Int {
        job.memoryNeed.seriesBytes(within: dependencies.limits, threads: dependencies.limits.threads)
    }

    private func cacheBytes(for job: RenderPlan) -> Int {
        job.memoryNeed.cacheBytes(within: dependencies.limits, threads: dependencies.limits.threads)
    }
}

/// Limits an action to once per interval.
private final class Throttle: Sendable {
    private let pause: Duration
    private let last = Mutex(ContinuousClock.now)

    init(every pause: Duration) { self.pause = pause }

    func isDue() -> Bool {
        let now = ContinuousClock.now
        return last.withLock { last in
            guard now - last >= pause else { return false }
            last = now
            return true
        }
    }
}
