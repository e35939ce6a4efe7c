import HTTPTypes
import Hummingbird
import NodeRuntime
import NodeState

// The route that deletes a job and its outputs. It is separate from `DELETE /jobs/ID`, which only cancels, so
// that a late cancellation cannot destroy a finished mosaic.

extension WebServer {
    func addDeletionRoutes(to router: Router<BasicRequestContext>) {
        router.post("jobs/:id/delete") { request, context in
            let job = try await self.modifiableJob(context)
            let forced = request.uri.queryParameters["forced"] == "true"
            do {
                let consequences = await self.node.names.warnings(aboutDeleting: job)
                let report = try await self.node.delete(job, forced: forced)
                return try Self.json(
                    report, unconfirmed: await self.node.confirmations.ofDeletion(job),
                    consequences: consequences)
            } catch let error as RuntimeError {
                throw Problem(.conflict, "\(error)")
            }
        }
    }
}
