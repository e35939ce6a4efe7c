import Blobs
import Cluster
import Engine
import Foundation
import Journals
import Logging
import NodeDisk
import NodeState
import Platform
import Synchronization
import Threads
import Transfers

/// Performs the I/O and computation that the pure cluster protocol requests for jobs: planning, rendering,
/// transfers, assembly and persistence. Each action runs on a queue and reports back with an event, so that
/// the protocol's thread never blocks.
final class JobShell: Sendable {
    /// The services and settings that the shell depends on.
    struct Dependencies {
        let localID: NodeID
        let journal: Journal
        let store: BlobStore
        let outputs: OutputStore
        let peers: any PeerFiles
        let limits: MachineLimits
        /// Identifies the versions of the program and the libraries that determine pixel values.
        let fingerprint: String
        let scenes: SceneLocator
        /// Runs work that has caused crashes in a child process.
        let isolation: TaskIsolation
        /// Records the running tasks on disk, to attribute crashes to them.
        let crashLog: TaskCrashLog
        let disks: DiskMonitor
        /// Encodes a job header for the journal.
        let encode: @Sendable (JobHeader) -> [UInt8]
        let logger: Logger
        /// A delegate that takes over planning and assembly.
        var delegate: (any SingleJobDelegate)?
        var serving: ServingPriority?
        var functions: NodeFunctions?
    }

    /// The local state of one running job.
    struct Work {
        var request: Digest?
        var run = RunID.first
        /// The plan whose tasks run here.
        var open: (plan: Digest, job: OpenJob)?
        /// A weak reference to the job after `open` is cleared, so that tasks still running can be stopped.
        weak var former: OpenJob?
        /// The plans whose task results are protected from eviction for this job.
        var pins: Set<Digest> = []
        /// The number of the latest planning attempt. The results of older attempts are ignored.
        var planning = 0
        let stop = StopSignal()
        /// When this node heard that the job runs.
        let since = MonotonicClock().now
        var phases = PhaseTimes()

        /// The opened jobs that may have queued or running tasks.
        var opened: [OpenJob] { [open?.job, former].compactMap(\.self) }
    }

    let dependencies: Dependencies
    let contents: JobContents
    let pool: TaskPool
    let planningService: PlanningService
    /// Counts the tasks that were handed to the pool, including repeated and speculative ones.
    let startedTasks = Atomic(0)
    private let post: @Sendable (JobEvent) -> Void
    let state = Mutex<[JobID: Work]>([:])
    /// Guards the pinning and unpinning of blobs. The protocol's thread never takes this lock.
    private let pinLock = NSLock()
    /// The latest plan of each job, which a resumed job reuses. It is remembered after the job ends.
    let formerPlans = Mutex<[JobID: Digest]>([:])
    let needs = Mutex(DiskNeeds())
    /// Deleted jobs whose outputs are still here.
    let pendingRemovals = Mutex<Set<JobID>>([])
    /// Surplus replicas, each with the time until which its deletion may begin.
    let pendingTrims = Mutex<[JobID: (outputs: Digest, deadline: ContinuousClock.Instant)]>([:])
    let removals = DispatchQueue(label: "arbutus removals")
    /// Pins and deletes blobs, so that a hung cache blocks no journal queue.
    let cacheUpkeep = DispatchQueue(label: "arbutus cache")
    /// Starts and stops tasks in order. That touches the disk, which the protocol's thread must never do.
    let taskControl = DispatchQueue(label: "arbutus tasks")
    /// Each job uses one of these queues, which keeps its writes in order. Writes on different queues can
    /// share a disk sync.
    private let journalQueues = (0..<16).map { DispatchQueue(label: "arbutus journal \($0)") }
    let planning = PlanningThreads()
    let assembling = DispatchQueue(label: "arbutus assembly")
    let transfers: TransferQueue
    /// Table results are so small that latency limits their throughput, so many are transferred at once.
    let resultTransfers = TransferQueue(atOnce: 16)
    let copies = ActiveDownloads()
    private let unsavedResults = UnsavedResults()
    let sizes: OutputSizes
    /// Caches the lists of partitions of the jobs that were shown lately, by the digest of their outputs.
    let partitionLists = Mutex<[Digest: [String]]>([:])
    /// Transfers requests and plans, which must not wait behind mosaics.
    private let contentTransfers = TransferQueue(atOnce: 4)
    /// Returns the largest free space of any node, unless this node has enough. It may block.
    let maxFreeBytes = Mutex<@Sendable (_ enough: Int) -> Int>({ _ in .max })
    /// Makes the replica nodes of a job verify their outputs.
    let requestReplicaCheck = Mutex<@Sendable (JobID) -> Void>({ _ in })
    /// The job histories, which are replicated with the outputs.
    let histories = Mutex<JobHistories?>(nil)
    /// Allows the nodes' HTTP credentials for the hosts of these URLs, if an admin owns the job. May block.
    let allowCredentialHosts = Mutex<@Sendable (_ addresses: [String], JobID) -> Void>({ _, _ in })
    let isClosing = StopSignal()

