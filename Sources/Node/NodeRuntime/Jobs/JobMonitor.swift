public import Cluster
import Foundation
public import NodeState
import NodeWork
import Wire

/// Reads a job's progress, events and history, locally or from its coordinator.
public struct JobMonitor: Sendable {
    let id: NodeID
    let loop: NodeLoop
    let queryHandler: NodeQueryHandler
    let peerQueries: PeerQuestions

    /// Returns the events of a job that follow the event `id`.
    func events(of job: JobView, after id: LiveEventID) async throws -> LiveEvents? {
        guard job.coordinator != self.id else { return queryHandler.live.events(of: job.id, after: id) }
        let question = PeerQuestion.events(job.id, term: id.term, number: id.number)
        return try await peerQueries.ask(question, of: [job.coordinator])
    }

    /// Fetches the state of each task from the coordinator, or returns nil if it is no longer known.
    ///
    /// - Throws: `BulkFailure` when the coordinator cannot be reached.
    public func taskStates(of job: JobView) async throws -> TaskStates? {
        try await peerQueries.ask(.tasks(job.id), of: [job.coordinator])
    }

    /// Returns the tasks missing from a partial job's outputs. Returns nil if the job is not partial, or this
    /// node's record of the results is incomplete.
    public func missingTasks(of job: JobView) async -> TaskSet? {
        let header = job.header
        guard case .partial(let count, .some) = header.state.outcome else { return nil }
        return await loop.readState { node in
            guard let log = node.jobs?.done(of: header.id), log.plan == header.termState.plan,
                log.done.count == count
            else { return nil }
            return TaskSet(0, log.count).subtracting(log.done)
        }
    }

    /// Returns a job's history, completed from other live nodes if necessary.
    ///
    /// - Parameter fromAll: whether to ask all live nodes, not only the coordinator and the replica nodes.
    public func history(of job: JobView, fromAll: Bool = true) async throws -> JobHistory {
        let known = try await peerQueries.blocking { [queryHandler] in
            queryHandler.histories.history(of: job.id)
        }
        let isLocalComplete = job.state == .running ? job.coordinator == id : known.recordsEnd(of: job.run)
        if isLocalComplete { return known }
        let liveNodes = Set(await loop.members().filter { $0.status == .alive }.map(\.id))
        var history = known
        var asked: Set<NodeID> = [id]
        for node in [job.coordinator] + job.recordReplicas + job.outputReplicas
            + (fromAll ? liveNodes.sorted() : [])
        where liveNodes.contains(node) && asked.insert(node).inserted {
            // If a node fails, the next one is asked.
            guard let found: JobHistory = try? await peerQueries.ask(.history(job.id, given: []), of: [node])
            else { continue }
            history.merge(found)
            // The coordinator's history is the most complete, because the others send theirs to it.
            if job.state == .running ? node == job.coordinator : history.recordsEnd(of: job.run) { break }
        }
        return history
    }
}
