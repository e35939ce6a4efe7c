import Cluster
import Mosaic
import Scenes

// What people see of services before a job, also by way of a node that has the credentials.

extension ClusterServices {
    /// The services that any node knows. One that lacks credentials here is without an obstacle when another
    /// node has them.
    func states() throws -> [SceneServiceState] {
        var states = catalogues?.states ?? []
        for node in members().sorted() {
            let others = try answer(of: node, to: ServiceQuestion(asksStates: true))?.states ?? []
            states += others.filter { other in !states.contains { $0.name == other.name } }
            let open = Set(others.filter { $0.obstacle == nil }.map(\.name))
            for place in states.indices where open.contains(states[place].name) {
                states[place].obstacle = nil
            }
        }
        return states
    }

    /// The small picture of a scene.
    ///
    /// - Throws: a sentence: there is no such scene, or no picture.
    func quickLook(of scene: SceneName) throws -> QuickLook {
        guard let catalogues else { throw RequestError("this node has no services; ask another one") }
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
