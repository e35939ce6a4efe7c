import API
import Cluster
import HTTPTypes

/// Whether an HTTP client runs on this node's machine. This decides which URLs of other members are useful to
/// it, since a remote client cannot open loopback addresses.
enum ClientLocation: Sendable {
    /// The client is on the same machine as this node.
    case here
    case elsewhere

    /// A browser that asks for a loopback name is on this machine, unless a proxy passed its request on.
    init(_ request: HTTPRequest) {
        let host = Authority(request.authority ?? "")?.host
        let isForwarded = Self.proxyFields.contains { request.headerFields[$0] != nil }
        self = host?.isLoopback == true && !isForwarded ? .here : .elsewhere
    }

    private static let proxyFields = ["Forwarded", "X-Forwarded-For", "X-Forwarded-Proto"].compactMap {
        HTTPField.Name($0)
    }
}

extension NodeFacts {
    /// Returns a copy with only the member's web addresses that the client can reach.
    ///
    /// - Parameters:
    ///   - address: the member's cluster address.
    ///   - localAddress: this node's cluster address.
    func offered(to client: ClientLocation, at address: Address, beside localAddress: Address?) -> NodeFacts {
        var facts = self
        // The URL becomes a link in the web UI, so only HTTP and HTTPS are allowed.
        facts.pages = pages.flatMap { text in
            let origin = text.split(separator: "/", omittingEmptySubsequences: false).prefix(3).joined(
                separator: "/")
            return PageOrigin(origin) == nil || BasePath.parse(String(text.dropFirst(origin.count))) == nil
                ? nil : text
        }
        if facts.pages?.hasPrefix("http://") != true {
            facts.web = web.flatMap {
                Self.reachableAddress($0, at: address, for: client, beside: localAddress)
            }
        }
        facts.pages = facts.pages ?? facts.web.map { "http://\($0)" }
        return facts
    }

    /// Returns the `host:port` at which a client can reach a member's HTTP API, or nil if it cannot.
    private static func reachableAddress(
        _ text: String, at address: Address, for client: ClientLocation, beside localAddress: Address?
    ) -> String? {
        guard let web = Authority(text) else { return nil }
        let cluster = Authority(address.text)
        let localHost = localAddress.flatMap { Authority($0.text)?.host }
        let isSameMachine =
            cluster.map { $0.host.isLoopback || $0.host == localHost } ?? (address == localAddress)
        guard !web.host.isLoopback || (client == .here && isSameMachine) else { return nil }
        return text
    }
}
