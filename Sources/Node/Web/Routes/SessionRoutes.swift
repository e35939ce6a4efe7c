import Cluster
import HTTPTypes
import Hummingbird

/// The routes with which the web UI signs in and out.
extension WebServer {
    /// POST requires the token, like every write, and exchanges it for a read-only cookie.
    func addSessionRoutes(to router: Router<BasicRequestContext>) {
        router.get("session") { [access, viewedJob] _, _ in
            let user = SessionReport.user
            let role = user?.role ?? (access.token == nil ? .admin : .read)
            var response = try Self.json(
                SessionReport(
                    name: user?.name, role: "\(role)", isPrivate: access.isPrivate, viewedJob: viewedJob))
            response.headers[.cacheControl] = "no-store"
            return response
        }
        router.post("session") { [access] request, _ in
            Self.response(
                to: request, cookie: access.token == nil ? nil : WebToken(bearerIn: request.headers)?.cookie)
        }
        router.delete("session") { request, _ in Self.response(to: request, cookie: "") }
    }

    /// - Parameter cookie: an empty value deletes the cookie.
    private static func response(to request: Request, cookie: String?) -> Response {
        var response = Response(status: .noContent, headers: [.cacheControl: "no-store"])
        guard let cookie else { return response }
        response.setCookie(
            Cookie(
                name: WebToken.cookieName, value: cookie, maxAge: cookie.isEmpty ? 0 : nil,
                path: (request.headers[.basePath] ?? "") + "/",
                secure: isEncrypted(request), httpOnly: true, sameSite: .strict))
        return response
    }
}
