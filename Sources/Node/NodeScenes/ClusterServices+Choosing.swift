import Basics
package import Catalogues
import Cluster
import Scenes

/// Lists services and collections and fetches thumbnails, through another node if that has the credentials.
extension ClusterServices {
    /// Returns the services that any node knows. A service is usable if any node has its credentials.
    package func states() throws -> [SceneServiceState] {
        var states = catalogues?.states ?? []
        for node in members().sorted() {
            let others = try answer(of: node, to: ServiceQuestion(asksStates: true))?.states ?? []
            states += others.filter { other in !states.contains { $0.name == other.name } }
            let open = Set(others.filter { $0.obstacle == nil }.map(\.name))
            for index in states.indices where open.contains(states[index].name) {
                states[index].obstacle = nil
            }
        }
        return states
    }

    /// Returns the thumbnail of a scene.
    ///
    /// - Throws: an error if there is no such scene, or no image.
    package func quickLook(of scene: SceneName) throws -> QuickLook {
        try ask(
            ServiceQuestion(look: scene), here: { try $0.quickLook(of: scene) },
            read: { $0.look.flatMap(QuickLook.init) })
    }

    /// Lists the collections of a service, or describes the bands of one.
    package func collections(_ query: CollectionQuery) throws -> [SceneCollection] {
        try ask(
            ServiceQuestion(collections: query), here: { try $0.collections(query) }, read: { $0.collections }
        )
    }

    /// Asks this node's catalogues, or other nodes if this one lacks the settings or the credentials.
    private func ask<Value>(
        _ question: ServiceQuestion, here: (any SceneCatalogues) throws -> Value,
        read: (ServiceAnswer) -> Value?
    ) throws -> Value {
        guard let catalogues else { throw RequestError("this node has no catalogues; use another node") }
        do { return try here(catalogues) } catch let missing
            where missing is CredentialsMissing || question.services.contains(where: lacks)
        {
            for node in members().sorted() {
                let answer = try answer(of: node, to: question)
                if let failure = answer?.failure { throw RequestError(failure) }
                if let value = answer.flatMap(read) { return value }
            }
            throw missing
        }
    }
}
