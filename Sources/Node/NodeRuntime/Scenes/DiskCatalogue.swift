import Mosaic
import Scenes

/// The services that a node knows, and the scenes on its own disks beside them.
struct DiskCatalogue: SceneCatalogues {
    let disk: DiskScenes
    /// Nil: the node knows no services.
    let services: (any SceneCatalogues)?

    var states: [SceneServiceState] { services?.states ?? [] }

    func quickLook(of scene: SceneName) throws -> QuickLook {
        guard scene.service == SceneQuery.nodes else {
            guard let services else { throw RequestError("this node has no services; ask another one") }
            return try services.quickLook(of: scene)
        }
        let own = disk.current.scenes?.first { $0.id == scene.id && $0.collection == scene.collection }
        // Another node is asked, as for a service whose credentials it has.
        guard let own else {
            throw CredentialsMissing("no node that answers has the scene \(RequestError.quoted(scene.id))")
        }
        return try ListedPicture.draw(own)
    }
}
