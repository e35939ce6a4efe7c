public import Cluster
import Engine
public import Foundation
import Mosaic
import Synchronization
import Wire

// How far a job is: answered here, by its coordinator, or by a node that has its plan.

extension ClusterNode {
    /// What happened to a job after an event.
    public func events(of job: JobView, after id: LiveEventID) async throws -> LiveEvents? {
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
        return await look { node in
            guard let log = node.jobs?.done(of: header.id), log.plan == header.reign.plan,
                log.done.count == count
            else { return nil }
            return TaskSet(0, log.count).subtracting(log.done)
        }
    }

    /// Where the tasks of a job lie; nil while it has no plan.
    ///
    /// - Throws: a sentence when no node that has the plan can be reached.
    public func grid(of job: JobView) async throws -> JobGrid? {
        guard let digest = job.header.reign.plan else { return nil }
        let nodes = job.planHolders
        return try await questions.blocking { [self] in
            if let known = grids.withLock({ $0[digest] }) { return known }
            let others = nodes.filter { $0 != id }
            let known = try shell.contents.planToShow(digest, of: job.id, from: others)
            var grid = try JobGrid(known.engine.plan)
            grid.sheets = SheetLayout(known.content)
            grids.withLock { grids in
                if grids.count >= 32, let one = grids.keys.min() { grids[one] = nil }
                grids[digest] = grid
            }
            return grid
        }
    }

    /// The fields of a job that makes tables, as GeoJSON; nil for other jobs, and while it has no plan.
    ///
    /// - Throws: a sentence when no node that has the plan can be reached.
    public func fields(of job: JobView) async throws -> Data? {
        guard let digest = job.header.reign.plan else { return nil }
        let others = job.planHolders.filter { $0 != id }
        return try await questions.blocking { [self] in
            let plan = try shell.contents.planToShow(digest, of: job.id, from: others).engine.plan
            return plan.fields == nil ? nil : try FieldFeatures.geoJSON(of: plan)
        }
    }
}
