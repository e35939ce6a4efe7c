import Blobs
import Cluster
import Engine
import Foundation
import NodeDisk
import Synchronization
import Threads

/// Protects the task results of running jobs from eviction, and deletes those of deleted jobs.
final class BlobPins: Sendable {
    private let store: BlobStore
    private let registry: JobRegistry
    private let contents: JobContents
    private let cluster: ClusterCalls
    /// The plans whose task results each job protects. The protocol's thread never takes this lock.
    private let pinned = Mutex<[JobID: Set<Digest>]>([:])
    /// Pins and deletes blobs, so that a hung cache blocks no journal queue.
    let queue = WorkQueue("cache pins")

    init(store: BlobStore, registry: JobRegistry, contents: JobContents, cluster: ClusterCalls) {
        self.store = store
        self.registry = registry
        self.contents = contents
        self.cluster = cluster
    }

    /// Pins a plan's blobs, unless the job has ended. It blocks for the disk.
    func pin(_ plan: Digest, of job: JobID) {
        // The lock ensures that a job which ends meanwhile is unpinned after this, not before.
        pinned.withLock { pinned in
            guard registry[job] != nil, pinned[job, default: []].insert(plan).inserted else { return }
            for key in contents.keys(of: plan, job) { store.pin(key) }
        }
    }

    /// Pins or unpins a plan's blobs in the background.
    func set(_ plan: Digest, of job: JobID, isPinned: Bool) {
        queue.async { [self] in isPinned ? pin(plan, of: job) : unpin(of: job) { $0 == plan } }
    }

    /// Unpins the blobs of an ended job in the background.
    func release(_ job: JobID) { queue.async { self.unpin(of: job) { _ in true } } }

    /// Deletes the blobs of a deleted job in the background, except those that another job needs.
    func delete(_ keys: Set<ContentHash>, of job: JobID) {
        queue.async { [self] in
            let stored = keys.filter { store.find($0, verify: false) != nil }
            guard !stored.isEmpty else { return }
            let plans = registry.plansInUse(besides: job) + cluster.scheduledPlans(job)
            let inUse = plans.flatMap { contents.keys(of: $0.plan, $0.job) }
            store.removeUnused(stored.subtracting(inUse))
        }
    }

    /// Takes over a blob that has just been stored with a pin of its own.
    func adopt(_ key: ContentHash, plan: Digest, of job: JobID) {
        // All of the job's results are pinned until the protocol says which it needs.
        pin(plan, of: job)
        store.unpin(key)
        if registry.isDeleted(job) { store.removeUnused([key]) }
    }

    private func unpin(of job: JobID, where isUnused: (Digest) -> Bool) {
        let hasChanged = pinned.withLock { pinned in
            let plans = (pinned[job] ?? []).filter(isUnused)
            pinned[job]?.subtract(plans)
            if pinned[job]?.isEmpty == true { pinned[job] = nil }
            for key in plans.sorted().flatMap({ contents.keys(of: $0, job) }) { store.unpin(key) }
            return !plans.isEmpty
        }
        if hasChanged { store.collect() }
    }
}
