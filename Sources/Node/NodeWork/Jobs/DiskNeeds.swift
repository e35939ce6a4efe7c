import Cluster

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
