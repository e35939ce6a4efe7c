import Cluster
public import Engine
public import Mosaic
import Raster
public import Scenes
import Threads

/// What people ask a node before a job: the scenes that it may have, and what it would be.
public struct JobPreviews: Sendable {
    let node: ClusterNode

    /// The scenes below the scene roots of all nodes.
    public func scenes() async throws -> NodesScenes {
        try await node.questions.blocking { [answers = node.answers] in answers.scenes.all() }
    }

    /// Where jobs can search: on the nodes' disks, and in services, by this node's credentials or another
    /// one's.
    public func sceneServices() async throws -> [SceneServiceState] {
        let services = node.shell.parts.scenes.services
        return try await node.questions.blocking { [answers = node.answers] in
            let nodes = SceneServiceState(name: SceneQuery.nodes)
            let others = try services.states()
            return answers.scenes.all().scenes.isEmpty ? others + [nodes] : [nodes] + others
        }
    }

    /// The request with the scenes that it may have.
    ///
    /// - Throws: `RequestError` when the request has to change, also when nothing is found; else what a
    ///   service failed with.
    public func choices(for request: MosaicRequest) async throws -> SettledRequest {
        guard request.search != nil else {
            throw RequestError(
                "the request has no search; add one, such as {\"stac\": \"earth-search\"}")
        }
        var wanted = request
        wanted.found = nil
        try wanted.validate()
        let finder = node.shell.parts.scenes
        return try await node.questions.blocking { [wanted] in
            do { return try finder.settled(wanted) } catch let error as EngineError {
                throw RequestError("\(error)")
            }
        }
    }

    /// The small picture of a scene.
    ///
    /// - Throws: a sentence: there is no such service or scene, or no picture.
    public func quickLook(of scene: SceneName) async throws -> QuickLook {
        let services = node.shell.parts.scenes.services
        return try await withCheckedThrowingContinuation { continuation in
            node.looking.add { continuation.resume(with: Result { try services.quickLook(of: scene) }) }
        }
    }

    /// Plans a request without starting it: reads headers and a coarse sample of the scenes, from this node.
    ///
    /// - Throws: `RequestError`, or a sentence about a scene.
    public func estimate(_ request: MosaicRequest) async throws -> JobPreview {
        try request.validate()
        let members = await node.cluster.all()
        let slots = max(
            1, members.filter { $0.standing == .alive }.reduce(0) { $0 + ($1.engine?.slots ?? 0) })
        let (finder, cache) = (node.shell.parts.scenes, node.shell.planningService.cache)
        return try await node.questions.blocking {
            var work = PlanningWork(threads: MachineSize.cores)
            (work.helpers, work.cache) = (PeerPlanning(finder), cache)
            let settled = try finder.settled(request).request
            let asksNodes = settled.hasListedScenes || finder.fence.isSet
            let owners = asksNodes ? try finder.owners(of: settled) : finder.ownDisk
            let plan = try JobPlanner(settled, owners: owners, signer: finder.services).planned(work: work)
                .plan
            let job = RenderPlan(request: request, plan: plan, fingerprint: "")
            let estimate = JobEstimate(job, threads: slots)
            let grid = try JobGrid(plan)
            let area = grid.area
            return JobPreview(
                crs: plan.grid.crs.name,
                pixels: plan.grid.columns * plan.grid.rows * plan.indices.count * plan.mosaicCount,
                tasks: plan.tasks.count, inputBytes: estimate.bytesToRead,
                scenes: grid.scenes, bbox: area.map { [$0.west, $0.south, $0.unwrappedEast, $0.north] },
                seconds: [estimate.secondsLow, estimate.secondsHigh], slots: slots,
                warnings: plan.warnings)
        }
    }
}
