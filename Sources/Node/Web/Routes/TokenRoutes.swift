import API
import Cluster
import Files
import Foundation
import HTTPTypes
import Hummingbird
import NodeRuntime
import NodeState

/// The admin routes that manage named tokens and the hosts to which nodes send credentials.
extension WebServer {
    func addTokenRoutes(to router: Router<BasicRequestContext>) {
        router.get("tokens") { _, _ in try await self.tokens() }
        router.post("tokens") { request, _ in try await self.issue(request) }
        router.delete("tokens/:name") { _, context in
            let name = try context.parameters.require("name")
            let admin = name == WebToken.adminName ? self.access.token?.asAdmin(isRevoked: true) : nil
            let request = admin.map(KeyRequest.issue) ?? .revoke(name.removingPercentEncoding ?? name)
            let consequences = await self.node.names.warnings(
                aboutRevoking: name.removingPercentEncoding ?? name)
            return try await self.tokens(
                unconfirmed: self.changeKeys(request, refusing: .notFound), consequences: consequences)
        }
        router.get("credential-hosts") { _, _ in try await self.credentialHosts() }
        router.delete("credential-hosts") { request, _ in
            guard
                let host = request.uri.queryParameters["host"].flatMap({
                    CredentialHost.ofSetting(String($0))
                })
            else {
                throw Problem(.badRequest, "invalid host; use one such as https://archive.example.org")
            }
            return try await self.credentialHosts(
                unconfirmed: self.changeKeys(.removeHost(host), refusing: .notFound))
        }
    }

    private func credentialHosts(unconfirmed: [UnconfirmedNode] = []) async throws -> Response {
        let report = CredentialHostsReport(
            settings: NodeCredentials.current?.configuredHosts.sorted() ?? [],
            jobs: await node.keys.credentialHosts())
        return try Self.json(report, unconfirmed: unconfirmed)
    }

    private func tokens(unconfirmed: [UnconfirmedNode] = [], consequences: [String] = []) async throws
        -> Response
    {
        let valid = await node.keys.tokens().filter { !$0.isRevoked }.sorted { $0.name < $1.name }
        return try Self.json(
            TokensReport(
                tokens: valid.map {
                    TokenReport(name: $0.name, role: "\($0.role)", functions: $0.runsFunctions)
                }),
            unconfirmed: unconfirmed, consequences: consequences)
    }

    private func issue(_ request: Request) async throws -> Response {
        let body = Data(try await collect(request))
        guard var report = try? JSONDecoder().decode(TokenReport.self, from: body),
            let role = NamedToken.Role.allCases.first(where: { "\($0)" == report.role })
        else { throw Problem(.badRequest, "a token needs a name, and the role read, submit or admin") }
        guard NamedToken.isName(report.name), report.name.lowercased() != WebToken.adminName else {
            throw Problem(
                .badRequest,
                "invalid name for a token; use up to 64 letters, digits and ._@-, "
                    + "but not \(WebToken.adminName)"
            )
        }
        guard role != .read || report.functions != true else {
            throw Problem(
                .badRequest, "a token with the role read cannot submit functions; use the role submit")
        }
        let secret =
            "arb_" + (0..<32).map { _ in String(format: "%02x", UInt8.random(in: 0 ... .max)) }.joined()
        let token = NamedToken(
            hash: WebToken.hash(ofCookie: WebToken(secret).cookie), name: report.name, role: role,
            runsFunctions: report.functions == true)
        report.token = secret
        var response = try Self.json(report, unconfirmed: await changeKeys(.issue(token)))
        response.status = .created
        response.headers[.cacheControl] = "no-store"
        return response
    }

    /// Returns the job that a request wants to cancel, resume or delete.
    ///
    /// - Throws: `Problem` unless the client is the job's owner or an admin.
    func modifiableJob(_ context: some RequestContext, to action: String = "change it", newest: Bool = false)
        async throws -> JobView
    {
        let job = try await job(context, newest: newest)
        try Self.checkOwner(job.owner, of: "job \(job.id)", to: action)
        return job
    }

    /// - Throws: `Problem` unless the client is the owner or an admin.
    static func checkOwner(_ owner: String?, of subject: String, to action: String) throws {
        guard let token = CurrentClient.token, token.role < .admin, token.name != owner else { return }
        throw Problem(
            .forbidden,
            "\(subject) belongs to \(owner ?? WebToken.adminName); only its owner or an admin can \(action)")
    }
}
