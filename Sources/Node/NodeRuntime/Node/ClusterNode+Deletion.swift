import Cluster

/// What a user deleted.
public struct DeletedJob: Codable, Equatable, Sendable {
    /// The job's id.
    public let jobID: String
    public let title: String
    /// Bytes of its mosaics; nil when no node said it in time.
    public let size: Int?
    /// The copy in object storage, which stays; nil without one.
    public let copy: CopyStanding?
}

extension ClusterNode {
    /// Deletes a job with all that it left, in the whole cluster. Nodes that are away follow when they are
    /// back.
    ///
    /// - Parameter forced: also while it runs; that cancels it.
    /// - Throws: `RuntimeError` when it runs, or the node does not answer.
    public func delete(_ job: JobView, forced: Bool) async throws -> DeletedJob {
        let size = await sizes(of: [job])[job.id]
        let copy = await copies.standing(of: job)
        let sheets = await sheetJobs(of: [job.id])[job.id] ?? []
        let answer = await waiters.answer(within: .seconds(10)) { number in
            post(.delete(job.id, forced: forced, number: number))
        }
        switch answer {
        case .accepted?: break
        case .refused(let reason)?: throw RuntimeError(reason)
        case .superseded?, nil: throw RuntimeError("node \(id) is busy; delete job \(job.id) again")
        }
        for gone in sheets + [job] { await shell.deletionsEnd(of: gone.id) }
        return DeletedJob(
            jobID: "\(job.id)", title: job.title, size: size, copy: copy?.state == .waiting ? nil : copy)
    }
}
