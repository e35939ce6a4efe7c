import HTTPTypes
import Hummingbird

/// Holds the rules of access before each route, also before those that come later: what is not known to read
/// counts as a write.
struct AccessMiddleware<Context: RequestContext>: RouterMiddleware {
    let rules: AccessRules
    /// Paths of the web UI's files.
    let pages: Set<String>

    func handle(
        _ request: Request, context: Context, next: (Request, Context) async throws -> Response
    ) async throws -> Response {
        let purpose = purpose(request.method, request.uri.path)
        guard purpose != .probe else { return try await next(request, context) }
        try rules.checkHost(request.head)
        // Monitoring runs as a user of its own.
        if purpose == .write || request.uri.path != "/metrics" { try rules.checkUser(request.head) }
        if request.method == .options, request.headers[.origin] != nil {
            // A browser asks ahead: with which method it would come, and for whom (Fetch, section 3.3).
            let method = request.headers[.accessControlRequestMethod].flatMap { HTTPRequest.Method($0) }
            try rules.checkPage(request.head, for: self.purpose(method ?? .get, request.uri.path))
            return Response(status: .noContent)
        }
        if !Self.isSafe(request.method) { try rules.checkPage(request.head, for: purpose) }
        try rules.checkToken(request.head, for: purpose)
        return try await next(request, context)
    }

    /// RFC 9110, section 9.2.1.
    private static func isSafe(_ method: HTTPRequest.Method) -> Bool {
        [.get, .head, .options].contains(method)
    }

    private func purpose(_ method: HTTPRequest.Method, _ path: String) -> AccessRules.Purpose {
        guard Self.isSafe(method) else {
            // A search whose terms do not fit into an address.
            return method == .post && path == "/stac/search" ? .read : .write
        }
        if path == "/healthz" || path == "/readyz" { return .probe }
        return pages.contains(path) ? .page : .read
    }
}