    /// - Parameter post: sends an event to the protocol. It is called from any thread.
    init(_ dependencies: Dependencies, post: @escaping @Sendable (JobEvent) -> Void) {
        self.dependencies = dependencies
        self.post = post
        contents = JobContents(
            journal: dependencies.journal, peers: dependencies.peers, scenes: dependencies.scenes)
        planningService = PlanningService(dependencies.scenes, limits: dependencies.limits)
        pool = TaskPool(threads: dependencies.limits.threads, store: dependencies.store)
        transfers = TransferQueue(atOnce: 4)
        sizes = OutputSizes(
            localID: dependencies.localID, outputs: dependencies.outputs, peers: dependencies.peers)
        contents.written.withLock { $0 = { [weak self] in self?.eraseAgain($0) } }
        MemoryBudget.shared.onShortage(.idle, of: self) { shell, _ in
            shell.contents.forgetPlans(except: Set(shell.livePlans.values))
        }
    }

    /// Carries out an action without waiting.
    func perform(_ action: JobAction) {
        switch action {
        case .persist(let header, let source, let age):
            note(header)
            let finished = header.isLive ? nil : Date().timeIntervalSince1970 - age.seconds
            disk(of: header.id).async {
                self.persistResults(of: header.id)
                self.persist(header, from: source, finished: finished)
            }
        case .persistResults(let job, let plan, let results):
            guard unsavedResults.add(results, of: job, plan: plan) else { return }
            disk(of: job).asyncAfter(deadline: .now() + UnsavedResults.maxSeconds) { [weak self] in
                self?.persistResults(of: job)
            }
        case .plan(let job, let run, let fingerprint, let isolated):
            let number = state.withLock { state in
                state[job, default: Work()].planning += 1
                return state[job]?.planning
            }
            planning.start(job) { self.plan(job, run, fingerprint, number: number, isolated: isolated) }
        case .fetchPlan(let job, let digest, let nodes): fetchPlan(digest, job, nodes, attempt: 0)
        case .start(let job, let task, let plan, let isolated): start(task, job, plan, isolated: isolated)
        case .stop(let job, let task): taskControl.async { self.stop(task, job) }
        case .pull(let job, let plan, let result, let nodes):
            // The pull must follow an earlier order to discard the blob.
            taskControl.async { self.resultTransfers.add { self.pull(result, job, plan, nodes) } }
        case .discard(let job, let plan, let task):
            taskControl.async { [self] in
                if let key = key(of: task, plan, job) { dependencies.store.remove(key) }
            }
        case .assemblePartition(let origin, let order):
            let signal = stopSignal(of: origin.parent)
            assembling.async { self.assemble(order, as: origin, signal) }
        case .assemble(let job, let run, let assembly):
            // Get the signal now, because a job that is cancelled while queued is forgotten.
            let signal = stopSignal(of: job)
            assembling.async { self.assemble(job, run, assembly, signal) }
        case .replicateOutputs(let job, let digest, let nodes, let asker):
            transfers.add { self.copyOutputs(digest, job, from: nodes, for: asker) }
        case .removeOutputs(let job, let digest): trim(digest, of: job)
        case .keepContents(let header, let nodes):
            contentTransfers.add { self.keepContents(of: header, from: nodes) }
        case .prepareSheet(let job, let sheet, let plan, let node):
            contentTransfers.add { self.prepare(sheet, as: job, plan: plan, from: node) }
        case .pin(let job, let plan, let isPinned): cacheUpkeep.async { self.pin(job, plan, isPinned) }
        case .erase(let header):
            note(header)
            disk(of: header.id).async { self.erase(header.id, header: header) }
        case .changed(let header): note(header)
        case .send, .exchange, .rumour, .acknowledged, .refused, .answered, .drained, .conflict, .drop,
            .checkOutputs, .progress:
            break
        }
    }

