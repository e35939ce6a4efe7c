import HTTPTypes
import Hummingbird
import NodeRuntime
import NodeState

// The route that redirects to a mosaic's copy in object storage, for browsers, which have no credentials.

extension WebServer {
    func addCopyRoutes(to router: Router<BasicRequestContext>) {
        router.get("copies") { request, _ in
            guard let address = request.uri.queryParameters["address"].map(String.init) else {
                throw Problem(
                    .badRequest, "add the URL of a copied file: /copies?address=s3://…/ndvi.tif")
            }
            do {
                let link = try await self.node.copies.link(to: address)
                // The signed link expires, so it must not be cached.
                return Response(
                    status: .temporaryRedirect, headers: [.location: link, .cacheControl: "no-store"])
            } catch let error as RuntimeError {
                throw Problem(.notFound, "\(error)")
            }
        }
    }
}
