import Basics
public import Catalogues
import Cluster
public import Engine
import Files
public import NodeScenes
public import NodeState
import NodeWork
import Plans
import Platform
import Projection
public import Requests
import Scenes
import Threads

/// Helps users prepare a job, by listing the available scenes and estimating its size and duration.
public struct JobPreviews: Sendable {
    let node: ClusterNode

    /// Runs work that reads inputs for the current client.
    ///
    /// - Throws: `InquiryFailure`, and what `work` throws.
    func inquire<Value: Sendable>(
        about request: MosaicRequest, session: String? = nil,
        _ work: @escaping @Sendable (StopSignal) throws -> Value
    ) async throws -> Value {
        try await node.resources.inquire(about: request, for: CurrentClient.owner(session: session)) {
            try work($0.stop)
        }
    }

    /// Runs work that decodes a file of fields, or a clip if there are no options, which a client has
    /// uploaded.
    public func decode<Value: Sendable>(
        upload bytes: [UInt8], fieldsOf options: MosaicRequest?,
        _ work: @escaping @Sendable () throws -> Value
    ) async throws -> Value {
        let trial: Trial = options == nil ? .uploadedClip : .uploadedFields
        return try await node.resources.inquire(upload: bytes, as: trial, options ?? MosaicRequest()) {
            try MemoryAccount.holding(0, for: "reading the request", work)
        }
    }

    /// Says what the request with this id has been waiting for, if anything.
    public func wait(ofRequest id: String) -> String? {
        node.resources.inquiries.wait(labelled: id).map { "\($0)".withoutSecrets }
    }

    /// Searches and plans a request without a job.
    func planned(_ request: MosaicRequest, for trial: Trial, _ stop: StopSignal) throws -> (
        request: MosaicRequest, plan: MosaicPlan, sources: PlanSources, survey: SheetSurvey?
    ) {
        let locator = node.resources.scenes
        var work = PlanningWork(threads: MachineSize.cores) { _ in if stop.isSet { throw JobCancelled() } }
        work.helpers = PeerPlanning(locator)
        work.cache = node.shell.planner.service.cache
        let (searched, survey) = try locator.resolveOrSurvey(request)
        let resolved = searched.request
        try node.resources.tryInChild(trial, of: resolved, scope: survey?.scope ?? .job)
        let (plan, sources) = try JobPlanner(
            resolved, providers: locator.fileProviders(of: resolved), signer: locator.services,
            scope: survey?.scope ?? .job
        ).planned(work: work)
        return (resolved, plan, sources, survey)
    }

    /// The scenes below the scene roots of all nodes, with a note for each offline node that has such roots.
    public func scenes() async throws -> NodesScenes {
        try await node.peerQueries.blocking { [queryHandler = node.queryHandler, loop = node.loop] in
            var all = queryHandler.scenes.all()
            let offline = loop.missingMembers()?.absentees.filter { $0.engine?.sceneRoots?.isEmpty == false }
            all.notes += (offline ?? []).map { "node \($0.id) is offline, so its scenes are not listed" }
            return all
        }
    }

    /// Returns the searchable sources: the nodes' disks, and the catalogue services of any node.
    public func sceneServices() async throws -> [SceneServiceState] {
        let services = node.resources.scenes.services
        return try await node.peerQueries.blocking { [queryHandler = node.queryHandler] in
            let nodes = SceneServiceState(name: SceneQuery.nodes)
            let others = try services.states()
            return queryHandler.scenes.all().scenes.isEmpty ? others + [nodes] : [nodes] + others
        }
    }

    /// Runs a request's search, and returns the request with the candidate scenes.
    ///
    /// - Throws: `RequestError` if the request is invalid or finds nothing, or else the service's error.
    public func choices(for request: MosaicRequest) async throws -> SearchedRequest {
        guard request.search != nil else {
            throw RequestError(
                "the request has no search; add one, such as {\"stac\": \"earth-search\"}")
        }
        var wanted = request
        wanted.found = nil
        try wanted.validate()
        let locator = node.resources.scenes
        return try await inquire(about: wanted) { [wanted] _ in
            do { return try locator.resolveSearch(wanted) } catch let error
                where error is EngineError || error is TooManyScenes
            {
                throw RequestError("\(error)")
            }
        }
    }

    /// Lists the collections of a service, or describes the bands of one. The collections on the nodes' disks
    /// always come with their bands.
    public func collections(_ query: CollectionQuery) async throws -> [SceneCollection] {
        guard query.service != SceneQuery.nodes else {
            let all = SceneCollection.all(of: try await scenes().scenes)
            return all.filter { query.collection ?? $0.id == $0.id }
        }
        let services = node.resources.scenes.services
        return try await node.resources.inquiries.run(for: CurrentClient.owner()) { _ in
            try services.collections(query)
        }
    }

    /// Returns the thumbnail of a scene.
    ///
    /// - Throws: an error if there is no such service or scene, or no image.
    public func quickLook(of scene: SceneName) async throws -> QuickLook {
        let services = node.resources.scenes.services
        return try await node.resources.inquiries.run(for: CurrentClient.owner()) { _ in
            try services.quickLook(of: scene)
        }
    }

    /// Plans a request without starting it: reads headers and a coarse sample of the scenes, from this node.
    ///
    /// - Throws: `RequestError`, or an error about a scene.
    public func estimate(_ submitted: MosaicRequest) async throws -> JobPreview {
        try submitted.validate()
        var completed = submitted
        _ = try await node.results.completeIDs(in: &completed)
        let request = completed
        let members = await node.cluster.all()
        let slots = max(
            1, members.filter { $0.status == .alive }.reduce(0) { $0 + ($1.engine?.slots ?? 0) })
        return try await inquire(about: request) { stop in
            let (_, plan, _, survey) = try planned(request, for: .plan, stop)
            let job = RenderPlan(request: request, plan: plan, fingerprint: "")
            let sheets = try survey.map { try SheetEstimate($0, sample: job, threads: slots) }
            let estimate = sheets?.estimate ?? JobEstimate(job, threads: slots)
            let grid = survey?.grid ?? plan.grid
            // A grid that extends beyond the globe has no bounding box in degrees.
            let area = try? Area(covering: grid.bounds, in: grid.crs)
            return JobPreview(
                crs: grid.crs.name, pixels: grid.columns * grid.rows * plan.layers.count * plan.mosaicCount,
                tasks: sheets?.tasks ?? plan.tasks.count, inputBytes: estimate.bytesToRead,
                scenes: try JobGrid(plan).scenes,
                bbox: area.map { [$0.west, $0.south, $0.unwrappedEast, $0.north] },
                seconds: [estimate.secondsLow, estimate.secondsHigh], slots: slots,
                warnings: (sheets.map { [$0.note] } ?? []) + plan.warnings)
        }
    }
}
