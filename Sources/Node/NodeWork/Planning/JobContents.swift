import Blobs
package import Cluster
package import Engine
import Files
import Foundation
import Journals
import NodeState
import Plans
import Requests
import Sodium
import Synchronization
import Threads
import Transfers
import Wire

/// Stores the requests and plans of jobs in the journal by digest, and caches decoded plans in memory.
package final class JobContents: Sendable {
    /// A decoded plan in three forms: as stored, for the scheduler, and for the renderer.
    package final class LoadedPlan: Sendable {
        package let content: JobContent
        package let plan: JobPlan
        package let renderPlan: RenderPlan
        /// Whether this node must read some input files from other nodes.
        let readsPeers: Bool

        var isSearchedSheet: Bool { content.request.sheet?.searched != nil }

        /// - Parameter scenes: checks whether this node also has the files that the plan assigns to others.
        /// - Parameter size: the bytes of the encoded plan.
        /// - Parameter job: the content's `job`, if the caller has it already.
        init(
            _ content: JobContent, _ digest: Digest, size: Int = 0, _ scenes: SceneLocator? = nil,
            job: RenderPlan? = nil
        ) {
            self.content = content
            renderPlan = job ?? content.job
            var groups = content.inputLocality.groups
            var lacksFiles = false
            for (number, group) in groups.enumerated() {
                guard let scenes, !(group.readers + [group.provider]).contains(scenes.localID.short) else {
                    continue
                }
                if scenes.findsQuickly(group.samples) {
                    groups[number].readers.append(scenes.localID.short)
                } else {
                    lacksFiles = true
                }
            }
            plan = JobPlan(content, renderPlan, digest: digest, size: size, sceneGroups: groups)
            readsPeers = lacksFiles
        }
    }

    private let journal: Journal
    private let peers: any PeerFiles
    private let scenes: SceneLocator?
    private let clock: NodeClock
    private let cache = Mutex(PlanCache())
    private let written: @Sendable (JobID) -> Void

    /// A least-recently-used cache of plans. Evicted plans are read from the journal again.
    private struct PlanCache {
        private static let maxPlans = 64
        /// Beyond this many scenes in all, only the `minPlans` plans that were used last stay.
        private static let maxScenes = 100_000
        private static let minPlans = 8

        private var plans: [Digest: (plan: LoadedPlan, lastUse: Int)] = [:]
        /// The plans of sheets that have ended. They stay until the next plan comes, for the last writes of
        /// their headers.
        private var retired: Set<Digest> = []
        private var useCounter = 0
        private var lastAdded: NodeClock.Instant?

        subscript(digest: Digest) -> LoadedPlan? {
            mutating get {
                useCounter += 1
                plans[digest]?.lastUse = useCounter
                return plans[digest]?.plan
            }
        }

        /// Drops the plans that no job needs. The latest one may belong to a job that does not name it yet.
        mutating func forget(except needed: Set<Digest>, at now: NodeClock.Instant) {
            let isRecent = lastAdded.map { now - $0 < .seconds(5) } ?? false
            plans = plans.filter {
                needed.contains($0.key) || $0.value.lastUse == useCounter && isRecent
            }
        }

        mutating func retire(_ digest: Digest) {
            if plans[digest]?.plan.isSearchedSheet == true { retired.insert(digest) }
        }

        /// Evicts the retired plans, and returns the files that only they have read.
        mutating func evictRetired() -> Set<String> {
            var files = Set(
                exchange(&retired, with: []).flatMap {
                    plans.removeValue(forKey: $0)?.plan.content.plan.addresses ?? []
                })
            for entry in plans.values where !files.isEmpty && entry.plan.isSearchedSheet {
                files.subtract(entry.plan.content.plan.addresses)
            }
            return files
        }

        /// Adds a plan, and evicts the least recently used ones.
        mutating func add(_ plan: LoadedPlan, _ digest: Digest, at now: NodeClock.Instant) {
            useCounter += 1
            plans[digest] = (plan, useCounter)
            lastAdded = now
            var scenes = 0
            for (rank, entry) in plans.sorted(by: { $0.value.lastUse > $1.value.lastUse }).enumerated() {
                scenes += entry.value.plan.content.plan.scenes.count
                // A node works through the sheets of a mosaic one after the other, and does not return to
                // them.
                let content = entry.value.plan.content
                let isSheet = content.request.sheet != nil && content.cut == nil
                if rank >= Self.maxPlans || rank >= Self.minPlans && (isSheet || scenes > Self.maxScenes) {
                    plans[entry.key] = nil
                }
            }
        }
    }

    /// - Parameter written: is called after a request or plan has been written for a job.
    init(
        journal: Journal, peers: any PeerFiles, scenes: SceneLocator?, clock: NodeClock,
        written: @escaping @Sendable (JobID) -> Void
    ) {
        self.journal = journal
        self.peers = peers
        self.scenes = scenes
        self.clock = clock
        self.written = written
    }

    package func bytes(_ digest: Digest) throws -> [UInt8]? { try journal.content(digest.bytes) }

    /// Stores a job's request or plan, and returns its digest.
    func keep(_ bytes: [UInt8], of job: JobID) throws -> Digest {
        let digest = Digest(of: bytes)
        try journal.setContent(digest.bytes, bytes, of: job.bytes)
        written(job)
        return digest
    }

    /// Returns content from the journal, or downloads it from one of the nodes, verifies it and stores it.
    ///
    /// - Throws: an error when nobody has them.
    package func bytes(_ digest: Digest, of job: JobID, from nodes: [NodeID]) throws -> [UInt8] {
        if let bytes = try bytes(digest) { return bytes }
        let bytes = try fetch(digest, of: job, from: nodes)
        _ = try keep(bytes, of: job)
        return bytes
    }

    private func fetch(_ digest: Digest, of job: JobID, from nodes: [NodeID]) throws -> [UInt8] {
        var failure = "no node is known to have it"
        for node in nodes {
            do {
                let bytes = try peers.bytes(
                    .content(digest), from: node,
                    limit: min(JobContent.byteLimit, MemoryBudget.shared.capacity / JobContent.memoryPerByte))
                guard Digest(of: bytes) == digest else {
                    failure = "node \(node) sent different content"
                    continue
                }
                return bytes
            } catch let error as BulkFailure {
                failure = "\(error)"
            }
        }
        throw ContentAbsent(description: "cannot get content \(digest) of job \(job): \(failure)")
    }

    /// Returns a plan from memory, the journal, or one of the nodes.
    ///
    /// - Throws: an error when nobody has it, or its format is unknown.
    package func plan(_ digest: Digest, of job: JobID, from nodes: [NodeID] = []) throws -> LoadedPlan {
        if let found = cache.withLock({ $0[digest] }) { return found }
        let bytes = try bytes(digest, of: job, from: nodes)
        return try MemoryAccount.holding(
            JobContent.decodingMemory(bytes: bytes.count), for: "reading the plan"
        ) {
            remember(try JobContent(reading: bytes), digest, size: bytes.count)
        }
    }

    /// Returns the keys of a plan's tasks, or none if the plan is not on this node.
    func keys(of plan: Digest, _ job: JobID) -> [ContentHash] {
        (try? self.plan(plan, of: job))?.renderPlan.keys ?? []
    }

    /// Returns the key of a task, or nil if the plan is not on this node or has no such task.
    func key(of task: TaskID, _ plan: Digest, _ job: JobID) -> ContentHash? {
        let keys = keys(of: plan, job)
        return keys.indices.contains(task.index) ? keys[task.index] : nil
    }

    /// Frees the memory of all other plans, which stay in the journal.
    func forgetPlans(except needed: Set<Digest>) {
        cache.withLock { $0.forget(except: needed, at: clock.now) }
    }

    /// Notes that a job has ended. The memory of a node must not grow with the number of sheets that it has
    /// searched.
    func retire(_ digest: Digest) { cache.withLock { $0.retire(digest) } }

    /// Returns a plan for display, which also works when the journal is full or broken.
    ///
    /// - Throws: `RuntimeError` when nobody has it.
    package func planToShow(_ digest: Digest, of job: JobID, from nodes: [NodeID]) throws -> LoadedPlan {
        do {
            do { return try plan(digest, of: job, from: nodes) } catch is JournalError {
                return LoadedPlan(try JobContent(reading: fetch(digest, of: job, from: nodes)), digest)
            }
        } catch is ContentAbsent {
            throw RuntimeError(
                "no reachable node has the plan of job \(job); start a node that made or stored it"
            )
        }
    }

    package func plan(inMemory digest: Digest) -> LoadedPlan? { cache.withLock { $0[digest] } }

    /// Keeps a plan that was made here.
    ///
    /// - Parameter compacts: whether a large plan gets the compact form, which has another digest.
    /// - Throws: `RuntimeError` if other nodes would refuse it for its size.
    package func keep(_ content: JobContent, of job: JobID, compacts: Bool = false) throws -> LoadedPlan {
        let count = content.plan.hasScenes ? content.plan.scenes.count : 0
        // The factors are the estimated bytes of memory per scene while the plan is encoded.
        try MemoryAccount.reserve(
            count * (compacts ? 4000 : 20000), for: "storing the plan of \(count) scenes")
        let made = content.job
        let content =
            compacts && count >= JobContent.minCompactScenes ? content.compacted(job: made) : content
        let hasManyTasks = compacts && content.plan.tasks.count >= JobContent.minPackedTasks
        let bytes = try content.bytes(packsTasks: hasManyTasks)
        guard bytes.count <= JobContent.byteLimit else {
            throw RuntimeError(
                "the job's plan for \(count) scenes takes \(bytes.count >> 20) MiB, and the limit is "
                    + "\(JobContent.byteLimit >> 20) MiB; split the job by area or dates")
        }
        return remember(content, try keep(bytes, of: job), size: bytes.count, job: made)
    }

    private func remember(_ content: JobContent, _ digest: Digest, size: Int, job: RenderPlan? = nil)
        -> LoadedPlan
    {
        let found = LoadedPlan(content, digest, size: size, scenes, job: job)
        let unusedFiles = cache.withLock { cache in
            cache.add(found, digest, at: clock.now)
            return cache.evictRetired()
        }
        if !unusedFiles.isEmpty {
            Downloads.release(unusedFiles)
            ResidentMemory.trim()
        }
        return found
    }
}

/// An error which says that no queried node has a request or a plan.
struct ContentAbsent: Error, CustomStringConvertible {
    let description: String
}
