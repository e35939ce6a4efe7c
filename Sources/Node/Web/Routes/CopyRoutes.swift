import HTTPTypes
import Hummingbird
import NodeRuntime

// The copies of mosaics in object storage, for browsers, which have no credentials.

extension WebServer {
    func addCopyRoutes(to router: Router<BasicRequestContext>) {
        router.get("copies") { request, _ in
            guard let address = request.uri.queryParameters["address"].map(String.init) else {
                throw Problem(
                    .badRequest, "add the address of a copied file: /copies?address=s3://…/ndvi.tif")
            }
            do {
                let link = try await self.node.copies.link(to: address)
                // The link ends, so that nobody may keep it.
                return Response(
                    status: .temporaryRedirect, headers: [.location: link, .cacheControl: "no-store"])
            } catch let error as RuntimeError {
                throw Problem(.notFound, "\(error)")
            }
        }
    }
}
