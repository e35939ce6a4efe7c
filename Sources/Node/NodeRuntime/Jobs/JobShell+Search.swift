import Cluster
import Engine
import Logging
import Mosaic
import Scenes
import Synchronization

// Scenes of jobs that have a search. The node that plans looks for them once, with its own services and
// credentials; the plan holds what it found, so that a take-over and a resume see the same scenes.

extension JobShell {
    /// The request with its scenes: those of the job's former plan, else what a search finds now.
    ///
    /// - Parameter owners: of the clip, whose area is searched.
    /// - Throws: a sentence when nothing is found; `SearchDelay` or `ScenesUnlisted` when it may be later.
    func settled(_ request: MosaicRequest, of job: JobID, _ owners: SceneOwners, since: Instant?) throws
        -> MosaicRequest
    {
        guard request.wantsSearch else { return request }
        var request = request
        if let former = formerPlan(of: job), former.found != nil {
            (request.search, request.found) = (former.search, former.found)
            return request
        }
        let area = try request.searchedArea(owners)
        let asksNodes = request.search?.asksNodes == true
        if asksNodes { _ = try parts.scenes.checkLists(since: since) }
        var settled = try request.settled(by: parts.scenes.services.find, in: area)
        // Once more, because a node may have gone during the search.
        if asksNodes, let away = try parts.scenes.checkLists(since: since).first,
            let first = settled.request.found?.first
        {
            let warning =
                "node \(away) is away: the search lacks scenes that only it has; start it, and submit again"
            settled.request.found?[0].warnings = [warning] + (first.warnings ?? [])
        }
        for note in settled.notes { parts.logger.info("job \(job): \(note)") }
        return settled.request
    }

    /// The request as an earlier run of the job was planned with.
    func formerPlan(of job: JobID) -> MosaicRequest? {
        guard let digest = formerPlans.withLock({ $0[job] }) else { return nil }
        guard let plan = try? contents.plan(digest, of: job, from: parts.scenes.members()) else { return nil }
        return plan.content.request
    }
}

extension MosaicRequest {
    /// Whether scenes on the disks of nodes were found for it.
    var hasListedScenes: Bool { found?.contains { $0.address != nil } == true }
}
