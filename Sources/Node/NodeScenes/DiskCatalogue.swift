import Basics
package import Catalogues
import Requests
import Scenes

/// Provides thumbnails of the scenes on this node's disks, and delegates to catalogue services for others.
package struct DiskCatalogue: SceneCatalogues {
    package let disk: DiskScenes
    /// The configured catalogue services, if any.
    package let services: (any SceneCatalogues)?

    package init(disk: DiskScenes, services: (any SceneCatalogues)?) {
        self.disk = disk
        self.services = services
    }

    package var states: [SceneServiceState] { services?.states ?? [] }

    package func collections(_ query: CollectionQuery) throws -> [SceneCollection] {
        guard let services else { throw RequestError("this node has no catalogues; use another node") }
        return try services.collections(query)
    }

    package func quickLook(of scene: SceneName) throws -> QuickLook {
        guard scene.service == SceneQuery.nodes else {
            guard let services else { throw RequestError("this node has no catalogues; use another node") }
            return try services.quickLook(of: scene)
        }
        let localScene = disk.current.scenes?.first { $0.id == scene.id && $0.collection == scene.collection }
        // This error makes the caller try another node, as it does for missing credentials.
        guard let localScene else {
            throw CredentialsMissing("no reachable node has the scene \(RequestError.quoted(scene.id))")
        }
        return try LocalThumbnail.draw(localScene)
    }
}
