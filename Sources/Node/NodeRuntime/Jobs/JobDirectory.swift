import Basics
import Cluster
import Foundation
import NodeState
import Threads

/// Looks up jobs in the protocol's job table, and waits for them to start or end.
struct JobDirectory: Sendable {
    let loop: NodeLoop
    let clock: NodeClock
    /// Broadcasts new and changed job headers.
    private let jobChanges = Listeners<JobHeader>()

    func changed(_ header: JobHeader) { jobChanges.publish(header) }

    /// Returns the matching jobs by id, and their count before the limit. Sheets are not listed separately.
    func jobs(matching query: JobQuery) async -> (jobs: [JobView], matched: Int) {
        // The job table may be large, so it is searched outside the protocol's thread.
        guard let (jobTable, view) = await loop.readState({ $0.jobs.map { ($0.jobTable, $0.view) } }) else {
            return ([], 0)
        }
        let found = query.select(
            from: jobTable, now: clock.protocolTime, clock: clock.unixTime)
        return (found.jobs.map { JobView($0.seen(in: view)) }, found.matched)
    }

    /// The headers of all jobs and sheets that have outputs.
    func headersWithOutputs() async -> [JobHeader] {
        guard let (jobTable, view) = await loop.readState({ $0.jobs.map { ($0.jobTable, $0.view) } }) else {
            return []
        }
        return jobTable.headers.filter { $0.files?.outputs != nil }.map { $0.seen(in: view) }
    }

    /// One job, or nil if this node has not heard of it, or it was deleted.
    func job(_ id: JobID) async -> JobView? {
        await jobIncludingDeleted(id).flatMap { $0.header.isDeleted ? nil : $0 }
    }

    /// Returns the ids that begin with these digits, or the id that a name stands for. A sheet is found only
    /// by its whole id.
    func ids(beginning digits: String) async -> [JobID] {
        if ResultName.isValid(digits) {
            return await loop.readState { $0.status(ofName: digits)?.target }.map { [$0] } ?? []
        }
        if let id = JobID(digits) { return await job(id) == nil ? [] : [id] }
        return await jobs(matching: JobQuery()).jobs.map(\.id).filter { $0.description.hasPrefix(digits) }
    }

    func jobIncludingDeleted(_ id: JobID) async -> JobView? {
        await loop.readState { node in
            node.jobs.flatMap { jobs in jobs.jobTable[id].map { JobView($0.seen(in: jobs.view)) } }
        }
    }

    /// Waits until a job ends, and returns it. A deleted job counts as cancelled.
    func end(of id: JobID) async throws -> JobView {
        // Subscribe before checking, so that the end cannot be missed.
        var ends = jobChanges.subscribe { $0.id == id && !$0.isLive }.makeAsyncIterator()
        while true {
            if let job = await jobIncludingDeleted(id), job.state != .running { return job }
            guard await ends.next() != nil else { throw CancellationError() }
        }
    }

    /// Waits until a job is running, which may require someone to submit or resume it.
    ///
    /// - Throws: `CancellationError`.
    func start(of id: JobID) async throws -> JobView {
        var starts = jobChanges.subscribe { $0.id == id && $0.isLive }.makeAsyncIterator()
        while true {
            if let job = await job(id), job.state == .running { return job }
            guard await starts.next() != nil else { throw CancellationError() }
        }
    }
}
