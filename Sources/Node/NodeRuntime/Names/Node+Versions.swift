import Cluster

extension Node {
    /// Returns whether a job makes all or part of a new version of a name that already has a result.
    func isUpdate(_ job: JobID) -> Bool {
        var root = job
        while let parent = jobs?.jobTable[root]?.origin?.parent { root = parent }
        return names.names.compactMap { names[$0] }.contains { record in
            record.versions.count > 1 && record.versions.contains { $0.job == root }
        }
    }

    /// Returns the plans whose task results the next updates of schedules will reuse.
    ///
    /// - Parameter job: a deleted job. If it is a sheet, only the sheets with its number can share its tasks.
    func scheduledPlans(like job: JobID) -> [(plan: Digest, job: JobID)] {
        guard let table = jobs?.jobTable else { return [] }
        var headers = names.names.compactMap { names[$0] }.filter { $0.schedule != nil }
            .compactMap { $0.current.flatMap { table[$0.job] } }
        if let number = table[job]?.origin?.number {
            headers = headers.flatMap { table.children(of: $0.id) }.filter { $0.origin?.number == number }
        }
        return headers.filter { $0.id != job }.compactMap { header in
            header.termState.plan.map { (plan: $0, job: header.id) }
        }
    }
}
