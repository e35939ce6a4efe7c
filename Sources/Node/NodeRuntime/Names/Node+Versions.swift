import Cluster
import NodeWork

extension Node {
    /// Returns the version of a name that a job, or the job of which it is a part, is to replace.
    func version(before job: JobID) -> JobHeader? {
        var root = job
        while let parent = jobs?.jobTable[root]?.origin?.parent { root = parent }
        let records = names.names.compactMap { names[$0] }
        guard let record = records.first(where: { $0.versions.contains { $0.job == root } }) else {
            return nil
        }
        let candidates = [record.current].compactMap(\.self) + record.versions
        return candidates.filter { $0.job != root }.compactMap { jobs?.jobTable[$0.job] }.first
    }

    /// Returns the version whose scenes an update must keep. The first job of a request has none.
    func version(replacedBy job: JobID) -> ReplacedVersion? {
        guard let table = jobs?.jobTable else { return nil }
        let origin = table[job]?.origin
        let root = origin?.parent ?? job
        for name in names.names {
            guard let version = names[name]?.versions.first(where: { $0.job == root }), version.isScheduled,
                let status = status(ofName: name), status.record.schedule?.salt != root,
                let current = status.comparableVersion, current.id != root
            else { continue }
            let sheets = origin == nil ? [] : table.children(.sheet, of: current.id)
            return ReplacedVersion(
                job: origin == nil
                    ? current : sheets.first { $0.origin?.number == origin?.number && $0.isComplete },
                isSheet: origin != nil, acceptsLoss: !version.warning.isEmpty)
        }
        return nil
    }

    /// The names that have a complete version, each with that job and its sheets and partitions.
    var currentVersions: [(name: NameStatus, results: [JobID])] {
        guard let jobs else { return [] }
        return names.names.compactMap(status(ofName:)).filter { $0.record.current != nil }.map { name in
            (name, name.currentJob.map { jobs.jobTable.results(of: $0, in: jobs.view).map(\.id) } ?? [])
        }
    }

    /// Returns a deleted job with its children, or nothing if it is not known to be deleted.
    func deletedFamily(of job: JobID) -> [JobID] {
        guard let table = jobs?.jobTable, table[job]?.isDeleted == true else { return [] }
        return table.children(of: job, includingDeleted: true).map(\.id) + [job]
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
