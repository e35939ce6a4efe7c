import Blobs
import Cluster
import Engine
import Foundation
import Journals
import Logging
import Mosaic
import Raster
import Scenes
import Synchronization
import Threads

/// Does what the protocol asks for its jobs: plans, renders, copies, assembles, and writes down. Each request
/// goes to a queue of its kind and is answered by an event, so that the protocol's thread never waits.
final class JobShell: Sendable {
    /// What the shell works with.
    struct Parts {
        let own: NodeID
        let journal: Journal
        let store: BlobStore
        let outputs: OutputStore
        let peers: any PeerFiles
        let limits: MachineLimits
        /// This node's engine, as text.
        let fingerprint: String
        /// Scene files on nodes' disks.
        let scenes: SceneLocator
        /// Renders tasks that processes died of.
        let isolation: TaskIsolation
        /// What is at work, on disk.
        let ledger: TaskLedger
        let room: RoomWatch
        /// A header as the journal keeps it.
        let encode: @Sendable (JobHeader) -> [UInt8]
        let logger: Logger
        /// Plans and assembles in the shell's place.
        var owner: (any JobOwner)?
        var serving: ServingPriority?
    }

    /// What the shell knows of one job in work.
    struct Work {
        var request: Digest?
        var run = RunID.first
        /// The plan whose tasks run here.
        var open: (plan: Digest, job: OpenJob)?
        /// What was open before the assembly. Only tasks that still run keep it, so that they can be stopped.
        weak var former: OpenJob?
        var pins: Set<Digest> = []
        /// Counts what was asked to be planned: an older attempt says nothing any more.
        var planning = 0
        let stop = StopSignal()
        /// When this node heard that the job runs.
        let since = MonotonicClock().now
        var phases = PhaseTimes()

        /// Where its tasks wait or run.
        var opened: [OpenJob] { [open?.job, former].compactMap(\.self) }
    }

    let parts: Parts
    let contents: JobContents
    let pool: TaskPool
    let planningService: PlanningService
    /// Counts the tasks that were handed to the pool, including repeated and speculative ones.
    let startedTasks = Atomic(0)
    private let post: @Sendable (JobEvent) -> Void
    let state = Mutex<[JobID: Work]>([:])
    /// Held while blobs are pinned or let go. The protocol's thread never waits for it.
    private let pinning = NSLock()
    /// The last plan of each job.
    let formerPlans = Mutex<[JobID: Digest]>([:])
    /// What jobs need of the disk.
    let needs = Mutex(DiskNeeds())
    /// Deleted jobs whose outputs are still here.
    let leavers = Mutex<Set<JobID>>([])
    let removals = DispatchQueue(label: "arbutus removals")
    /// Each job has one of these, so that what is written of it keeps its order. Together they wait for one
    /// sync of the disk.
    private let disks = (0..<16).map { DispatchQueue(label: "arbutus journal \($0)") }
    let planning = PlanningThreads()
    let assembling = DispatchQueue(label: "arbutus assembly")
    let transfers: TransferQueue
    /// The results of tables are so small that the round trip limits their rate, unless many are under way.
    let resultTransfers = TransferQueue(atOnce: 16)
    let copies = CopiesUnderWay()
    private let unsavedResults = UnsavedResults()
    let sizes: OutputSizes
    /// Caches the lists of partitions of the jobs that were shown lately, by the digest of their outputs.
    let partitionLists = Mutex<[Digest: [String]]>([:])
    /// For requests and plans, which must not wait behind mosaics.
    private let contentTransfers = TransferQueue(atOnce: 4)
    /// The most bytes that are free on the disk of any node, if this one has not enough. May block.
    let maxRoom = Mutex<@Sendable (_ enough: Int) -> Int>({ _ in .max })
    /// Has the holders of a job's outputs check their copies.
    let suspect = Mutex<@Sendable (JobID) -> Void>({ _ in })
    /// They move with the outputs.
    let histories = Mutex<JobHistories?>(nil)
    /// Lets the servers of these addresses get the nodes' credentials, if the job is an admin's. May block.
    let nameHosts = Mutex<@Sendable (_ addresses: [String], JobID) -> Void>({ _, _ in })
    let isClosing = StopSignal()

