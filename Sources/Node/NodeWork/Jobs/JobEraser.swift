import Blobs
package import Cluster
import Engine
import Foundation
import Journals
import Logging
import NodeDisk
import NodeState
import Platform
import Synchronization
import Threads
import Wire

/// Removes the data of deleted jobs from disk, except what other jobs share, and surplus replicas (Jobs.md,
/// Deleting).
package final class JobEraser: Sendable {
    private let resources: NodeResources
    private let registry: JobRegistry
    private let contents: JobContents
    private let records: JobRecordWriter
    private let pins: BlobPins
    private let post: @Sendable (JobEvent) -> Void
    /// The deleted jobs that had no data left at startup, so that the request to erase them is skipped.
    private let erased = Mutex<Set<JobID>>([])
    /// Deleted jobs whose outputs are still here.
    private let pendingRemovals = Mutex<Set<JobID>>([])
    /// Surplus replicas, each with the time until which its deletion may begin.
    private let pendingTrims = Mutex<[JobID: (outputs: Digest, deadline: NodeClock.Instant)]>([:])
    private let removals = WorkQueue("job removals")

    init(
        resources: NodeResources, registry: JobRegistry, contents: JobContents, records: JobRecordWriter,
        pins: BlobPins, post: @escaping @Sendable (JobEvent) -> Void
    ) {
        self.resources = resources
        self.registry = registry
        self.contents = contents
        self.records = records
        self.pins = pins
        self.post = post
    }

    /// Records that nothing is left of a deleted job.
    package func noteErased(_ job: JobID) { erased.withLock { _ = $0.insert(job) } }

    /// Returns whether nothing was left of a deleted job at startup, until `erase` is called for it.
    package func isErased(_ job: JobID) -> Bool { erased.withLock { $0.contains(job) } }

    /// Starts to replace all stored data of a deleted job with its header.
    func erase(_ header: JobHeader) {
        guard erased.withLock({ $0.remove(header.id) == nil }) else { return }
        records.queue(of: header.id).async { self.erase(header.id, header: header) }
    }

    /// Returns when the removals so far have ended.
    func flush() { removals.sync {} }

    /// Erases a request or plan that was written after its job was deleted.
    func eraseAgain(_ job: JobID) {
        guard registry.isDeleted(job) else { return }
        records.queue(of: job).async { self.erase(job, header: nil) }
    }

    /// Replaces all stored data of a deleted job with its header. It runs on the job's disk queue.
    ///
    /// - Parameter header: nil if the journal already has the header or is about to get it.
    private func erase(_ job: JobID, header: JobHeader?) {
        var keys: Set<ContentHash> = []
        do {
            let digests = try resources.journal.contents(of: job.bytes).map { Digest(bytes: $0) }
            // One of the contents is the request, and the others are plans.
            let shared = registry.remainingUsers(of: digests)
            keys = Set(digests.filter { shared[$0] == nil }.flatMap { contents.keys(of: $0, job) })
            // Check again, because a job with the same request may have arrived while the plans were read.
            let heirs = registry.remainingUsers(of: digests)
            let now = resources.clock.unixTime
            try resources.journal.eraseJob(
                job.bytes, header: header.map { (WireHeader.encode($0), now) },
                heirs: heirs.map { (content: $0.key.bytes, job: $0.value.bytes) },
                values: [JobHistories.name(job), ComputedTaskLog.name(job), JobStartTimes.name(job)])
        } catch {
            if !resources.disks.noteJournalFailure(error) {
                resources.logger.error("cannot delete the record of job \(job): \(error)")
            }
            // The header alone needs little space, and keeps the job from returning at the next start. If
            // that fails too, the retry stores it.
            if let header { try? records.store(header, finished: resources.clock.unixTime) }
            resources.clock.after(.seconds(5), on: records.queue(of: job)) { [self] in
                if !registry.isClosing.isSet { erase(job, header: header) }
            }
        }
        registry.setPlan(nil, of: job)
        resources.crashLog.forget(job)
        pins.delete(keys, of: job)
        removeOutputs(of: job)
    }

    /// Removes a deleted job's outputs. Removals are batched, because a batch takes no longer than one job.
    package func removeOutputs(of job: JobID) {
        pendingRemovals.withLock { _ = $0.insert(job) }
        removals.async { [self] in
            let jobs = pendingRemovals.withLock { exchange(&$0, with: []) }
            guard !jobs.isEmpty else { return }
            purge()
            do { try resources.outputs.remove(jobs) } catch {
                resources.logger.error("cannot delete the mosaics of \(jobs.count) jobs: \(error)")
            }
        }
    }

    /// Deletes a surplus replica, in a batch with others. It is kept if the deletion cannot begin soon, since
    /// the other replicas may be gone by then. Files that cannot be deleted are found at the next start.
    func trim(_ outputs: Digest, of job: JobID) {
        pendingTrims.withLock { $0[job] = (outputs, resources.clock.now + .seconds(15)) }
        removals.async { [self] in
            let batch = pendingTrims.withLock { exchange(&$0, with: [:]) }
            guard !batch.isEmpty, !registry.isClosing.isSet else { return }
            var hasFailed = false
            do {
                try resources.outputs.remove {
                    batch.filter { resources.clock.now < $0.value.deadline }.mapValues(\.outputs.hash)
                }
            } catch {
                hasFailed = true
                if !resources.disks.noteFailure(error, in: .mosaics) {
                    resources.logger.error("cannot remove \(batch.count) surplus replicas: \(error)")
                }
            }
            for (job, trim) in batch {
                post(.outputsRemoved(job))
                guard !hasFailed else { continue }
                if resources.outputs.hasReference(job, trim.outputs.hash) {
                    post(.outputsFound(job, [trim.outputs], nil))
                } else {
                    resources.logger.info("removed a surplus replica", metadata: ["job": "\(job)"])
                    // A resumed run may have written the same files just before.
                    post(.outputsLost(job, outputs: trim.outputs))
                }
            }
        }
    }

    /// Waits until the deletions requested so far are complete.
    package func waitForDeletions(of job: JobID) async {
        await withCheckedContinuation { continuation in
            records.queue(of: job).async { [self] in
                let first = resources.disks.disks.cache == .hung ? removals : pins.queue
                first.async { self.removals.async { continuation.resume() } }
            }
        }
    }

    /// Removes all traces of deleted jobs from the journal's files, and prepares for the next deletion.
    package func start() {
        removals.async { [self] in
            purge()
            resources.outputs.prepareRemovals { registry.isClosing.isSet }
        }
    }

    private func purge() {
        do { try resources.journal.purge() } catch {
            if !resources.disks.noteJournalFailure(error) {
                resources.logger.warning("\(error); trying again in a minute")
            }
            resources.clock.after(.seconds(60), on: removals) { [weak self] in
                if let self, !registry.isClosing.isSet { purge() }
            }
        }
    }
}
