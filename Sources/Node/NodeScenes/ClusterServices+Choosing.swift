import Basics
package import Catalogues
import Cluster
import Scenes

/// Lists catalogue services and fetches thumbnails, through another node if that has the credentials.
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
        guard let catalogues else { throw RequestError("this node has no catalogues; use another node") }
        do { return try catalogues.quickLook(of: scene) } catch let missing
            where missing is CredentialsMissing || lacks(scene.service)
        {
            for node in members().sorted() {
                let answer = try answer(of: node, to: ServiceQuestion(look: scene))
                if let failure = answer?.failure { throw RequestError(failure) }
                if let look = answer?.look.flatMap(QuickLook.init) { return look }
            }
            throw missing
        }
    }
}
