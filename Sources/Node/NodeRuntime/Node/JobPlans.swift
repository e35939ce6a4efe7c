import Cluster
import Engine
public import Foundation
public import Mosaic
import Synchronization

/// What people see of a job's plan, from this node or from one that has it.
public struct JobPlans: Sendable {
    let id: NodeID
    let shell: JobShell
    let cache: GridCache
    let questions: PeerQuestions

    /// Where the tasks of a job lie; nil while it has no plan.
    ///
    /// - Throws: a sentence when no node that has the plan can be reached.
    public func grid(of job: JobView) async throws -> JobGrid? {
        guard let digest = job.header.reign.plan else { return nil }
        let nodes = job.planHolders
        return try await questions.blocking { [self] in
            if let known = cache.grids.withLock({ $0[digest] }) { return known }
            let others = nodes.filter { $0 != id }
            let known = try shell.contents.planToShow(digest, of: job.id, from: others)
            var grid = try JobGrid(known.engine.plan)
            grid.sheets = SheetLayout(known.content)
            let rules = known.content.plan.rules
            let request = known.content.request.reading(own: rules.ownBands ?? []).calling(rules.models)
            grid.reversedChanges = request.reversedChanges
            grid.captions = request.captions(latitude: grid.area.map { ($0.south + $0.north) / 2 } ?? 0)
            cache.grids.withLock { grids in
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
        guard let plan = try await content(of: job)?.plan, plan.fields != nil else { return nil }
        return try await questions.blocking { try FieldFeatures.geoJSON(of: plan) }
    }

    /// What a job was asked, as it was submitted.
    ///
    /// - Throws: a sentence when no node that has it can be reached.
    public func request(of job: JobView) async throws -> MosaicRequest {
        try await questions.blocking { [self] in
            do {
                let bytes = try shell.contents.bytes(
                    job.header.request, of: job.id, from: job.planHolders.filter { $0 != id })
                return try JSONDecoder().decode(MosaicRequest.self, from: Data(bytes))
            } catch { throw RuntimeError("\(error)") }
        }
    }

    func content(of job: JobView) async throws -> JobContent? {
        guard let digest = job.header.reign.plan else { return nil }
        let others = job.planHolders.filter { $0 != id }
        return try await questions.blocking { [self] in
            try shell.contents.planToShow(digest, of: job.id, from: others).content
        }
    }
}
