import Basics
import HTTPTypes
import Hummingbird

/// Keeps caches from storing any response to a URL with the name of a result, because the name may move at
/// any time.
struct NameMiddleware<Context: RequestContext>: RouterMiddleware {
    func handle(_ request: Request, context: Context, next: (Request, Context) async throws -> Response)
        async throws -> Response
    {
        var response = try await next(request, context)
        let words = ["id", "name", "collection", "item"].compactMap { context.parameters.get($0) }
        let isAboutJobs = ["/jobs/", "/artifacts/", "/stac/", "/names/"].contains(
            where: request.uri.path.hasPrefix)
        if isAboutJobs, words.contains(where: ResultName.isValid) {

            // With `no-cache`, closing one dataset makes GDAL forget the version that its other open datasets
            // read.
            response.headers[.cacheControl] = "no-store"

        }
        return response
    }
}
