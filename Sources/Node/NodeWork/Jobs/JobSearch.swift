import Cluster
import Engine
import Logging
import NodeScenes
import NodeState
import Requests
import Scenes
import Threads

/// Resolves a job's scene search. The planning node searches once with its own services and credentials, and
/// the plan stores the result, so that a takeover or a resume uses the same scenes.
struct JobSearch: Sendable {
    let resources: NodeResources

    /// Returns the request with the scenes of the job's previous plan, or else those of a new search.
    ///
    /// - Parameter providers: the nodes with the clip file, which defines the search area.
    /// - Throws: an error if nothing is found, or a transient one if the search may succeed later.
    func resolve(
        _ request: MosaicRequest, of job: JobID, _ providers: SceneProviders, since: NodeClock.Instant?,
        formerRequest: () -> MosaicRequest?
    )
        throws
        -> MosaicRequest
    {
        guard request.hasPendingSearch else { return request }
        var request = request
        if let former = formerRequest(), former.found != nil {
            request.search = former.search
            request.found = former.found
            return request
        }
        let area = try request.searchedArea(providers)
        let asksNodes = request.search?.searchesNodes == true
        if asksNodes { _ = try resources.scenes.checkLists(since: since?.protocolTime) }
        var searched = try request.searched(by: resources.scenes.services.find, in: area)
        // Check again, because a node may have gone offline during the search.
        if asksNodes, let offlineNode = try resources.scenes.checkLists(since: since?.protocolTime).first,
            let first = searched.request.found?.first
        {
            let warning =
                "node \(offlineNode) is offline, so the search misses the scenes that are stored only on "
                + "that node; start it, and submit the job again"
            searched.request.found?[0].warnings = [warning] + (first.warnings ?? [])
        }
        for note in searched.notes { resources.logger.info("job \(job): \(note)") }
        return searched.request
    }
}
