import Basics
import Cluster
import Foundation
import HTTPTypes
import Hummingbird
import NIOCore
import NIOEmbedded
import NodeRuntime
import TestSupport
import Testing
import Threads

@testable import Web

/// Tests the access rules on every route that the router has.
@Suite(.tags(.sockets), .serialized, .timeLimit(.minutes(1))) struct AccessRoutesTests {
    private struct Route {
        let method: HTTPRequest.Method
        let path: String

        /// A STAC search only reads, although it uses POST.
        var isSearch: Bool { path == "/stac/search" }
        /// Signing out only deletes the cookie.
        var isSignOut: Bool { method == .delete && path == "/session" }
    }

    /// Lists all routes, with an unused id in place of each path parameter.
    private func routes(_ server: WebServer) -> [Route] {
        server.router().routes.map { route in
            let parts = "\(route.path)".split(separator: "/").map { part in
                part.hasPrefix(":") || part.contains("{") ? String(repeating: "0", count: 32) : String(part)
            }
            return Route(method: route.method, path: "/" + parts.joined(separator: "/"))
        }
    }

    private func writes(_ server: WebServer) throws -> [Route] {
        let found = routes(server).filter { ![.get, .head].contains($0.method) }
        try #require(found.count >= 10)
        return found
    }

    private func withClient(
        _ access: AccessRules,
        _ body: @escaping @Sendable (RouterClient, WebServer) async throws -> Void
    ) async throws {
        let testNode = try await WebTestNode(access)
        let server = testNode.server
        try await body(RouterClient(server), server)
        try await testNode.stop()
    }

    @Test func noOtherSiteCommandsANode() async throws {
        let foreign: [HTTPFields] = [
            [.origin: "https://evil.example"], [.origin: "null"], [.origin: "http://localhost:3000"],
            [.secFetchSite: "cross-site"], [.secFetchSite: "same-site"],
        ]
        for access in [AccessRules(), AccessRules(token: "secret word")] {
            try await withClient(access) { client, server in
                for route in try writes(server) {
                    for var fields in foreign {
                        fields[.contentType] = "text/plain"
                        fields[.authorization] = "Bearer secret word"
                        let answer = try await client.executeRequest(
                            uri: route.path, method: route.method, headers: fields,
                            body: ByteBuffer(string: "{}"))
                        expectEqual(answer.status, .forbidden, "\(route) \(fields)")
                        #expect(String(buffer: answer.body).contains("web: { origins:"), "\(route)")
                    }
                }
            }
        }
    }

    @Test func allSitesMayReadButNotWriteWithoutAToken() async throws {
        try await withClient(AccessRules(origins: ["*"])) { client, server in
            let origin: HTTPFields = [.origin: "https://evil.example"]
            for route in try writes(server) where !route.isSearch {
                let answer = try await client.executeRequest(
                    uri: route.path, method: route.method, headers: origin, body: nil)
                expectEqual(answer.status, .forbidden, "\(route)")
                var ahead = origin
                ahead[.accessControlRequestMethod] = route.method.rawValue
                let preflight = try await client.executeRequest(
                    uri: route.path, method: .options, headers: ahead, body: nil)
                expectEqual(preflight.status, .forbidden, "\(route)")
            }
            try await expectEqual(client.get("/jobs", origin).status, .ok)
        }
    }

    /// The description of the API has the role of each route.
    @Test func everyRouteTakesItsRoleAndNoLowerOne() async throws {
        try await withClient(AccessRules(token: "secret word", isPrivate: true)) { client, server in
            func plain(_ path: String) -> [Substring] {
                path.split(separator: "/").map { $0.contains { ":{*".contains($0) } ? "" : $0 }
            }
            let described =
                try JSONValue(parsing: try unwrap(server.files["openapi.json"]).bytes.readableBytesView)[
                    "paths"]?.fields ?? [:]
            let roles = ["none", "read", "submit", "admin"]
            for role in NamedToken.Role.allCases {
                let hash = WebToken.hash(ofCookie: WebToken("\(role)").cookie)
                try await server.node.keys.decide(.issue(NamedToken(hash: hash, name: "\(role)", role: role)))
            }
            let gate = AccessMiddleware<BasicRequestContext>(
                rules: server.access, pages: server.files.paths, keys: server.node.keys,
                clock: server.node.clock)
            for (known, route) in zip(server.router().routes, routes(server)) {
                let methods = described.first { plain($0.key) == plain("\(known.path)") }?.value
                let operation =
                    methods?[route.method.rawValue.lowercased()]
                    ?? (route.method == .head ? methods?["get"] : nil)
                let needed = try unwrap(
                    roles.firstIndex(
                        of: operation?["x-role"]?.text ?? (route.path.hasPrefix("/basemap") ? "read" : "")),
                    "\(route) has no role")
                for (rank, role) in roles.enumerated() {
                    let fields: HTTPFields = rank == 0 ? [:] : [.authorization: "Bearer \(role)"]
                    guard rank >= needed else {
                        let answer = try await client.executeRequest(
                            uri: route.path, method: route.method, headers: fields, body: nil)
                        expectEqual(
                            answer.status, (rank == 0 ? .unauthorized : .forbidden), "\(route) as \(role)")
                        continue
                    }
                    // The routes themselves would stream for ever, or change the node.
                    let head = HTTPRequest(
                        method: route.method, scheme: nil, authority: "vm1", path: route.path,
                        headerFields: fields)
                    let context = BasicRequestContext(
                        source: .init(channel: NIOAsyncTestingChannel(), logger: server.logger))
                    let answer = try await gate.handle(
                        Request(head: head, body: .init(buffer: ByteBuffer())), context: context
                    ) { _, _ in Response(status: .ok) }
                    expectEqual(answer.status, .ok, "\(route) as \(role)")
                }
            }
        }
    }

    @Test func wrongTokensWaitInLine() {
        let (guesses, now) = (GuessDelay(), NodeClock.Instant(sinceBoot: .zero))
        let delays = [true, true, true, false].map { guesses.delay(for: "a", isWrong: $0, now: now) }
        expectEqual(delays, [100, 300, 600, 600].map { .milliseconds($0) })
        expectEqual(guesses.delay(for: "b", isWrong: false, now: now), .zero)
        expectEqual(guesses.delay(for: "a", isWrong: true, now: now + .seconds(99)), .milliseconds(100))
    }

    @Test func everyWriteNeedsTheTokenItself() async throws {
        try await withClient(AccessRules(token: "secret word")) { client, server in
            let cookie = "\(WebToken.cookieName)=\(try #require(server.access.token).cookie)"
            for route in try writes(server) where !route.isSearch && !route.isSignOut {
                for fields: HTTPFields in [[:], [.cookie: cookie], [.authorization: "Basic c2VjcmV0"]] {
                    let answer = try await client.executeRequest(
                        uri: route.path, method: route.method, headers: fields, body: nil)
                    expectEqual(answer.status, .unauthorized, "\(route)")
                    expectEqual(answer.headers[.wwwAuthenticate]?.hasPrefix("Bearer"), true, "\(route)")
                }
            }
            try await expectEqual(client.get("/jobs").status, .ok)
            try await expectEqual(client.get("/keys").status, .unauthorized)
        }
    }

    @Test func aPrivateNodeShowsOnlyItsPageAndThatItLives() async throws {
        try await withClient(AccessRules(token: "secret word", isPrivate: true)) { client, server in
            let open = server.files.paths.union(["/healthz", "/readyz"])
            for route in routes(server) where [.get, .head].contains(route.method) {
                let answer = try await client.executeRequest(
                    uri: route.path, method: route.method, headers: [:], body: nil)
                expectEqual((answer.status == .unauthorized), !open.contains(route.path), "\(route)")
            }
            try await expectEqual(client.get("/jobs", [.authorization: "Bearer secret word"]).status, .ok)
        }
    }

    @Test func theManualAndItsRendererAreServedWithoutAToken() async throws {
        try await withClient(AccessRules(token: "secret word", isPrivate: true)) { client, _ in
            let page = try await client.get("/manual/how-to/WebUI.md")
            expectTrue(page.status == .ok && page.headers[.contentType] == "text/markdown; charset=utf-8")
            try await expectEqual(client.get("/marked/marked.js").status, .ok)
        }
    }

    @Test func theSessionNamesTheJobThatIsViewed() async throws {
        try await withClient(AccessRules()) { client, server in
            let session = try await client.json("/session")
            expectEqual(session["viewedJob"], nil)
            var viewer = server
            viewer.viewedJob = "abc"
            try await expectEqual(RouterClient(viewer).json("/session")["viewedJob"]?.text, "abc")
        }
    }

    @Test func theTokenIsExchangedForACookieThatReads() async throws {
        try await withClient(AccessRules(token: "secret word", isPrivate: true)) { client, _ in
            func exchange(_ token: String, _ fields: HTTPFields = [:]) async throws -> RouterClient.Answer {
                var fields = fields
                fields[.authorization] = "Bearer \(token)"
                return try await client.executeRequest(
                    uri: "/session", method: .post, headers: fields, body: nil)
            }
            try await expectEqual(exchange("secret worm").status, .unauthorized)
            let answer = try await exchange("secret word")
            expectEqual(answer.status, .noContent)
            let given = try unwrap(answer.headers[.setCookie])
            for part in ["HttpOnly", "SameSite=Strict", "Path=/"] {
                #expect(given.contains(part), "\(given)")
            }
            #expect(!given.contains("Secure"))
            let cookie = String(given.prefix { $0 != ";" })
            try await expectEqual(client.get("/jobs", [.cookie: cookie]).status, .ok)
            try await expectEqual(client.get("/stac/search", [.cookie: cookie]).status, .ok)
            let encrypted = try await exchange("secret word", [.forwardedProto: "https"])
            expectEqual(encrypted.headers[.setCookie]?.contains("Secure"), true)
        }
    }

    /// Covers DNS rebinding, and requests that hide their host.
    @Test func aForeignHostIsRefused() async throws {
        let testNode = try await WebTestNode()
        let localHost = "localhost:\(testNode.port)"
        try await expectEqual(testNode.status(ofLines: "GET /jobs HTTP/1.1", "Host: \(localHost)"), 200)
        try await expectEqual(
            testNode.status(ofLines: "GET http://\(localHost)/jobs HTTP/1.1", "Host: \(localHost)"),
            200)
        try await expectEqual(testNode.status(ofLines: "GET http://\(localHost)/jobs HTTP/1.0"), 200)
        for line in [
            "GET /jobs", "HEAD /jobs", "GET /", "OPTIONS /jobs", "DELETE /jobs/0", "POST /keys", "GET /none",
        ] {
            let status = try await testNode.status(
                ofLines: "\(line) HTTP/1.1", "Host: evil.example", "Content-Length: 0")
            expectEqual(status, 403, "\(line)")
        }
        try await expectEqual(testNode.status(ofLines: "GET /jobs HTTP/1.1"), 400)
        try await expectEqual(testNode.status(ofLines: "GET http://evil.example/jobs HTTP/1.0"), 403)
        try await expectEqual(
            testNode.status(ofLines: "GET http://evil.example/jobs HTTP/1.1", "Host: \(localHost)"),
            400)
        try await expectEqual(
            testNode.status(
                ofLines: "GET /jobs HTTP/1.1", "Host: \(localHost)", "Host: evil.example"),
            400)
        for path in ["/healthz", "/readyz"] {
            try await expectEqual(testNode.status(ofLines: "GET \(path) HTTP/1.1", "Host: evil.example"), 200)
        }
        try await testNode.stop()
    }
}