    /// Stops all work and returns when nothing runs any more.
    func shutDown() {
        isClosing.set()
        for work in state.withLock({ Array($0.values) }) { work.stop.set() }
        dependencies.disks.shutDown()
        taskControl.sync {}
        pool.shutDown()
        transfers.shutDown()
        resultTransfers.shutDown()
        for job in unsavedResults.jobs { persistResults(of: job) }
        contentTransfers.shutDown()
        planningService.shutDown()
        planning.shutDown()
        assembling.sync {}
        for disk in journalQueues { disk.sync {} }
        cacheUpkeep.sync {}
        removals.sync {}
    }

    // MARK: The journal

    func disk(of job: JobID) -> DispatchQueue { journalQueues[Int(job.low % UInt64(journalQueues.count))] }

    /// Stores the request of a job that was submitted to this node, and returns its digest.
    func keep(_ request: [UInt8], of job: JobID) async throws -> Digest {
        if case let state = dependencies.disks.disks.journal, state == .hung || state == .missing {
            throw JobRefusal.other(
                "the journal of this node is \(state); check its disk, or use another node")
        }
        return try await withCheckedThrowingContinuation { continuation in
            disk(of: job).async { [self] in
                let stored = Result {
                    try dependencies.journal.checkSpaceForJob()
                    return try contents.keep(request, of: job)
                }
                if case .failure(let error) = stored { dependencies.disks.noteJournalFailure(error) }
                continuation.resume(with: stored)
            }
        }
    }

    private func persist(_ header: JobHeader, from source: NodeID?, finished: Double?) {
        guard !isDeleted(header.id) else { return }
        do {
            var plan: JobPlan?
            if let source {
                _ = try contents.bytes(header.request, of: header.id, from: [source])
                if let digest = header.termState.plan {
                    plan = try contents.plan(digest, of: header.id, from: [source]).plan
                }
            } else if let digest = header.termState.plan {
                // A cached plan is always on disk too.
                let loaded =
                    try contents.plan(inMemory: digest)
                    ?? (contents.bytes(digest) == nil ? nil : contents.plan(digest, of: header.id))
                plan = loaded?.plan
            }
            try store(header, finished: finished)
            post(.persisted(header, plan: plan))
        } catch {
            dependencies.disks.noteJournalFailure(error)
            post(.persistFailed(header, reason: "\(error)"))
        }
    }

    private func persistResults(of job: JobID) {
        do {
            for (plan, results) in unsavedResults.take(job) where !isDeleted(job) {
                try dependencies.journal.addResults(
                    results.map { Journal.Result(task: $0.task.index, digest: $0.digest.bytes) },
                    plan: plan.bytes, of: job.bytes)
            }
        } catch {
            if !dependencies.disks.noteJournalFailure(error) {
                log("cannot store results of job \(job): \(error)")
            }
        }
    }

    // MARK: Plans

    private func fetchPlan(_ digest: Digest, _ job: JobID, _ nodes: [NodeID], attempt: Int) {
        transfers.add {
            do {
                // The nodes that had the plan when the job ran may have been replaced since.
                let others =
                    attempt > 0 ? self.dependencies.scenes.members().filter { !nodes.contains($0) } : []
                let loaded = try self.contents.plan(digest, of: job, from: nodes + others)
                self.post(.planKnown(job, loaded.plan, blobs: self.blobs(of: loaded)))
            } catch {
                guard self.state.withLock({ $0[job] != nil }) else { return }
                let pause = min(5, 0.25 * Double(1 << min(attempt, 5)))
                DispatchQueue.global().asyncAfter(deadline: .now() + pause) {
                    self.fetchPlan(digest, job, nodes, attempt: attempt + 1)
                }
            }
        }
    }

