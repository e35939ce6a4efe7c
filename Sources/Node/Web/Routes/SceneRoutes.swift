import Hummingbird
import Mosaic
import NodeRuntime

// The scenes on the nodes' disks for commands, in the form in which jobs keep them.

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
