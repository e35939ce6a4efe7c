import API
package import Hummingbird
import NodeRuntime
package import Web

/// The data share's part of a node's HTTP API: entries on the map, their photos and overlays, and a page.
package struct ShareRoutes: WebExtension {
    package var module: String { "ShareWeb" }

    package init() {}

    package func addRoutes(to router: Router<BasicRequestContext>, of server: WebServer) {
        server.addEntryRoutes(to: router)
    }
}

extension WebServer {
    /// Adds `GET /share`, which reports the state of the connection to the team's database.
    func addShareRoutes(to router: Router<BasicRequestContext>) {
        router.get("share") { _, _ in
            let state = await self.node.cluster.shareState()
            return try Self.json(
                ShareAnswer(
                    database: state.standing.rawValue, since: state.since, message: state.message,
                    creatorLimit: EntryQuery.creatorLimit))
        }
    }

    private struct ShareAnswer: Encodable {
        let database: String
        let since: String?
        let message: String?
        let creatorLimit: Int
    }
}
