package import Cluster
import Foundation
import Journals
import Logging
import NodeDisk
import NodeState
import Synchronization
package import Threads
import Wire

/// Stores the headers, requests and results of jobs in the journal, in order for each job.
package final class JobRecordWriter: Sendable {
    private let resources: NodeResources
    private let registry: JobRegistry
    private let contents: JobContents
    private let post: @Sendable (JobEvent) -> Void
    /// Each job uses one of these queues, which keeps its writes in order. Writes on different queues can
    /// share a disk sync.
    private let queues = (0..<16).map { _ in WorkQueue("job record writes") }
    private let unsavedResults = UnsavedResults()
    /// The last header that was queued for each job, until it is written.
    private let lastQueued = Mutex<[JobID: (header: JobHeader, source: NodeID?)]>([:])

    init(
        resources: NodeResources, registry: JobRegistry, contents: JobContents,
        post: @escaping @Sendable (JobEvent) -> Void
    ) {
        self.resources = resources
        self.registry = registry
        self.contents = contents
        self.post = post
    }

    /// Returns the queue on which all writes for a job happen.
    package func queue(of job: JobID) -> WorkQueue { queues[Int(job.low % UInt64(queues.count))] }

    /// Stores a header, and with `source` also the request and plan that it names.
    ///
    /// - Parameter age: the time since the job ended.
    func persist(_ header: JobHeader, from source: NodeID?, age: Span) {
        let finished = header.isLive ? nil : resources.clock.unixTime - age.seconds
        lastQueued.withLock { $0[header.id] = (header, source) }
        queue(of: header.id).async { [self] in
            guard !isSuperseded(header, from: source) else { return }
            persistResults(of: header.id)
            persist(header, from: source, finished: finished)
        }
    }

    /// Stores results after a short delay, together with those that follow.
    func persist(_ results: [TaskResult], of job: JobID, plan: Digest) {
        guard unsavedResults.add(results, of: job, plan: plan) else { return }
        resources.clock.after(.seconds(UnsavedResults.maxSeconds), on: queue(of: job)) { [weak self] in
            self?.persistResults(of: job)
        }
    }

    /// Stores the results that are still waiting, and returns when all writes have ended.
    func flush() {
        for job in unsavedResults.jobs { persistResults(of: job) }
        for queue in queues { queue.sync {} }
    }

    /// Stores the request of a job that was submitted to this node, and returns its digest.
    package func keep(_ request: [UInt8], of job: JobID) async throws -> Digest {
        if case let state = resources.disks.disks.journal, state == .hung || state == .missing {
            throw JobRefusal.other(
                "the journal of this node is \(state); check its disk, or use another node")
        }
        return try await withCheckedThrowingContinuation { continuation in
            queue(of: job).async { [self] in
                let stored = Result {
                    try resources.journal.checkSpaceForJob()
                    return try contents.keep(request, of: job)
                }
                if case .failure(let error) = stored { resources.disks.noteJournalFailure(error) }
                continuation.resume(with: stored)
            }
        }
    }

    // MARK: On the job's queue

    /// Writes a header. A cancellation, a deletion, and the takeover that must precede a cancellation also
    /// succeed on a full disk.
    func store(_ header: JobHeader, finished: Double?) throws {
        let row = Journal.Job(id: header.id.bytes, header: WireHeader.encode(header), finished: finished)
        do { try resources.journal.setJob(row) } catch {
            let stored = try storedHeader(of: header.id)
            let isCancellation = header.state.outcome == .cancelled && stored?.state != header.state
            let isTakeover =
                header.term.node == resources.localID && stored.map { $0.term != header.term } == true
            guard isCancellation || isTakeover else { throw error }
            resources.disks.noteJournalFailure(error)
            try resources.journal.setJob(row, isEssential: true)
        }
    }

    /// Returns whether the journal has the state of `header`. An ended run is written again if a restart
    /// would undo it.
    package func confirmStored(_ header: JobHeader) throws -> Bool {
        let stored = try storedHeader(of: header.id)
        if let stored, stored.state >= header.state { return true }
        guard header.isDeleted || stored != nil && !header.isLive else { return false }
        try store(header, finished: resources.clock.unixTime)
        return true
    }

    /// Returns whether a later revision of a running job's header is queued, which makes this write needless.
    private func isSuperseded(_ header: JobHeader, from source: NodeID?) -> Bool {
        lastQueued.withLock { queued in
            guard let last = queued[header.id] else { return false }
            if last.header == header { queued[header.id] = nil }
            // A coordinator skips none, because it must have each phase on disk before that phase begins.
            return source != nil && header.isLive && last.source == source && last.header.term == header.term
                && last.header.state == header.state
                && last.header.termState.revision > header.termState.revision
        }
    }

    private func storedHeader(of job: JobID) throws -> JobHeader? {
        try resources.journal.header(of: job.bytes).map { try WireHeader.decode($0) }
    }

    private func persist(_ header: JobHeader, from source: NodeID?, finished: Double?) {
        guard !registry.isDeleted(header.id) else { return }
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
            resources.disks.noteJournalFailure(error)
            post(.persistFailed(header, reason: "\(error)"))
        }
    }

    private func persistResults(of job: JobID) {
        do {
            for (plan, results) in unsavedResults.take(job) where !registry.isDeleted(job) {
                try resources.journal.addResults(
                    results.map { Journal.Result(task: $0.task.index, digest: $0.digest.bytes) },
                    plan: plan.bytes, of: job.bytes)
            }
        } catch {
            if !resources.disks.noteJournalFailure(error) {
                resources.logger.error("cannot store results of job \(job): \(error)")
            }
        }
    }
}
