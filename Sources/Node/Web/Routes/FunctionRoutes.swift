import API
import Cluster
import HTTPTypes
import Hummingbird
import NIOCore
import NodeRuntime
import NodeState
import Requests

/// The routes and the permission for jobs with a user's Python function.
extension WebServer {
    func addFunctionRoutes(to router: Router<BasicRequestContext>) {
        router.post("processes/mosaic/sample") { request, _ in
            try self.checkFunctionPermission()
            let inputs = try await self.inputs(request)
            do {
                let bytes = try await self.node.previews.sample(of: inputs)
                return Response(
                    status: .ok, headers: [.contentType: "application/octet-stream"],
                    body: ResponseBody(byteBuffer: ByteBuffer(bytes: bytes)))
            } catch {
                throw Problem(error, otherwise: .badRequest)
            }
        }
        router.post("processes/mosaic/probe") { request, _ in
            try self.checkFunctionPermission()
            let inputs = try await self.inputs(request)
            do { return try Self.json(await self.node.previews.probe(inputs)) } catch {
                throw Problem(error, otherwise: .badRequest)
            }
        }
        // Tracebacks quote the code, and printed text may hold secrets, so only the owner and admins read
        // them.
        router.get("jobs/:id/log") { _, context in
            try Self.json(await self.node.previews.log(of: self.modifiableJob(context, to: "read its log")))
        }
    }

    /// A node without any token trusts everybody who can reach it, since they could also issue one.
    ///
    /// - Throws: `Problem` unless the request's token may run functions.
    func checkFunctionPermission() throws {
        guard !(CurrentClient.token?.runsFunctions ?? (access.token == nil)) else { return }
        throw Problem(
            .forbidden,
            "the token of \(CurrentClient.token?.name ?? WebToken.adminName) may not run functions; "
                + "an admin can issue a token that allows them: arbutus token new NAME --functions")
    }
}