    /// - Parameter post: takes events to the protocol; from any thread.
    init(_ parts: Parts, post: @escaping @Sendable (JobEvent) -> Void) {
        self.parts = parts
        self.post = post
        contents = JobContents(journal: parts.journal, peers: parts.peers, scenes: parts.scenes)
        planningService = PlanningService(parts.scenes, limits: parts.limits)
        pool = TaskPool(threads: parts.limits.threads, store: parts.store)
        transfers = TransferQueue(atOnce: 4)
        sizes = OutputSizes(own: parts.own, outputs: parts.outputs, peers: parts.peers)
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
        case .stop(let job, let task): stop(task, job)
        case .pull(let job, let plan, let result, let nodes):
            resultTransfers.add { self.pull(result, job, plan, nodes) }
        case .discard(let job, let plan, let task):
            if let key = key(of: task, plan, job) { parts.store.remove(key) }
        case .assemblePartition(let origin, let order):
            let signal = stopSignal(of: origin.whole)
            assembling.async { self.assemble(order, as: origin, signal) }
        case .assemble(let job, let run, let assembly):
            // Taken now: the job may be cancelled before its turn, and is unknown here then.
            let signal = stopSignal(of: job)
            assembling.async { self.assemble(job, run, assembly, signal) }
        case .copyOutputs(let job, let digest, let node):
            transfers.add { self.copyOutputs(digest, job, from: node) }
        case .keepContents(let header, let nodes):
            contentTransfers.add { self.keepContents(of: header, from: nodes) }
        case .prepareSheet(let job, let sheet, let plan, let node):
            contentTransfers.add { self.prepare(sheet, as: job, plan: plan, from: node) }
        case .pin(let job, let plan, let isPinned): disk(of: job).async { self.pin(job, plan, isPinned) }
        case .erase(let header):
            note(header)
            disk(of: header.id).async { self.erase(header.id, header: header) }
        case .changed(let header): note(header)
        case .send, .exchange, .rumour, .acknowledged, .refused, .answered, .drained, .conflict, .drop: break
        }
    }

    /// Stops all work and returns when nothing runs any more.
    func shutDown() {
        isClosing.set()
        for work in state.withLock({ Array($0.values) }) { work.stop.set() }
        parts.room.shutDown()
        pool.shutDown()
        transfers.shutDown()
        resultTransfers.shutDown()
        for job in unsavedResults.jobs { persistResults(of: job) }
        contentTransfers.shutDown()
        planningService.shutDown()
        planning.shutDown()
        assembling.sync {}
        for disk in disks { disk.sync {} }
        removals.sync {}
    }

    // MARK: The journal

    func disk(of job: JobID) -> DispatchQueue { disks[Int(job.low % UInt64(disks.count))] }

    /// Keeps the request of a job that is handed in here.
    ///
    /// - Returns: its digest.
    func keep(_ request: [UInt8], of job: JobID) async throws -> Digest {
        try await withCheckedThrowingContinuation { continuation in
            disk(of: job).async { [self] in
                let kept = Result { try contents.keep(request, of: job) }
                if case .failure(let error) = kept { parts.room.explains(error) }
                continuation.resume(with: kept)
            }
        }
    }

    private func persist(_ header: JobHeader, from source: NodeID?, finished: Double?) {
        guard !isDeleted(header.id) else { return }
        do {
            var plan: JobPlan?
            if let source {
                _ = try contents.bytes(header.request, of: header.id, from: [source])
                if let digest = header.reign.plan {
                    plan = try contents.plan(digest, of: header.id, from: [source]).plan
                }
            } else if let digest = header.reign.plan {
                // What is in memory is on the disk, too.
                let known =
                    try contents.plan(inMemory: digest)
                    ?? (contents.bytes(digest) == nil ? nil : contents.plan(digest, of: header.id))
                plan = known?.plan
            }
            try store(header, finished: finished)
            post(.persisted(header, plan: plan))
        } catch {
            parts.room.explains(error)
            post(.persistFailed(header, reason: "\(error)"))
        }
    }

    private func persistResults(of job: JobID) {
        do {
            for (plan, results) in unsavedResults.take(job) where !isDeleted(job) {
                try parts.journal.addResults(
                    results.map { Journal.Result(task: $0.task.index, digest: $0.digest.bytes) },
                    plan: plan.bytes, of: job.bytes)
            }
        } catch {
            if !parts.room.explains(error) { log("cannot store results of job \(job): \(error)") }
        }
    }

    // MARK: Plans

    private func fetchPlan(_ digest: Digest, _ job: JobID, _ nodes: [NodeID], attempt: Int) {
        transfers.add {
            do {
                // Those that had it when the job ran may have been replaced since.
                let others = attempt > 0 ? self.parts.scenes.members().filter { !nodes.contains($0) } : []
                let known = try self.contents.plan(digest, of: job, from: nodes + others)
                self.post(.planKnown(job, known.plan, blobs: self.blobs(of: known)))
            } catch {
                guard self.state.withLock({ $0[job] != nil }) else { return }
                let pause = min(5, 0.25 * Double(1 << min(attempt, 5)))
                DispatchQueue.global().asyncAfter(deadline: .now() + pause) {
                    self.fetchPlan(digest, job, nodes, attempt: attempt + 1)
                }
            }
        }
    }

    /// The plan's blobs that lie in our store.
    func blobs(of known: JobContents.Known) -> [TaskResult] {
        known.engine.keys.enumerated().compactMap { number, key in
            parts.store.find(key, verify: false).map {
                TaskResult(task: TaskID(number), digest: Digest($0.digest))
            }
        }
    }

    /// A kept job's plan after a start, and its blobs, which a live job keeps; nil when the plan is not here.
    func restored(_ plan: Digest, of header: JobHeader) -> (plan: JobPlan, blobs: [TaskResult])? {
        guard let known = try? contents.plan(plan, of: header.id) else {
            return nil
        }
        formerPlans.withLock { $0[header.id] = plan }
        if header.isLive {
            note(header)
            pin(header.id, plan, true)
        }
        return (known.plan, blobs(of: known))
    }

    func key(of task: TaskID, _ plan: Digest, _ job: JobID) -> ContentHash? {
        guard let known = try? contents.plan(plan, of: job),
            known.engine.keys.indices.contains(task.index)
        else { return nil }
        return known.engine.keys[task.index]
    }

    // MARK: Bookkeeping

    /// Remembers what a header says of the job's contents; an ended job needs nothing more.
    private func note(_ header: JobHeader) {
        needs.withLock { $0.note(header) }
        if let plan = header.reign.plan, !header.isDeleted { formerPlans.withLock { $0[header.id] = plan } }
        guard header.isLive else { return ended(header.id) }
        state.withLock {
            $0[header.id, default: Work()].request = header.request
            $0[header.id]?.run = header.state.run
            $0[header.id]?.phases.enter(header.reign.phase)
        }
    }

    func stopSignal(of job: JobID) -> StopSignal { state.withLock { $0[job, default: Work()].stop } }

    /// The job needs nothing of this node any more.
    private func ended(_ job: JobID) {
        guard let work = state.withLock({ $0.removeValue(forKey: job) }) else { return }
        work.stop.set()
        for job in work.opened { pool.stop(of: job) }
        disk(of: job).async {
            self.pinning.withLock { for plan in work.pins.sorted() { self.setPins(plan, job, false) } }
            if !work.pins.isEmpty { self.parts.store.collect() }
            self.parts.ledger.forget(job)
        }
    }

    private func pin(_ job: JobID, _ plan: Digest, _ isPinned: Bool) {
        let isChange = pinning.withLock {
            let isChange = state.withLock { state in
                isPinned
                    ? state[job, default: Work()].pins.insert(plan).inserted
                    : state[job]?.pins.remove(plan) != nil
            }
            if isChange { setPins(plan, job, isPinned) }
            return isChange
        }
        if isChange, !isPinned { parts.store.collect() }
    }

    /// The same, from a worker that has a new blob: unless the job is over, its blobs stay from now on.
    func pinAtWork(_ job: JobID, _ plan: Digest) {
        // The job may end meanwhile: then its pins are taken away after this, and not before.
        pinning.withLock {
            let isNew = state.withLock { $0[job]?.pins.insert(plan).inserted ?? false }
            if isNew { setPins(plan, job, true) }
        }
    }

    private func setPins(_ plan: Digest, _ job: JobID, _ isPinned: Bool) {
        guard let known = try? contents.plan(plan, of: job) else {
            return
        }
        for key in known.engine.keys {
            if isPinned { parts.store.pin(key) } else { parts.store.unpin(key) }
        }
    }

    func answer(_ event: JobEvent) { post(event) }

    func log(_ sentence: String) { parts.logger.error("\(sentence)") }
}
