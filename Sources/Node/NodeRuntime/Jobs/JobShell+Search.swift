import Cluster
import Engine
import Logging
import NodeScenes
import Requests
import Scenes
import Synchronization

/// Resolves a job's scene search. The planning node searches once with its own services and credentials, and
/// the plan stores the result, so that a takeover or a resume uses the same scenes.
extension JobShell {
    /// Returns the request with the scenes of the job's previous plan, or else those of a new search.
    ///
    /// - Parameter providers: the nodes with the clip file, which defines the search area.
    /// - Throws: an error if nothing is found, or a transient one if the search may succeed later.
    func resolveSearch(_ request: MosaicRequest, of job: JobID, _ providers: SceneProviders, since: Instant?)
        throws
        -> MosaicRequest
    {
        guard request.hasPendingSearch else { return request }
        var request = request
        if let former = formerPlan(of: job), former.found != nil {
            (request.search, request.found) = (former.search, former.found)
            return request
        }
        let area = try request.searchedArea(providers)
        let asksNodes = request.search?.searchesNodes == true
        if asksNodes { _ = try dependencies.scenes.checkLists(since: since) }
        var searched = try request.searched(by: dependencies.scenes.services.find, in: area)
        // Check again, because a node may have gone offline during the search.
        if asksNodes, let offlineNode = try dependencies.scenes.checkLists(since: since).first,
            let first = searched.request.found?.first
        {
            let warning =
                "node \(offlineNode) is offline, so the search misses the scenes that are stored only on "
                + "that node; start it, and submit the job again"
            searched.request.found?[0].warnings = [warning] + (first.warnings ?? [])
        }
        for note in searched.notes { dependencies.logger.info("job \(job): \(note)") }
        return searched.request
    }

    /// Returns the request with which an earlier run of the job was planned.
    func formerPlan(of job: JobID) -> MosaicRequest? {
        guard let digest = formerPlans.withLock({ $0[job] }) else { return nil }
        guard let plan = try? contents.plan(digest, of: job, from: dependencies.scenes.members()) else {
            return nil
        }
        return plan.content.request
    }
}

extension MosaicRequest {
    /// Whether the search found scenes on the nodes' disks.
    var hasListedScenes: Bool { found?.contains { $0.address != nil } == true }
}
