import Cluster
import Engine
import Mosaic
import Raster
import Scenes

/// Describes the planning of a request, which the node or its child process does.
struct PlanningOrder: Codable {
    let request: MosaicRequest
    var disks: SceneOwners
    private let node: String
    private let fingerprint: String

    init(_ request: MosaicRequest, _ disks: SceneOwners, on node: NodeID, fingerprint: String) {
        (self.request, self.disks, self.node, self.fingerprint) = (request, disks, "\(node)", fingerprint)
    }

    func content(signer: any FileSigner, work: PlanningWork) throws -> JobContent {
        let (plan, sources) = try JobPlanner(request, owners: disks, signer: signer).planned(work: work)
        let providers = try plan.owners(own: node, sources.places)
        let ids = Dictionary(uniqueKeysWithValues: Set(providers.values).map { ($0, NodeID($0)?.short) })
        return JobContent(
            request: request, plan: plan, fingerprint: fingerprint,
            owners: providers.compactMapValues { ids[$0] ?? nil }, signed: sources.places.signed)
    }
}