    /// Returns the plan's task results that are in the local store.
    func blobs(of loaded: JobContents.LoadedPlan) -> [TaskResult] {
        loaded.renderPlan.keys.enumerated().compactMap { number, key in
            dependencies.store.find(key, verify: false).map {
                TaskResult(task: TaskID(number), digest: Digest($0.digest))
            }
        }
    }

    /// Loads a stored job's plan and results at startup, and pins them if the job is still running.
    func restored(_ plan: Digest, of header: JobHeader) -> (plan: JobPlan, blobs: [TaskResult])? {
        guard let loaded = try? contents.plan(plan, of: header.id) else { return nil }
        formerPlans.withLock { $0[header.id] = plan }
        if header.isLive {
            note(header)
            pin(header.id, plan, true)
        }
        return (loaded.plan, blobs(of: loaded))
    }

    func key(of task: TaskID, _ plan: Digest, _ job: JobID) -> ContentHash? {
        guard let loaded = try? contents.plan(plan, of: job),
            loaded.renderPlan.keys.indices.contains(task.index)
        else { return nil }
        return loaded.renderPlan.keys[task.index]
    }

    // MARK: Bookkeeping

    /// Records the request, plan and phase that a header names, or releases the job if it has ended.
    private func note(_ header: JobHeader) {
        needs.withLock { $0.note(header) }
        if let plan = header.termState.plan, !header.isDeleted {
            formerPlans.withLock { $0[header.id] = plan }
        }
        guard header.isLive else { return releaseWork(header.id) }
        state.withLock {
            $0[header.id, default: Work()].request = header.request
            $0[header.id]?.run = header.state.run
            $0[header.id]?.phases.enter(header.termState.phase)
        }
    }

    func stopSignal(of job: JobID) -> StopSignal { state.withLock { $0[job, default: Work()].stop } }

    /// Stops the work of an ended job and releases its resources.
    private func releaseWork(_ job: JobID) {
        guard let work = state.withLock({ $0.removeValue(forKey: job) }) else { return }
        work.stop.set()
        taskControl.async { for job in work.opened { self.pool.stop(of: job) } }
        cacheUpkeep.async {
            self.pinLock.withLock { for plan in work.pins.sorted() { self.setPins(plan, job, false) } }
            if !work.pins.isEmpty { self.dependencies.store.collect() }
        }
        disk(of: job).async { self.dependencies.crashLog.forget(job) }
    }

    private func pin(_ job: JobID, _ plan: Digest, _ isPinned: Bool) {
        let isChange = pinLock.withLock {
            let isChange = state.withLock { state in
                isPinned
                    ? state[job, default: Work()].pins.insert(plan).inserted
                    : state[job]?.pins.remove(plan) != nil
            }
            if isChange { setPins(plan, job, isPinned) }
            return isChange
        }
        if isChange, !isPinned { dependencies.store.collect() }
    }

    /// Pins a job's blobs when a worker has produced a new one, unless the job has ended.
    func pinIfRunning(_ job: JobID, _ plan: Digest) {
        // The lock ensures that a job which ends meanwhile is unpinned after this, not before.
        pinLock.withLock {
            let isNew = state.withLock { $0[job]?.pins.insert(plan).inserted ?? false }
            if isNew { setPins(plan, job, true) }
        }
    }

    private func setPins(_ plan: Digest, _ job: JobID, _ isPinned: Bool) {
        guard let loaded = try? contents.plan(plan, of: job) else { return }
        for key in loaded.renderPlan.keys {
            if isPinned { dependencies.store.pin(key) } else { dependencies.store.unpin(key) }
        }
    }

    /// Reports the outcome of an action to the protocol.
    func postEvent(_ event: JobEvent) { post(event) }

    func log(_ sentence: String) { dependencies.logger.error("\(sentence)") }
}
