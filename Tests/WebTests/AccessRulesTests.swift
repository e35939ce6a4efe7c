import HTTPTypes
import TestSupport
import Testing

@testable import Web

/// Tests how `AccessRules` checks a request's host, origin and token.
struct AccessRulesTests {
    private func request(_ host: String?, _ fields: [(HTTPField.Name, String)] = []) -> HTTPRequest {
        var request = HTTPRequest(method: .post, scheme: "http", authority: host, path: "/jobs")
        for (name, value) in fields { request.headerFields.append(HTTPField(name: name, value: value)) }
        return request
    }

    /// The status of the refusal; nil when there is none.
    private func refusal(_ check: () throws -> Void) throws -> Int? {
        do {
            try check()
            return nil
        } catch let problem as Problem {
            return problem.status
        }
    }

    // MARK: Hosts

    @Test func withoutATokenOnlyKnownHostsAreAccepted() throws {
        let rules = AccessRules(names: [try unwrap(HostName("Arbutus.example.org"))])
        func status(_ host: String?) throws -> Int? { try refusal { try rules.checkHost(request(host)) } }
        for allowed in [
            "localhost:8480", "127.0.0.1:1", "[::1]:8480", "LOCALHOST", "arbutus.example.org.:443",
        ] {
            try expectEqual(status(allowed), nil, "\(allowed)")
        }
        for other in [
            "evil.example:8480", "localhost.evil.example", "127.0.0.1.evil.example", "192.168.1.5:8480",
        ] {
            try expectEqual(status(other), 403, "\(other)")
        }
        for invalid in [nil, "", "a b", "localhost:8480@evil.example", "localhost:x"] {
            try expectEqual(status(invalid), 400, "\(invalid ?? "-")")
        }
        let two = request("localhost", [(.duplicateHost, "evil.example")])
        try expectEqual(refusal { try rules.checkHost(two) }, 400)
    }

    @Test func withATokenAnyHostIsAnsweredUntilNamesAreSet() throws {
        let open = AccessRules(token: "secret")
        try expectEqual(refusal { try open.checkHost(request("vm1:8480")) }, nil)
        let named = AccessRules(token: "secret", names: [try unwrap(HostName("vm1"))])
        try expectEqual(refusal { try named.checkHost(request("vm1:8480")) }, nil)
        try expectEqual(refusal { try named.checkHost(request("localhost:8480")) }, nil)
        try expectEqual(refusal { try named.checkHost(request("vm2:8480")) }, 403)
    }

    // MARK: Pages

    private func status(
        _ rules: AccessRules = AccessRules(), host: String = "localhost:8480", origin: String? = nil,
        site: String? = nil, scheme: String? = nil, _ purpose: AccessRules.Purpose = .write
    ) throws -> Int? {
        let fields: [(HTTPField.Name, String?)] = [
            (.origin, origin), (.secFetchSite, site), (.forwardedProto, scheme),
        ]
        let given = fields.compactMap { name, value in value.map { (name, $0) } }
        return try refusal { try rules.checkOrigin(request(host, given), for: purpose) }
    }

    @Test func theNodesOwnPageAndProgramsMayWrite() throws {
        try expectEqual(status(), nil)
        try expectEqual(status(origin: "http://localhost:8480"), nil)
        try expectEqual(status(origin: "http://localhost:8480", site: "same-origin"), nil)
        try expectEqual(status(site: "none"), nil)
        try expectEqual(status(host: "[::1]:8480", origin: "http://[::1]:8480"), nil)
        try expectEqual(status(host: "vm1", origin: "http://vm1"), nil)
    }

    /// Proxies hide the scheme, and some the port.
    @Test func theOwnPageBehindAProxyMayWrite() throws {
        let (host, origin) = ("arbutus.example.org", "https://arbutus.example.org")
        try expectEqual(status(host: host, origin: origin), nil)
        try expectEqual(status(host: host, origin: origin, scheme: "https"), nil)
        try expectEqual(status(host: host, origin: origin, site: "same-origin", scheme: "http"), nil)
        try expectEqual(status(host: host, origin: origin + ":8443", site: "same-origin"), nil)
        try expectEqual(status(host: host, origin: "http://arbutus.example.org", scheme: "https"), 403)
    }

    @Test(arguments: [
        "https://evil.example", "null", "", "http://localhost:3000", "http://127.0.0.1:8480",
        "http://localhost",
        "http://localhost.evil.example:8480", "http://localhost:8480, https://evil.example", "file://",
    ])
    func pagesOfOtherSitesMayNot(origin: String) throws {
        try expectEqual(status(origin: origin), 403)
        try expectEqual(status(AccessRules(token: "secret"), origin: origin), 403)
    }

    @Test func secFetchSiteAloneSuffices() throws {
        for site in ["cross-site", "same-site", "Same-Origin, cross-site", "other"] {
            try expectEqual(status(site: site), 403, "\(site)")
            try expectEqual(status(origin: "http://localhost:8480", site: site), 403, "\(site)")
        }
        try expectEqual(status(origin: "https://evil.example", site: "same-origin"), 403)
    }

    @Test func namedSitesMayWriteAndAllSitesOnlyWithAToken() throws {
        let maps = "https://maps.example"
        try expectEqual(status(AccessRules(origins: [maps]), origin: maps, site: "cross-site"), nil)
        try expectEqual(status(AccessRules(origins: [maps]), origin: maps + ".evil.example"), 403)
        try expectEqual(status(AccessRules(origins: ["*"]), origin: maps), 403)
        try expectEqual(status(AccessRules(origins: ["*"]), origin: maps, .read), nil)
        try expectEqual(status(AccessRules(token: "secret", origins: ["*"]), origin: maps), nil)
    }

    // MARK: The token

    @Test func theCookieReadsAndNeverWrites() throws {
        let rules = AccessRules(token: "secret word", isPrivate: true)
        let cookie = "\(WebToken.cookieName)=\(try #require(rules.token).cookie)"
        func status(_ purpose: AccessRules.Purpose, _ fields: [(HTTPField.Name, String)]) throws -> Int? {
            try refusal { try rules.checkToken(request("vm1", fields), for: purpose) }
        }
        try expectEqual(status(.read, []), 401)
        try expectEqual(status(.read, [(.cookie, cookie)]), nil)
        try expectEqual(status(.read, [(.cookie, "theme=dark; \(cookie)")]), nil)
        try expectEqual(status(.read, [(.cookie, cookie + "0")]), 401)
        try expectEqual(status(.write, [(.cookie, cookie)]), 401)
        for purpose in [AccessRules.Purpose.read, .write] {
            try expectEqual(status(purpose, [(.authorization, "Bearer secret word")]), nil)
            try expectEqual(status(purpose, [(.authorization, "bearer secret word")]), nil)
            try expectEqual(status(purpose, [(.authorization, "Bearer secret worm")]), 401)
            try expectEqual(status(purpose, [(.authorization, "Bearer \(cookie)")]), 401)
        }
        try expectEqual(status(.page, []), nil)
        #expect(!cookie.contains("secret"))
        expectEqual(AccessRules(token: "secret word").token?.cookie, rules.token?.cookie)
        #expect(AccessRules(token: "secret worm").token?.cookie != rules.token?.cookie)
    }
}
