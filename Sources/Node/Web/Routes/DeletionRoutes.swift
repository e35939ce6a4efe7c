import HTTPTypes
import Hummingbird
import NodeRuntime

// Deleting has a route of its own: DELETE on a job cancels it, and may come when the mosaic is finished.

extension WebServer {
    func addDeletionRoutes(to router: Router<BasicRequestContext>) {
        router.post("jobs/:id/delete") { request, context in
            let job = try await self.ownJob(context)
            let forced = request.uri.queryParameters["forced"] == "true"
            do {
                let report = try await self.node.delete(job, forced: forced)
                return try Self.json(report, unconfirmed: await self.node.confirmations.ofDeletion(job))
            } catch let error as RuntimeError {
                throw Problem(.conflict, "\(error)")
            }
        }
    }
}
