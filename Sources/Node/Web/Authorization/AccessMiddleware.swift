import Cluster
import HTTPTypes
import Hummingbird
import NodeRuntime
import NodeState
import Threads

/// Enforces `AccessRules` and token roles before every route. A request that is not known to be a read counts
/// as a write, so new routes are protected by default.
struct AccessMiddleware<Context: RequestContext>: RouterMiddleware {
    let rules: AccessRules
    /// Paths of the web UI's files.
    let pages: Set<String>
    let keys: ClusterKeys
    let clock: NodeClock
    let guessDelay = GuessDelay()

    func handle(
        _ request: Request, context: Context, next: (Request, Context) async throws -> Response
    ) async throws -> Response {
        let purpose = purpose(request.method, request.uri.path)
        guard purpose != .probe else { return try await next(request, context) }
        try rules.checkHost(request.head)
        // Monitoring runs under another system user, so `/metrics` is exempt from the user check.
        if purpose == .write || request.uri.path != "/metrics" { try rules.checkUser(request.head) }
        if request.method == .options, request.headers[.origin] != nil {
            // A CORS preflight names the method and origin of the actual request (Fetch, section 3.3).
            let method = request.headers[.accessControlRequestMethod].flatMap { HTTPRequest.Method($0) }
            try rules.checkOrigin(request.head, for: self.purpose(method ?? .get, request.uri.path))
            return Response(status: .noContent)
        }
        if !Self.isSafe(request.method) { try rules.checkOrigin(request.head, for: purpose) }
        let role = Self.role(for: purpose, at: context.endpointPath ?? request.uri.path)
        // The session cookie grants read access only.
        let takesCookie = purpose == .read && role == .read
        let isSession = request.uri.path == "/session"
        // Signing out needs no token, because it only deletes the browser's cookie.
        if purpose == .page || isSession && request.method == .delete {
            return try await next(request, context)
        }
        if takesCookie, !rules.isPrivate {
            // Everybody may read here, so a wrong or revoked token only means that nobody is signed in.
            let user = isSession ? try? await user(of: request, takesCookie: true) : nil
            return try await SessionReport.$user.withValue(user) { try await next(request, context) }
        }
        let user = try await user(of: request, takesCookie: takesCookie)
        let token = user?.name == WebToken.adminName ? nil : user
        if let token, token.role < role {
            throw Problem(
                .forbidden,
                "this needs the role \(role), but the token of \(token.name) has the role \(token.role)"
            )
        }
        let client =
            user.map { $0.name + (CurrentClient.client.map { " at " + $0 } ?? "") } ?? CurrentClient.client
        var response = try await CurrentClient.$token.withValue(token) {
            try await CurrentClient.$client.withValue(client) {
                try await SessionReport.$user.withValue(user) { try await next(request, context) }
            }
        }
        if let user, response.body.contentLength == nil { response.body = body(response.body, while: user) }
        return response
    }

    /// Returns the role that a route requires. Writes that are not listed require an admin.
    private static func role(for purpose: AccessRules.Purpose, at route: String) -> NamedToken.Role {
        switch route.split(separator: "/").first {
        case "keys", "tokens", "credential-hosts": .admin
        case "jobs" where route.hasSuffix("/log"): .submit
        case _ where purpose != .write: .read
        case "session": .read
        case "jobs", "names", "processes", "search", "entries", "uploads": .submit
        default: .admin
        }
    }

    /// Returns the token that authenticates a request, or nil if it has none and needs none.
    ///
    /// - Throws: `Problem` for a token that is missing, wrong or revoked.
    private func user(of request: Request, takesCookie: Bool) async throws -> NamedToken? {
        let credentials =
            [WebToken(bearerIn: request.headers)?.cookie].compactMap(\.self)
            + (takesCookie ? WebToken.cookies(in: request.headers) : [])
        let adminCheck = Result {
            try takesCookie
                ? rules.checkToken(request.head, for: .read)
                : rules.demandToken(
                    request.head, to: Self.isSafe(request.method) ? "reading the keys" : "writing")
        }
        let admin = rules.token
        let isAdmin =
            admin?.matchesBearer(in: request.headers) == true
            || takesCookie && admin?.matchesCookie(with: request.headers) == true
        if !credentials.isEmpty {
            let hashes = credentials.map(WebToken.hash)
            let matching = await keys.tokens().filter { hashes.contains($0.hash) }
            if let valid = matching.first(where: { !$0.isRevoked }) { return valid }
            if let revoked = matching.first(where: { !isAdmin || $0.hash == admin?.asAdmin().hash }) {
                let remedy =
                    revoked.name == WebToken.adminName
                    ? "write a new token into web.token_file on each node, and use it"
                    : "ask an admin for a new one"
                throw Problem(
                    .unauthorized, "the token of \(revoked.name) was revoked; \(remedy)")
            }
        }
        let delay =
            credentials.isEmpty
            ? .zero
            : guessDelay.delay(
                for: request.headers[.clientAddress] ?? "", isWrong: admin != nil && !isAdmin, now: clock.now)
        if delay > .zero { try await clock.sleep(for: delay) }
        try adminCheck.get()
        return isAdmin ? admin?.asAdmin() : nil
    }

    private func isValid(_ token: NamedToken) async -> Bool {
        await keys.tokens().first { $0.hash == token.hash }.map { !$0.isRevoked }
            ?? (rules.token?.asAdmin() == token)
    }

    /// Passes a writer to a task. This is safe, as only that task uses it and the caller waits for the task.
    private struct LentWriter: @unchecked Sendable { let writer: any ResponseBodyWriter }

    /// Wraps a stream so that it ends within a second after its token is revoked.
    private func body(_ stream: ResponseBody, while token: NamedToken) -> ResponseBody {
        ResponseBody { writer in
            let lent = LentWriter(writer: writer)
            let writing = Task { try await stream.write(lent.writer) }
            let watching = Task {
                repeat { try await clock.sleep(for: .seconds(1)) } while await isValid(token)
                writing.cancel()
            }
            defer { watching.cancel() }
            try await withTaskCancellationHandler {
                try await writing.value
            } onCancel: {
                writing.cancel()
            }
        }
    }

    /// Returns whether a method is safe, that is, read-only (RFC 9110, section 9.2.1).
    private static func isSafe(_ method: HTTPRequest.Method) -> Bool {
        [.get, .head, .options].contains(method)
    }

    private func purpose(_ method: HTTPRequest.Method, _ path: String) -> AccessRules.Purpose {
        guard Self.isSafe(method) else {
            // A STAC search uses POST when its terms do not fit into a URL, but it only reads.
            return method == .post && path == "/stac/search" ? .read : .write
        }
        if path == "/healthz" || path == "/readyz" { return .probe }
        return pages.contains(path) ? .page : .read
    }
}
