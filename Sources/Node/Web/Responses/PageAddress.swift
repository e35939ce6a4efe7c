import API
import Cluster
import HTTPTypes
import NodeRuntime

/// Where somebody who reads an answer sits, as far as that decides which addresses are of use to them.
enum Reader: Sendable {
    /// On the machine of the node that answers.
    case here
    case elsewhere

    /// A browser that asks for a loopback name is on this machine, unless a proxy passed its request on.
    init(_ request: HTTPRequest) {
        let host = Authority(request.authority ?? "")?.host
        let isPassedOn = Self.proxyFields.contains { request.headerFields[$0] != nil }
        self = host?.isLoopback == true && !isPassedOn ? .here : .elsewhere
    }

    private static let proxyFields = ["Forwarded", "X-Forwarded-For", "X-Forwarded-Proto"].compactMap {
        HTTPField.Name($0)
    }
}

extension NodeFacts {
    /// The same with those addresses of the node that a reader can use.
    ///
    /// - Parameters:
    ///   - address: by which other nodes reach the node that told this.
    ///   - own: the same of the node that answers.
    func offered(to reader: Reader, at address: Address, beside own: Address?) -> NodeFacts {
        var facts = self
        // It becomes a link, so that no other scheme may pass.
        facts.pages = pages.flatMap { text in
            let site = text.split(separator: "/", omittingEmptySubsequences: false).prefix(3).joined(
                separator: "/")
            return PageOrigin(site) == nil || BasePath.parse(String(text.dropFirst(site.count))) == nil
                ? nil : text
        }
        if facts.pages?.hasPrefix("http://") != true {
            facts.web = web.flatMap { Self.listener($0, at: address, for: reader, beside: own) }
        }
        facts.pages = facts.pages ?? facts.web.map { "http://\($0)" }
        return facts
    }

    /// `host:port` at which a reader reaches a member's listener; nil when they cannot.
    private static func listener(
        _ text: String, at address: Address, for reader: Reader, beside own: Address?
    ) -> String? {
        guard let web = Authority(text) else { return nil }
        let cluster = Authority(address.text)
        // Older nodes tell what they listen at, which may be every address of their machine.
        let isAny = ["0.0.0.0", "::"].compactMap { HostName($0) }.contains(web.host)
        guard let place = isAny ? cluster : web else { return nil }
        let ownHost = own.flatMap { Authority($0.text)?.host }
        let isBeside = cluster.map { $0.host.isLoopback || $0.host == ownHost } ?? (address == own)
        guard !place.host.isLoopback || (reader == .here && isBeside) else { return nil }
        return isAny ? "\(place.name):\(web.port ?? 80)" : text
    }
}
