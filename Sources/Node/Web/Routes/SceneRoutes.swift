import Basics
import Hummingbird
import NodeRuntime
import NodeScenes
import Requests

// The route that lists the scenes on the nodes' disks for the command line, in the format that jobs store.

extension WebServer {
    func addSceneRoutes(to router: Router<BasicRequestContext>) {
        router.get("scenes") { request, _ in
            var scenes = try await self.node.previews.scenes()
            if let box = try StacQuery(query: request.uri.query ?? "").shape?.box {
                var filter = SceneFilter()
                filter.area = Area(west: box[0], south: box[1], east: box[2], north: box[3])
                scenes.scenes = scenes.scenes.filter(filter.admits)
            }
            return try Self.json(scenes)
        }
    }
}
