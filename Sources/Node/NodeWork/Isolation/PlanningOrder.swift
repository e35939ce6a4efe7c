import Cluster
import Engine
import Formats
import Requests
import Scenes
import Transfers

/// The inputs for planning a request. They are `Codable` so that a child process can do the planning.
struct PlanningOrder: Codable {
    let request: MosaicRequest
    var disks: SceneProviders
    var scope = PlanScope.job
    /// The reading that replaces planning, if any.
    var trial: Trial?
    private let node: String
    private let fingerprint: String

    init(_ request: MosaicRequest, _ disks: SceneProviders, on node: NodeID, fingerprint: String) {
        self.request = request
        self.disks = disks
        self.node = "\(node)"
        self.fingerprint = fingerprint
    }

    func content(signer: any FileSigner, work: PlanningWork) throws -> JobContent {
        let (plan, sources) = try JobPlanner(request, providers: disks, signer: signer, scope: scope).planned(
            work: work)
        let providers = try plan.providers(planningNode: node, sources.locations)
        let ids = Dictionary(uniqueKeysWithValues: Set(providers.values).map { ($0, NodeID($0)?.short) })
        return JobContent(
            request: request, plan: plan, fingerprint: fingerprint,
            owners: providers.compactMapValues { ids[$0] ?? nil }, signed: sources.locations.signed)
    }
}
