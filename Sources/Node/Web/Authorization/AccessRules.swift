import HTTPTypes
import Transport

/// Who may ask a node for what over HTTP.
///
/// A page of any site can have its reader's browser send requests to addresses that only this browser
/// reaches, also to loopback ones. The browser says for whom it asks, in `Origin` and `Sec-Fetch-Site`, which
/// pages cannot forge: writes for pages of other sites are refused. A site can also give its own name the
/// node's address (DNS rebinding) and is then no other site to the browser, but `Host` tells: without a token
/// a node answers only to names that nobody else can have.
public struct AccessRules: Sendable {
    /// What a request wants, as far as it matters who asks.
    enum Purpose {
        /// Whether the node is well.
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
    /// - token: what `Authorization: Bearer` must show for writes; nil: nothing, and only loopback names and
    ///   `names` are answered.
    ///   - names: those of the node besides loopback ones. With a token none means any.
    ///   - origins: sites whose pages may ask, as `https://host`; `*`: all, and without a token only to read.
    ///   - isPrivate: reading needs the token, too.
    ///   - isOwnUserOnly: other users of this machine are refused, root excepted.
    public init(
        token: String? = nil, names: [HostName] = [], origins: [String] = [], isPrivate: Bool = false,
        isOwnUserOnly: Bool = false
    ) {
        self.isOwnUserOnly = isOwnUserOnly
        (adminToken, self.names) = (AdminToken(token), Set(names))
        self.origins = Set(origins.compactMap { PageOrigin($0) })
        (hasAllOrigins, self.isPrivate) = (origins.contains("*"), isPrivate)
    }

    // MARK: Users

    /// - Throws: `Problem` when the request comes from a user whom this node does not answer.
    func checkUser(_ request: HTTPRequest) throws {
        let user = request.headerFields[.clientUser].flatMap { UInt32($0) }
        guard isOwnUserOnly, !SocketOwner.isOwnOrRoot(user) else { return }
        throw Problem(
            .forbidden,
            "this node answers only the user who started it, and root; to open it to all users of this "
                + "machine, add to its settings: web: { users: all }, or give it a web.token_file")
    }

    // MARK: Hosts

    /// - Throws: `Problem` when the request is for a host that is not this node.
    func checkHost(_ request: HTTPRequest) throws {
        // A second one: the request, or the address in it, names two hosts (RFC 9112, section 3.2).
        guard request.headerFields[.furtherHost] == nil else {
            throw Problem(.badRequest, "the request has two Host headers; send one")
        }
        guard token == nil || !names.isEmpty else { return }
        guard let text = request.authority, !text.isEmpty else {
            throw Problem(.badRequest, "the request has no Host header; send one")
        }
        guard let own = Authority(text) else {
            throw Problem(
                .badRequest, "the Host header is not a host name; send one such as localhost:8480")
        }
        guard own.host.isLoopback || names.contains(own.host) else {
            throw Problem(
                .forbidden,
                "this node is not known as \(own.name); if that is its name, add it to its "
                    + "settings: web: { names: [\"\(own.name)\"] }")
        }
    }

    // MARK: Pages of other sites

    /// Whether pages of the request's origin may see answers (CORS).
    func isNamed(_ request: HTTPRequest, for purpose: Purpose) -> Bool {
        guard let text = request.headerFields[.origin] else { return false }
        if let origin = PageOrigin(text), origins.contains(origin) { return true }
        return hasAllOrigins && (purpose != .write || token != nil)
    }

    /// - Throws: `Problem` when the request is for a page of a site that the operator has not named.
    func checkPage(_ request: HTTPRequest, for purpose: Purpose) throws {
        guard !isNamed(request, for: purpose), isForeign(request) else { return }
        let site = request.headerFields[.origin].flatMap { PageOrigin($0) == nil ? nil : $0 }
        let all = hasAllOrigins ? "; \"*\" allows writes only together with web.token_file" : ""
        throw Problem(
            .forbidden,
            "pages of \(site ?? "other sites") may not control this node; to allow it, add the "
                + "site to the node's settings: web: { origins: "
                + "[\"\(site ?? "https://maps.example.org")\"] }\(all). If the page comes from this "
                + "node through a proxy, let the proxy forward the Host header")
    }

    /// Whether a browser asks for a page that is not this node's. Programs that are no browsers send neither
    /// field.
    private func isForeign(_ request: HTTPRequest) -> Bool {
        let site = request.headerFields[.secFetchSite]
        if let site, site != "same-origin", site != "none" { return true }
        guard let text = request.headerFields[.origin] else { return false }
        guard let origin = PageOrigin(text), let own = Authority(request.authority ?? ""),
            origin.host == own.host
        else { return true }
        // The browser has compared port and scheme, which a proxy may hide from the node.
        if site == "same-origin" { return false }
        let scheme = request.headerFields[.forwardedProto]?.lowercased() ?? origin.scheme
        return scheme != origin.scheme || own.port ?? PageOrigin.usualPort(scheme) != origin.port
    }

    // MARK: The token

    /// - Throws: `Problem` when the purpose needs a token that the request does not show.
    func checkToken(_ request: HTTPRequest, for purpose: Purpose) throws {
        switch purpose {
        case .probe, .page: return
        case .write: try demandToken(request, to: "writing")
        case .read:
            guard isPrivate, token?.isRead(with: request.headerFields) != true else { return }
            try demandToken(request, to: "reading")
        }
    }

    /// - Parameter deed: for the message.
    /// - Throws: `Problem` when there is a token and the request does not show it.
    func demandToken(_ request: HTTPRequest, to deed: String) throws {
        guard let token, !token.isShown(in: request.headerFields) else { return }
        let isWrong = request.headerFields[.authorization] != nil
        throw Problem(
            .unauthorized,
            isWrong
                ? "wrong token; \(deed) needs the node's token, which is in its web.token_file, "
                    + "or one of arbutus token new"
                : "\(deed) needs the node's token: Authorization: Bearer …")
    }
}

extension HTTPField.Name {
    /// The number of the user who asks; set by `ClientAddress` alone.
    static let clientUser = HTTPField.Name("X-Arbutus-User")!
    /// What is left of `Host` after the first one, which is the request's authority.
    static let furtherHost = HTTPField.Name("Host")!
    /// For whom a browser asks (https://www.w3.org/TR/fetch-metadata/).
    static let secFetchSite = HTTPField.Name("Sec-Fetch-Site")!
    /// The scheme by which the client reached the proxy.
    static let forwardedProto = HTTPField.Name("X-Forwarded-Proto")!
}
