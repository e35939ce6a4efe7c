import Basics
import Cluster
import Engine
public import Foundation
public import NodeState
import NodeWork
import Plans
public import Requests
import Threads

/// Reads a job's plan and request for display, fetching them from another node if necessary.
public struct JobPlans: Sendable {
    let id: NodeID
    let contents: JobContents
    let caches: QueryCaches
    let peerQueries: PeerQuestions

    /// Returns the layout of a job's tasks on the map, or nil if the job has no plan yet.
    ///
    /// - Throws: an error when no node that has the plan can be reached.
    public func grid(of job: JobView) async throws -> JobGrid? {
        guard let digest = job.header.termState.plan else { return nil }
        let nodes = job.planProviders
        return try await peerQueries.blocking { [self] in
            if let known = caches.grids[digest] { return known }
            let others = nodes.filter { $0 != id }
            let loaded = try contents.planToShow(digest, of: job.id, from: others)
            var grid = try JobGrid(loaded.renderPlan.plan)
            grid.sheets = SheetLayout(loaded.content)
            let rules = loaded.content.plan.rules
            let request = loaded.content.request.resolved(
                ownBands: rules.ownBands ?? [], models: rules.models)
            grid.reversedChanges = request.reversedChanges
            grid.captions = request.captions(latitude: grid.area.map { ($0.south + $0.north) / 2 } ?? 0)
            caches.grids[digest] = grid
            return grid
        }
    }

    /// Returns the field polygons of a zonal statistics job as GeoJSON; nil for other or unplanned jobs.
    ///
    /// - Throws: an error when no node that has the plan can be reached.
    public func fields(of job: JobView) async throws -> Data? {
        guard let plan = try await content(of: job)?.plan, plan.makesTables else { return nil }
        return try await peerQueries.blocking { try FieldFeatures.geoJSON(of: plan) }
    }

    /// Returns a job's request as it was submitted.
    ///
    /// - Throws: an error when no node that has it can be reached.
    public func request(of job: JobView) async throws -> MosaicRequest {
        try await peerQueries.blocking { [self] in
            do {
                let bytes = try contents.bytes(
                    job.header.request, of: job.id, from: job.planProviders.filter { $0 != id })
                return try JSONDecoder().decode(MosaicRequest.self, from: Data(bytes))
            } catch { throw RuntimeError("\(error)") }
        }
    }

    func content(of job: JobView) async throws -> JobContent? {
        guard let digest = job.header.termState.plan else { return nil }
        let others = job.planProviders.filter { $0 != id }
        return try await peerQueries.blocking { [self] in
            try contents.planToShow(digest, of: job.id, from: others).content
        }
    }
}
