import Blobs
import Cluster
import Engine
import Foundation
import Journals
import Synchronization

// What a deleted job leaves on this disk goes, apart from what other jobs need, too (Jobs.md, Deleting).

/// What jobs need of this node's disk, and which were deleted.
struct DiskNeeds {
    /// One job's.
    struct Need {
        let request: Digest
        let plan: Digest?
        /// It goes on, or may be resumed. A complete job has its outputs and needs no blobs.
        let needsBlobs: Bool
    }

    private(set) var deleted: Set<JobID> = []
    private var needs: [JobID: Need] = [:]

    /// A header is new or changed.
    mutating func note(_ header: JobHeader) {
        guard !header.isDeleted else {
            deleted.insert(header.id)
            needs[header.id] = nil
            return
        }
        needs[header.id] = Need(
            request: header.request, plan: header.reign.plan, needsBlobs: !header.isComplete)
    }

    /// The job was folded away.
    mutating func forget(_ job: JobID) {
        needs[job] = nil
        deleted.remove(job)
    }

    /// For each content that another job needs, too, one such job.
    func heirs(of job: JobID) -> [Digest: JobID] {
        var heirs: [Digest: JobID] = [:]
        for (other, need) in needs where other != job {
            for content in [need.request, need.plan].compactMap(\.self) { heirs[content] = other }
        }
        return heirs
    }

    /// Plans of other jobs that need blobs.
    func plansAtWork(besides job: JobID) -> [(plan: Digest, job: JobID)] {
        needs.sorted { $0.key < $1.key }.compactMap { other, need in
            need.needsBlobs && other != job ? need.plan.map { (plan: $0, job: other) } : nil
        }
    }
}

extension JobShell {
    /// The job was deleted: what comes late of its work is not kept.
    func isDeleted(_ job: JobID) -> Bool { needs.withLock { $0.deleted.contains(job) } }

    /// Keeps the header of a deleted job in place of all else that is stored for it. On the job's queue.
    func erase(_ header: JobHeader) {
        let job = header.id
        let keys = blobKeys(of: job, besides: Set(needs.withLock { $0.heirs(of: job) }.keys))
        // Anew: reading the plans took a while, in which a job with the same request may have come.
        let heirs = needs.withLock { $0.heirs(of: job) }
        do {
            try parts.journal.eraseJob(
                Journal.Job(
                    id: job.bytes, header: parts.encode(header), finished: Date().timeIntervalSince1970),
                heirs: heirs.map { (content: $0.key.bytes, job: $0.value.bytes) })
        } catch {
            if !parts.room.explains(error) { log("cannot delete the record of job \(job): \(error)") }
            // The old record would bring the job back at the next start.
            disk(of: job).asyncAfter(deadline: .now() + 5) { [self] in
                if !isClosing.isSet { erase(header) }
            }
        }
        formerPlans.withLock { $0[job] = nil }
        parts.ledger.forget(job)
        if !keys.isEmpty { parts.store.removeUnused(keys.subtracting(keysAtWork(besides: job))) }
        removeOutputs(of: job)
    }

    /// Removes what is left of a deleted job's outputs; many jobs at a time take as long as one.
    func removeOutputs(of job: JobID) {
        leavers.withLock { _ = $0.insert(job) }
        removals.async { [self] in
            let jobs = leavers.withLock { leavers in
                defer { leavers = [] }
                return leavers
            }
            guard !jobs.isEmpty else { return }
            do { try parts.outputs.remove(jobs) } catch {
                log("cannot delete the mosaics of \(jobs.count) jobs: \(error)")
            }
        }
    }

    /// Returns when all that was asked to be deleted until now is gone.
    func deletionsEnd(of job: JobID) async {
        await withCheckedContinuation { continuation in
            disk(of: job).async { self.removals.async { continuation.resume() } }
        }
    }

    /// The keys of all blobs that a job's plans on this disk name, apart from plans that others have, too.
    private func blobKeys(of job: JobID, besides shared: Set<Digest>) -> Set<ContentHash> {
        guard let digests = try? parts.journal.contents(of: job.bytes) else { return [] }
        // Most of them are plans, and one is the request.
        let plans = digests.map { Digest(bytes: $0) }.filter { !shared.contains($0) }
        return Set(plans.flatMap { keys(of: $0, job) })
    }

    private func keysAtWork(besides job: JobID) -> Set<ContentHash> {
        let plans = needs.withLock { $0.plansAtWork(besides: job) }
        return Set(plans.flatMap { keys(of: $0.plan, $0.job) })
    }

    private func keys(of plan: Digest, _ job: JobID) -> [ContentHash] {
        guard let known = try? contents.plan(plan, of: job) else {
            return []
        }
        return known.engine.keys
    }
}
