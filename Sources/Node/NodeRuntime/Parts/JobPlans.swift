import Cluster
import Engine
public import Foundation
import Mosaic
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
        guard let digest = job.header.reign.plan else { return nil }
        let others = job.planHolders.filter { $0 != id }
        return try await questions.blocking { [self] in
            let plan = try shell.contents.planToShow(digest, of: job.id, from: others).engine.plan
            return plan.fields == nil ? nil : try FieldFeatures.geoJSON(of: plan)
        }
    }
}
