import Foundation
import HTTPTypes
import Hummingbird

/// Adds browser security headers to every response, and CORS headers for the configured origins.
struct SafetyMiddleware<Context: RequestContext>: RouterMiddleware {
    let access: AccessRules

    /// The content security policy allows only this server's resources and OpenStreetMap's images, and no
    /// inline scripts or styles.
    static var policy: String {
        "default-src 'self'; img-src 'self' data: blob: https://tile.openstreetmap.org; "
            + "style-src 'self'; script-src 'self'; connect-src 'self'; object-src 'none'; "
            + "base-uri 'none'; form-action 'none'; frame-ancestors 'none'"
    }

    func handle(
        _ request: Request, context: Context, next: (Request, Context) async throws -> Response
    ) async throws -> Response {
        let base = request.headers[.basePath] ?? ""
        // The pages use relative URLs, so a reverse proxy's path prefix needs a trailing slash.
        var response =
            request.uri.path == base && !base.isEmpty ? .redirect(to: "/") : try await next(request, context)
        if let location = response.headers[.location], location.hasPrefix("/") {
            response.headers[.location] = base + location
        }
        response.headers[.contentSecurityPolicy] = Self.policy
        response.headers[.xContentTypeOptions] = "nosniff"
        // OpenStreetMap requires a referrer. Sending only the origin keeps the URLs of jobs private.
        response.headers[HTTPField.Name("Referrer-Policy")!] = "strict-origin"
        guard access.isAllowedOrigin(request.head, for: .read) else { return response }
        response.headers[.accessControlAllowOrigin] = request.headers[.origin]
        response.headers[.accessControlExposeHeaders] = "ETag, Location, Upload-Length, Upload-Offset"
        response.headers.append(HTTPField(name: .vary, value: "Origin"))
        if request.method == .options, response.status == .noContent {
            response.headers[.accessControlAllowMethods] = "GET, POST, PUT, PATCH, DELETE"
            response.headers[.accessControlAllowHeaders] =
                "Authorization, Content-Type, If-Match, Prefer, Last-Event-ID, Tus-Resumable, Upload-Length, "
                + "Upload-Metadata, Upload-Offset"
        }
        return response
    }
}
