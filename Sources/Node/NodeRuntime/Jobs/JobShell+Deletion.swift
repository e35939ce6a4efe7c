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

// This file removes a deleted job's data from disk, except what other jobs share (Jobs.md, Deleting).

/// Tracks which stored requests, plans and task results are still in use, and which jobs were deleted.
struct DiskNeeds {
    /// The stored data that one job refers to.
    struct Need {
        let request: Digest
        let plan: Digest?
        /// Whether the job is running or can be resumed. A complete job needs no task results.
        let needsBlobs: Bool
    }

    private(set) var deleted: Set<JobID> = []
    /// The deleted jobs that had no data left at startup, so that the request to erase them is skipped.
    var erased: Set<JobID> = []
    private var needs: [JobID: Need] = [:]

    /// Records a new or changed job header.
    mutating func note(_ header: JobHeader) {
        guard !header.isDeleted else {
            deleted.insert(header.id)
            needs[header.id] = nil
            return
        }
        needs[header.id] = Need(
            request: header.request, plan: header.termState.plan, needsBlobs: !header.isComplete)
    }

    /// Maps each request or plan that is still in use to one job that uses it.
    func remainingUsers(of contents: [Digest]) -> [Digest: JobID] {
        guard !contents.isEmpty else { return [:] }
        var heirs: [Digest: JobID] = [:]
        for (job, need) in needs {
            for content in contents where content == need.request || content == need.plan {
                heirs[content] = job
            }
        }
        return heirs
    }

    /// Returns the plans of the other jobs that still need their task results.
    func plansInUse(besides job: JobID) -> [(plan: Digest, job: JobID)] {
        needs.compactMap { other, need in
            need.needsBlobs && other != job ? need.plan.map { (plan: $0, job: other) } : nil
        }
    }
}

extension JobShell {
    /// Returns whether a job was deleted, in which case late results are discarded.
    func isDeleted(_ job: JobID) -> Bool { needs.withLock { $0.deleted.contains(job) } }

    /// Erases a request or plan that was written after its job was deleted.
    func eraseAgain(_ job: JobID) {
        guard isDeleted(job) else { return }
        disk(of: job).async { self.erase(job, header: nil) }
    }

    /// Replaces all stored data of a deleted job with its header. It runs on the job's disk queue.
    ///
    /// - Parameter header: nil if the journal already has the header or is about to get it.
    func erase(_ job: JobID, header: JobHeader?) {
        var keys: Set<ContentHash> = []
        do {
            let digests = try dependencies.journal.contents(of: job.bytes).map { Digest(bytes: $0) }
            // One of the contents is the request, and the others are plans.
            let shared = needs.withLock { $0.remainingUsers(of: digests) }
            keys = Set(digests.filter { shared[$0] == nil }.flatMap { self.keys(of: $0, job) })
            // Check again, because a job with the same request may have arrived while the plans were read.
            let heirs = needs.withLock { $0.remainingUsers(of: digests) }
            let now = Date().timeIntervalSince1970
            try dependencies.journal.eraseJob(
                job.bytes, header: header.map { (dependencies.encode($0), now) },
                heirs: heirs.map { (content: $0.key.bytes, job: $0.value.bytes) },
                values: [JobHistories.name(job), ComputedTaskLog.name(job), JobStartTimes.name(job)])
        } catch {
            if !dependencies.disks.noteJournalFailure(error) {
                log("cannot delete the record of job \(job): \(error)")
            }
            // The header alone needs little space, and keeps the job from returning at the next start. If
            // that fails too, the retry stores it.
            if let header { try? store(header, finished: Date().timeIntervalSince1970) }
            disk(of: job).asyncAfter(deadline: .now() + 5) { [self] in
                if !isClosing.isSet { erase(job, header: header) }
            }
        }
        formerPlans.withLock { $0[job] = nil }
        dependencies.crashLog.forget(job)
        cacheUpkeep.async { [self, keys] in
            let stored = keys.filter { dependencies.store.find($0, verify: false) != nil }
            guard !stored.isEmpty else { return }
            dependencies.store.removeUnused(stored.subtracting(resultKeysInUse(besides: job)))
        }
        removeOutputs(of: job)
    }

    /// Removes a deleted job's outputs. Removals are batched, because a batch takes no longer than one job.
    func removeOutputs(of job: JobID) {
        pendingRemovals.withLock { _ = $0.insert(job) }
        removals.async { [self] in
            let jobs = pendingRemovals.withLock { exchange(&$0, with: []) }
            guard !jobs.isEmpty else { return }
            purge()
            do { try dependencies.outputs.remove(jobs) } catch {
                log("cannot delete the mosaics of \(jobs.count) jobs: \(error)")
            }
        }
    }

    /// Deletes a surplus replica, in a batch with others. It is kept if the deletion cannot begin soon, since
    /// the other replicas may be gone by then. Files that cannot be deleted are found at the next start.
    func trim(_ outputs: Digest, of job: JobID) {
        pendingTrims.withLock { $0[job] = (outputs, .now + .seconds(15)) }
        removals.async { [self] in
            let batch = pendingTrims.withLock { exchange(&$0, with: [:]) }
            guard !batch.isEmpty, !isClosing.isSet else { return }
            var hasFailed = false
            do {
                try dependencies.outputs.remove {
                    batch.filter { .now < $0.value.deadline }.mapValues(\.outputs.hash)
                }
            } catch {
                hasFailed = true
                if !dependencies.disks.noteFailure(error, in: .mosaics) {
                    log("cannot remove \(batch.count) surplus replicas: \(error)")
                }
            }
            for (job, trim) in batch {
                postEvent(.outputsRemoved(job))
                guard !hasFailed else { continue }
                if dependencies.outputs.hasReference(job, trim.outputs.hash) {
                    postEvent(.outputsFound(job, [trim.outputs], nil))
                } else {
                    dependencies.logger.info("removed a surplus replica", metadata: ["job": "\(job)"])
                    // A resumed run may have written the same files just before.
                    postEvent(.outputsLost(job, outputs: trim.outputs))
                }
            }
        }
    }

    /// Waits until the deletions requested so far are complete.
    func waitForDeletions(of job: JobID) async {
        await withCheckedContinuation { continuation in
            disk(of: job).async { [self] in
                let first = dependencies.disks.disks.cache == .hung ? removals : cacheUpkeep
                first.async { self.removals.async { continuation.resume() } }
            }
        }
    }

    /// Removes all traces of deleted jobs from the journal's files.
    func purgeJournal() { removals.async { self.purge() } }

    private func purge() {
        do { try dependencies.journal.purge() } catch {
            if !dependencies.disks.noteJournalFailure(error) {
                dependencies.logger.warning("\(error); trying again in a minute")
            }
            removals.asyncAfter(deadline: .now() + 60) { [weak self] in
                if let self, !isClosing.isSet { purge() }
            }
        }
    }

    private func resultKeysInUse(besides job: JobID) -> Set<ContentHash> {
        let plans = needs.withLock { $0.plansInUse(besides: job) }
        return Set(plans.flatMap { keys(of: $0.plan, $0.job) })
    }

    private func keys(of plan: Digest, _ job: JobID) -> [ContentHash] {
        guard let loaded = try? contents.plan(plan, of: job) else { return [] }
        return loaded.renderPlan.keys
    }
}
