import Cluster
import Foundation
import Wire

extension ClusterNode {
    /// What is remembered of a job: by this node, or else by others that live.
    ///
    /// - Parameter fromAll: whether to ask nodes, too, that had no special part in the job.
    public func history(of job: JobView, fromAll: Bool = true) async throws -> JobHistory {
        let known = try await questions.blocking { [answers] in answers.histories.history(of: job.id) }
        let isHere = job.state == .running ? job.coordinator == id : known.tellsEnd(of: job.run)
        if isHere { return known }
        let living = Set(await members().filter { $0.standing == .alive }.map(\.id))
        var history = known
        var asked: Set<NodeID> = [id]
        for node in [job.coordinator] + job.keepers + job.holders + (fromAll ? living.sorted() : [])
        where living.contains(node) && asked.insert(node).inserted {
            let answer = await Result.of {
                // A node of an earlier version tells of itself, which is no history.
                try await questions.ask(.history(job.id, given: []), of: [node]).map {
                    try JSONDecoder().decode(JobHistory.self, from: Data($0))
                }
            }
            guard case .success(let found?) = answer else { continue }
            history.unite(found)
            // Whoever coordinates knows most; what else there is was given to it.
            if job.state == .running ? node == job.coordinator : history.tellsEnd(of: job.run) { break }
        }
        return history
    }
}
