import HTTPTypes
import Transport

/// Decides which HTTP requests a node accepts, by system user, host name, origin and token.
///
/// Any web page can make a browser send requests to private or loopback addresses (cross-site request
/// forgery). Pages cannot forge `Origin` and `Sec-Fetch-Site`, so these headers are used to refuse cross-site
/// writes. DNS rebinding defeats that check but shows in `Host`: without a token, a node accepts only
/// loopback and configured host names.
public struct AccessRules: Sendable {
    /// The kind of access that a request needs.
    enum Purpose {
        /// A health or readiness check.
        case probe
        /// A file of the web UI, the same for everybody.
        case page
        case read
        case write
    }

    package let adminToken: AdminToken
    var token: WebToken? { adminToken.current }
    private let names: Set<HostName>
    private let origins: Set<PageOrigin>
    private let hasAllOrigins: Bool
    let isPrivate: Bool
    let isOwnUserOnly: Bool

    /// - Parameters:
    ///   - token: the bearer token for writes. If nil, only loopback names and `names` are accepted.
    ///   - names: the node's host names besides loopback. With a token, an empty list allows any name.
    ///   - origins: the allowed origins, as `https://host`. `*` allows all, but without a token only to read.
    ///   - isPrivate: reading needs the token, too.
    ///   - isOwnUserOnly: other users of this machine are refused, root excepted.
    public init(
        token: String? = nil, names: [HostName] = [], origins: [String] = [], isPrivate: Bool = false,
        isOwnUserOnly: Bool = false
    ) {
        self.isOwnUserOnly = isOwnUserOnly
        adminToken = AdminToken(token)
        self.names = Set(names)
        self.origins = Set(origins.compactMap { PageOrigin($0) })
        hasAllOrigins = origins.contains("*")
        self.isPrivate = isPrivate
    }

    // MARK: Users

    /// - Throws: `Problem` when the request comes from a user whom this node does not answer.
    func checkUser(_ request: HTTPRequest) throws {
        let user = request.headerFields[.clientUser].flatMap { UInt32($0) }
        guard isOwnUserOnly, !SocketOwner.isOwnOrRoot(user) else { return }
        throw Problem(
            .forbidden,
            "this node answers only the user who started it, and root; to allow other users of this "
                + "machine, set web.token_file, or allow them all with the setting web: { users: all }")
    }

    // MARK: Hosts

    /// - Throws: `Problem` when the request is for a host that is not this node.
    func checkHost(_ request: HTTPRequest) throws {
        // The headers, or a header and the request target, name two hosts (RFC 9112, section 3.2).
        guard request.headerFields[.duplicateHost] == nil else {
            throw Problem(.badRequest, "the request has two Host headers; send one")
        }
        guard token == nil || !names.isEmpty else { return }
        guard let text = request.authority, !text.isEmpty else {
            throw Problem(.badRequest, "the request has no Host header; send one")
        }
        guard let target = Authority(text) else {
            throw Problem(
                .badRequest, "the Host header is not a host name; send one such as localhost:8480")
        }
        guard target.host.isLoopback || names.contains(target.host) else {
            throw Problem(
                .forbidden,
                "this node is not known as \(target.name); to accept that host name, add it to the node's "
                    + "settings: web: { names: [\"\(target.name)\"] }")
        }
    }

    // MARK: Pages of other sites

    /// Whether pages of the request's origin may see answers (CORS).
    func isAllowedOrigin(_ request: HTTPRequest, for purpose: Purpose) -> Bool {
        guard let text = request.headerFields[.origin] else { return false }
        if let origin = PageOrigin(text), origins.contains(origin) { return true }
        return hasAllOrigins && (purpose != .write || token != nil)
    }

    /// - Throws: `Problem` when the request is for a page of a site that the operator has not named.
    func checkOrigin(_ request: HTTPRequest, for purpose: Purpose) throws {
        guard !isAllowedOrigin(request, for: purpose), isCrossOrigin(request) else { return }
        let site = request.headerFields[.origin].flatMap { PageOrigin($0) == nil ? nil : $0 }
        let all =
            hasAllOrigins
            ? ". The entry \"*\" in web.origins allows only reading unless web.token_file is set" : ""
        throw Problem(
            .forbidden,
            "pages of \(site ?? "other sites") may not control this node; to allow it, add the "
                + "site to the node's settings: web: { origins: "
                + "[\"\(site ?? "https://maps.example.org")\"] }\(all). If the page comes from this "
                + "node through a proxy, let the proxy forward the Host header")
    }

    /// Whether this is a cross-origin request from a browser. Other clients send neither header.
    private func isCrossOrigin(_ request: HTTPRequest) -> Bool {
        let site = request.headerFields[.secFetchSite]
        if let site, site != "same-origin", site != "none" { return true }
        guard let text = request.headerFields[.origin] else { return false }
        guard let origin = PageOrigin(text), let target = Authority(request.authority ?? ""),
            origin.host == target.host
        else { return true }
        // The browser has compared port and scheme, which a proxy may hide from the node.
        if site == "same-origin" { return false }
        let scheme = request.headerFields[.forwardedProto]?.lowercased() ?? origin.scheme
        return scheme != origin.scheme || target.port ?? PageOrigin.defaultPort(scheme) != origin.port
    }

    // MARK: The token

    /// - Throws: `Problem` if the purpose requires a token and the request does not carry it.
    func checkToken(_ request: HTTPRequest, for purpose: Purpose) throws {
        switch purpose {
        case .probe, .page: return
        case .write: try demandToken(request, to: "writing")
        case .read:
            guard isPrivate, token?.matchesCookie(with: request.headerFields) != true else { return }
            try demandToken(request, to: "reading")
        }
    }

    /// - Parameter action: names the operation in the error message.
    /// - Throws: `Problem` if a token is configured and the request does not carry it.
    func demandToken(_ request: HTTPRequest, to action: String) throws {
        guard let token, !token.matchesBearer(in: request.headerFields) else { return }
        let isWrong = request.headerFields[.authorization] != nil
        throw Problem(
            .unauthorized,
            isWrong
                ? "wrong token; \(action) needs the node's token (see the setting web.token_file) or a "
                    + "named token. To issue one, an admin can run: arbutus token new NAME"
                : "\(action) needs the node's token: Authorization: Bearer …")
    }
}

extension HTTPField.Name {
    /// The client's Unix user id. Only `ClientAddress` sets it.
    static let clientUser = HTTPField.Name("X-Arbutus-User")!
    /// Any further `Host` header; the first one becomes the request's authority.
    static let duplicateHost = HTTPField.Name("Host")!
    /// How the requesting page's origin relates to the server (https://www.w3.org/TR/fetch-metadata/).
    static let secFetchSite = HTTPField.Name("Sec-Fetch-Site")!
    /// The scheme by which the client reached the proxy.
    static let forwardedProto = HTTPField.Name("X-Forwarded-Proto")!
}
