public import Cluster
import Foundation
import Wire

/// How far a job is and what happened to it: answered here, or by its coordinator.
public struct JobMonitor: Sendable {
    let id: NodeID
    let loop: NodeLoop
    let answers: NodeAnswers
    let questions: PeerQuestions

    /// What happened to a job after an event.
    func events(of job: JobView, after id: LiveEventID) async throws -> LiveEvents? {
        guard job.coordinator != self.id else { return answers.live.events(of: job.id, after: id) }
        let question = PeerQuestion.events(job.id, term: id.term, number: id.number)
        return try await questions.ask(question, of: [job.coordinator]).map {
            try JSONDecoder().decode(LiveEvents.self, from: Data($0))
        }
    }

    /// How each task of a job stands, from its coordinator; nil when nobody can tell any more.
    ///
    /// - Throws: `BulkFailure` when the coordinator cannot be reached.
    public func taskStates(of job: JobView) async throws -> TaskStates? {
        try await questions.ask(.tasks(job.id), of: [job.coordinator]).map {
            try JSONDecoder().decode(TaskStates.self, from: Data($0))
        }
    }

    /// The tasks that a partial job's outputs lack, by this node's record of the results; nil when the record
    /// is not whole, or the job not partial.
    public func missingTasks(of job: JobView) async -> TaskSet? {
        let header = job.header
        guard case .partial(let count, .some) = header.state.manifest else { return nil }
        return await loop.look { node in
            guard let log = node.jobs?.done(of: header.id), log.plan == header.reign.plan,
                log.done.count == count
            else { return nil }
            return TaskSet(0, log.count).subtracting(log.done)
        }
    }

    /// What is remembered of a job: by this node, or else by others that live.
    ///
    /// - Parameter fromAll: whether to ask nodes, too, that had no special part in the job.
    public func history(of job: JobView, fromAll: Bool = true) async throws -> JobHistory {
        let known = try await questions.blocking { [answers] in answers.histories.history(of: job.id) }
        let isHere = job.state == .running ? job.coordinator == id : known.tellsEnd(of: job.run)
        if isHere { return known }
        let living = Set(await loop.members().filter { $0.standing == .alive }.map(\.id))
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
