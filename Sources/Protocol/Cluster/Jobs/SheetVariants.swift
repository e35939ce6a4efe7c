/// What a node knows about the jobs that make one sheet.
public struct SheetVariants: Sendable {
    /// All of them, in any run and state.
    public let all: [JobHeader]
    /// Those whose files count for the parent's current run, the best first.
    public let finished: [JobHeader]
    /// Whether the sheet has ended without files, and is not made again in this run.
    public let hasFailed: Bool
}

extension NodeJobs {
    /// Looks up sheets by their keys.
    public func sheets(withKeys keys: Set<Digest>) -> [Digest: SheetVariants] {
        var jobs: [Digest: [JobHeader]] = [:]
        for header in jobTable.headers where !header.isDeleted {
            if case .sheet(let key)? = header.origin?.key, keys.contains(key) {
                jobs[key, default: []].append(header)
            }
        }
        return jobs.mapValues { all in
            let usable = all.filter { job in
                jobTable.parent(of: job).map { ChildAssigner.counts(job, in: $0.state.run, view) } ?? false
            }
            let complete = usable.filter(\.isComplete)
            let partial = usable.filter { !$0.isLive && $0.state.outcome.outputs != nil }.bestSheet(in: view)
            return SheetVariants(
                all: all,
                finished: complete.isEmpty ? partial.map { [$0] } ?? [] : complete.sorted { $0.id > $1.id },
                hasFailed: !ChildAssigner.isLost(usable)
                    && usable.allSatisfy { !$0.isLive && $0.state.outcome.outputs == nil })
        }
    }
}
