import Foundation
import HTTPTypes
import Hummingbird

/// Headers that keep a browser from being led astray, on every answer; CORS only for the sites that the
/// operator named.
struct SafetyMiddleware<Context: RequestContext>: RouterMiddleware {
    let access: AccessRules

    /// Scripts and styles come from this server only and none are in the page itself; pictures may come from
    /// OpenStreetMap besides, data from no other server.
    static var policy: String {
        "default-src 'self'; img-src 'self' data: blob: https://tile.openstreetmap.org; "
            + "style-src 'self'; script-src 'self'; connect-src 'self'; object-src 'none'; "
            + "base-uri 'none'; form-action 'none'; frame-ancestors 'none'"
    }

    func handle(
        _ request: Request, context: Context, next: (Request, Context) async throws -> Response
    ) async throws -> Response {
        let base = request.headers[.basePath] ?? ""
        // The pages' addresses are relative to the slash behind a portal's path.
        var response =
            request.uri.path == base && !base.isEmpty ? .redirect(to: "/") : try await next(request, context)
        if let place = response.headers[.location], place.hasPrefix("/") {
            response.headers[.location] = base + place
        }
        response.headers[.contentSecurityPolicy] = Self.policy
        response.headers[.xContentTypeOptions] = "nosniff"
        // OpenStreetMap serves tiles only to pages that say whose they are; the address of a job stays here.
        response.headers[HTTPField.Name("Referrer-Policy")!] = "strict-origin"
        guard access.isNamed(request.head, for: .read) else { return response }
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
