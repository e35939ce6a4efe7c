import Blobs
import Cluster
import Engine
import Foundation
import Logging
import Mosaic
import Raster
import Synchronization
import Threads

// Tasks on this node's workers.

extension JobShell {
    /// Renders a task and tells the protocol how it went.
    ///
    /// - Parameter isolated: in a child process, because processes died of it.
    func start(_ task: TaskID, _ job: JobID, _ plan: Digest, isolated: Bool) {
        guard contents.plan(inMemory: plan) == nil, state.withLock({ $0[job]?.open?.plan }) != plan else {
            return startNow(task, job, plan, isolated: isolated)
        }
        // Reading the plan again may wait for memory, which the protocol's thread must never do.
        let signal = stopSignal(of: job)
        transfers.add { if !signal.isSet { self.startNow(task, job, plan, isolated: isolated) } }
    }

    private func startNow(_ task: TaskID, _ job: JobID, _ plan: Digest, isolated: Bool) {
        let open: OpenJob
        do { open = try openJob(job, plan) } catch let shortage as MemoryShortage
            where shortage.kind == .contended
        {
            // The task goes back without a failed attempt.
            return answer(.foundNoRoom(job, task))
        } catch {
            return answer(.failed(job, plan: plan, task, .error(reason: "\(error)")))
        }
        let pulse = Pulse(every: .seconds(1))
        let name = TaskLedger.Name(job, plan, task)
        let way: TaskPool.OtherWay? = isolated ? child(task, plan, open) : nil
        startedTasks.add(1, ordering: .relaxed)
        pool.start(task.index, of: open, way: way) { [self] blocks in
            // A child's death is not ours.
            if blocks == 0, !isolated { parts.ledger.begin(name) }
            parts.serving?.giveWay()
            if pulse.isDue() { answer(.progressed(job, task, to: UInt32(clamping: blocks + 1))) }
        } waits: { [self] in
            answer(.taskWaits(job, task, reason(for: $0)))
        } report: { [self] outcome in
            parts.ledger.end(name)
            report(outcome, task, job, plan)
        }
    }

    private func child(_ task: TaskID, _ plan: Digest, _ open: OpenJob) -> TaskPool.OtherWay {
        let cacheBytes = cacheBytes(for: open.job)
        return { [self] progress, isStopped in
            guard let content = try contents.bytes(plan) else {
                return .failed("the plan is not on this node")
            }
            parts.logger.warning(
                "task \(task) rendered in a separate process because it crashed earlier workers")
            return try parts.isolation.render(
                task.index, of: open, content: content, cacheBytes: cacheBytes, progress: progress,
                isStopped: isStopped)
        }
    }

    /// Stops a task that waits or runs.
    func stop(_ task: TaskID, _ job: JobID) {
        for open in state.withLock({ $0[job]?.opened ?? [] }) { pool.stop(task.index, of: open) }
    }

    /// Lets go of decoded blocks and open files when the job's tasks are made. One that has to be made again
    /// opens the job anew.
    func closeTasks(of job: JobID) {
        // Returned, so that they are freed after the lock: the protocol's thread waits for it too.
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
        parts.owner?.taskEnded(task.index, outcome)
        switch outcome {
        case .finished(let entry, _):
            // Until the protocol says what it needs, the job keeps all of its blobs.
            pinAtWork(job, plan)
            answer(.finished(job, plan: plan, TaskResult(task: task, digest: Digest(entry.digest))))
            parts.store.unpin(entry.key)
            if isDeleted(job) { parts.store.removeUnused([entry.key]) }
        case .unreadable(let errors, _): answer(.failed(job, plan: plan, task, FailureKind(errors)))
        case .failed(let reason): answer(.failed(job, plan: plan, task, .error(reason: JobReason(reason))))
        case .noRoom(let reason):
            parts.room.lost(reason)
            answer(.foundNoRoom(job, task))
        case .stopped: break
        }
    }

    /// The job with its cache of decoded blocks; one for all tasks of a plan.
    ///
    /// - Throws: a sentence when the plan is not here, or needs more memory than this node gives: the
    ///   protocol starts a task that is alone whatever it needs, and a plan may come from anywhere.
    private func openJob(_ job: JobID, _ plan: Digest) throws -> OpenJob {
        if let open = state.withLock({ $0[job]?.open }), open.plan == plan { return open.job }
        let known = try contents.plan(plan, of: job)
        _ = try known.engine.memoryNeed.threads(within: parts.limits)
        let resources = pool.resources(seriesBytes: seriesBytes(for: known.engine))
        let sources = try parts.scenes.opener(of: known)
        return state.withLock { state in
            if let open = state[job]?.open, open.plan == plan { return open.job }
            let open = OpenJob(
                known.engine, cacheBytes: cacheBytes(for: known.engine), sources: sources,
                resources: resources, runTag: job.tag(of: state[job]?.run ?? .first),
                readsPeers: known.readsPeers)
            state[job, default: Work()].open = (plan, open)
            return open
        }
    }

    /// The same for work apart from the node's own, with a small cache.
    func openApart(_ known: JobContents.Known) throws -> OpenJob {
        OpenJob(
            known.engine, cacheBytes: cacheBytes(for: known.engine) / 4,
            sources: try parts.scenes.opener(of: known),
            resources: pool.resources(seriesBytes: seriesBytes(for: known.engine)))
    }

    private func seriesBytes(for job: RenderPlan) -> Int {
        job.memoryNeed.seriesBytes(
            within: parts.limits, threads: parts.limits.threads)
    }

    private func cacheBytes(for job: RenderPlan) -> Int {
        job.memoryNeed.cacheBytes(
            within: parts.limits, threads: parts.limits.threads)
    }
}

/// Says at most so often that it is time again.
private final class Pulse: Sendable {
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
