import API
import Cluster
import Foundation
import Logging
import NodeDisk
import NodeState
import NodeWork
import Threads

/// Cancels, resumes and deletes jobs for users.
struct JobCommands: Sendable {
    let resources: NodeResources
    let loop: NodeLoop
    let waiters: Waiters
    let histories: JobHistories
    let eraser: JobEraser
    let facts: JobFacts
    let copies: StorageCopies
    let sheets: JobSheets

    /// Cancels or resumes the run of a job that this node knows.
    ///
    /// - Returns: the answer of the coordinator, or nil if none came within 35 s.
    func request(_ kind: UserRequest, _ job: JobView) async -> UserAnswer? {
        let run = job.header.state.run
        let time = resources.clock.timestamp
        let answer = await waiters.answer(within: .seconds(35)) {
            loop.post(.job(.request(kind, job.id, run, number: $0)))
        }
        if answer == .accepted {
            let action: JobHistory.Request.RequestedAction = kind == .cancel ? .cancel : .resume
            let affectedRun = kind == .cancel ? run.number : run.number + 1
            histories.recordRequest(
                action, job.id, run: affectedRun, by: CurrentClient.client, at: time)
            resources.logger.info(
                "job \(job.id) \(kind == .cancel ? "cancelled" : "resumed")\(CurrentClient.logSuffix)")
        }
        return answer
    }

    /// Deletes a job and all its data in the whole cluster. Offline nodes delete theirs when they return.
    ///
    /// - Parameter forced: whether to cancel and delete a running job.
    /// - Throws: `RuntimeError` when it runs, or the node does not answer.
    func delete(_ job: JobView, forced: Bool) async throws -> DeletionReport {
        let size = await facts.sizes(of: [job])[job.id]
        let copy = await copies.status(of: job)
        let sheets = await sheets.jobs(of: [job.id])[job.id] ?? []
        let answer = await waiters.answer(within: .seconds(10)) { number in
            loop.post(.job(.delete(job.id, forced: forced, number: number)))
        }
        switch answer {
        case .accepted?: resources.logger.notice("job \(job.id) deleted\(CurrentClient.logSuffix)")
        case .refused(let reason)?: throw RuntimeError(reason)
        case .superseded?, nil:
            throw RuntimeError("node \(resources.localID) is busy; try again to delete job \(job.id)")
        }
        for gone in sheets + [job] { await eraser.waitForDeletions(of: gone.id) }
        return DeletionReport(
            jobID: "\(job.id)", title: job.title, size: size,
            copy: copy?.state == .waiting ? nil : copy?.report)
    }
}
