import Cluster
import HTTPTypes
import Hummingbird
import NodeRuntime

/// Holds the rules of access before each route, also before those that come later: what is not known to read
/// counts as a write.
struct AccessMiddleware<Context: RequestContext>: RouterMiddleware {
    let rules: AccessRules
    /// Paths of the web UI's files.
    let pages: Set<String>
    let keys: ClusterKeys
    let guesses = GuessDelay()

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
        let role = Self.role(for: purpose, at: context.endpointPath ?? request.uri.path)
        // The cookie only reads.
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
        let token = user?.name == WebToken.owner ? nil : user
        if let token, token.role < role {
            throw Problem(
                .forbidden, "this needs the role \(role), and the token of \(token.name) has \(token.role)")
        }
        let client = user.map { $0.name + (Asker.client.map { " at " + $0 } ?? "") } ?? Asker.client
        var response = try await Asker.$token.withValue(token) {
            try await Asker.$client.withValue(client) {
                try await SessionReport.$user.withValue(user) { try await next(request, context) }
            }
        }
        if let user, response.body.contentLength == nil { response.body = body(response.body, while: user) }
        return response
    }

    /// A write that is not listed here is an admin's.
    private static func role(for purpose: AccessRules.Purpose, at route: String) -> NamedToken.Role {
        switch route.split(separator: "/").first {
        case "keys", "tokens", "credential-hosts": .admin
        case _ where purpose != .write: .read
        case "session": .read
        case "jobs", "processes", "search", "entries", "uploads": .submit
        default: .admin
        }
    }

    /// Returns the token that a request shows, or nil if it shows none and needs none.
    ///
    /// - Throws: `Problem` for a token that is missing, wrong or revoked.
    private func user(of request: Request, takesCookie: Bool) async throws -> NamedToken? {
        let shown =
            [WebToken(shownIn: request.headers)?.cookie].compactMap(\.self)
            + (takesCookie ? WebToken.cookies(in: request.headers) : [])
        let own = Result {
            try takesCookie
                ? rules.checkToken(request.head, for: .read)
                : rules.demandToken(
                    request.head, to: Self.isSafe(request.method) ? "reading the keys" : "writing")
        }
        let admin = rules.token
        let isAdmin =
            admin?.isShown(in: request.headers) == true
            || takesCookie && admin?.isRead(with: request.headers) == true
        if !shown.isEmpty {
            let hashes = shown.map(WebToken.hash)
            let known = await keys.tokens().filter { hashes.contains($0.hash) }
            if let valid = known.first(where: { !$0.isRevoked }) { return valid }
            if let revoked = known.first(where: { !isAdmin || $0.hash == admin?.asAdmin().hash }) {
                let remedy =
                    revoked.name == WebToken.owner
                    ? "write a new one into web.token_file on each node, and use that"
                    : "ask an admin for a new one"
                throw Problem(
                    .unauthorized, "the token of \(revoked.name) was revoked; \(remedy)")
            }
        }
        let delay =
            shown.isEmpty
            ? .zero
            : guesses.delay(for: request.headers[.clientAddress] ?? "", isWrong: admin != nil && !isAdmin)
        if delay > .zero { try await Task.sleep(for: delay) }
        try own.get()
        return isAdmin ? admin?.asAdmin() : nil
    }

    private func isValid(_ token: NamedToken) async -> Bool {
        await keys.tokens().first { $0.hash == token.hash }.map { !$0.isRevoked }
            ?? (rules.token?.asAdmin() == token)
    }

    /// Only the task that writes touches it, and its owner waits for that task.
    private struct LentWriter: @unchecked Sendable { let writer: any ResponseBodyWriter }

    /// A stream that ends within a second of its token.
    private func body(_ stream: ResponseBody, while token: NamedToken) -> ResponseBody {
        ResponseBody { writer in
            let lent = LentWriter(writer: writer)
            let writing = Task { try await stream.write(lent.writer) }
            let watching = Task {
                repeat { try await Task.sleep(for: .seconds(1)) } while await isValid(token)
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
