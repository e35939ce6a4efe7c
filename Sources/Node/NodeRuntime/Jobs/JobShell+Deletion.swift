import Blobs
import Cluster
import Engine
import Foundation
import Journals
import Logging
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
    /// Deleted jobs of which the start found nothing left, until the protocol has asked to erase them.
    var erased: Set<JobID> = []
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

    /// For each of the contents that a job needs, one such job.
    func heirs(of contents: [Digest]) -> [Digest: JobID] {
        guard !contents.isEmpty else { return [:] }
        var heirs: [Digest: JobID] = [:]
        for (other, need) in needs {
            for content in contents where content == need.request || content == need.plan {
                heirs[content] = other
            }
        }
        return heirs
    }

    /// Plans of other jobs that need blobs.
    func plansAtWork(besides job: JobID) -> [(plan: Digest, job: JobID)] {
        needs.compactMap { other, need in
            need.needsBlobs && other != job ? need.plan.map { (plan: $0, job: other) } : nil
        }
    }
}

extension JobShell {
    /// The job was deleted: what comes late of its work is not kept.
    func isDeleted(_ job: JobID) -> Bool { needs.withLock { $0.deleted.contains(job) } }

    /// A content was written, perhaps after its job's deletion.
    func eraseAgain(_ job: JobID) {
        guard isDeleted(job) else { return }
        disk(of: job).async { self.erase(job, header: nil) }
    }

    /// Keeps the header of a deleted job in place of all else that is stored for it. On the job's queue.
    ///
    /// - Parameter header: nil: the journal has it, or gets it next.
    func erase(_ job: JobID, header: JobHeader?) {
        var keys: Set<ContentHash> = []
        do {
            let own = try parts.journal.contents(of: job.bytes).map { Digest(bytes: $0) }
            // Most of them are plans, and one is the request.
            let shared = needs.withLock { $0.heirs(of: own) }
            keys = Set(own.filter { shared[$0] == nil }.flatMap { self.keys(of: $0, job) })
            // Anew: reading the plans took a while, in which a job with the same request may have come.
            let heirs = needs.withLock { $0.heirs(of: own) }
            let now = Date().timeIntervalSince1970
            try parts.journal.eraseJob(
                job.bytes, header: header.map { (parts.encode($0), now) },
                heirs: heirs.map { (content: $0.key.bytes, job: $0.value.bytes) },
                values: [JobHistories.name(job), MadeLog.name(job), JobBeginnings.name(job)])
        } catch {
            if !parts.room.explains(error) { log("cannot delete the record of job \(job): \(error)") }
            // The header alone needs little space, and keeps the job from returning at the next start. If
            // that fails too, the retry stores it.
            if let header { try? store(header, finished: Date().timeIntervalSince1970) }
            disk(of: job).asyncAfter(deadline: .now() + 5) { [self] in
                if !isClosing.isSet { erase(job, header: header) }
            }
        }
        formerPlans.withLock { $0[job] = nil }
        parts.ledger.forget(job)
        keys = keys.filter { parts.store.find($0, verify: false) != nil }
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
            purge()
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

    /// Sees to it that nothing of deleted jobs can be read in the journal's files.
    func purgeJournal() { removals.async { self.purge() } }

    private func purge() {
        do { try parts.journal.purge() } catch {
            if !parts.room.explains(error) { parts.logger.warning("\(error); trying again in a minute") }
            removals.asyncAfter(deadline: .now() + 60) { [weak self] in
                if let self, !isClosing.isSet { purge() }
            }
        }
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
