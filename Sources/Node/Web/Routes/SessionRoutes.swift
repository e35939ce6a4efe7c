import Cluster
import HTTPTypes
import Hummingbird

extension WebServer {
    /// Pages exchange the token, which POST demands as each write does, for the cookie that only reads.
    func addSessionRoutes(to router: Router<BasicRequestContext>) {
        router.get("session") { [access] _, _ in
            let user = SessionReport.user
            let role = user?.role ?? (access.token == nil ? .admin : .read)
            var response = try Self.json(
                SessionReport(name: user?.name, role: "\(role)", isPrivate: access.isPrivate))
            response.headers[.cacheControl] = "no-store"
            return response
        }
        router.post("session") { [access] request, _ in
            Self.response(
                to: request, cookie: access.token == nil ? nil : WebToken(shownIn: request.headers)?.cookie)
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
