/// Derives the address and the URL at which clients can reach a node's HTTP API.
struct WebEndpoint: Sendable {
    /// Where the server listens; nil while it does not.
    var listener: (host: String, port: Int)?
    /// The address by which other nodes reach this one; empty until it is known.
    var clusterAddress = ""
    /// The URL from `web.advertise` without a trailing slash, or nil to derive it from the listener.
    var advertised: String?
    var isEncrypted = false

    /// `host:port` of the listener; nil while there is none that others could use.
    var address: String? {
        guard let (host, port) = listener else { return nil }
        if let advertised, advertised.hasPrefix("http://"), !advertised.dropFirst(7).contains("/") {
            let text = String(advertised.dropFirst(7))
            let hasPort = (text.split(separator: "]").last ?? "").contains(":")
            return hasPort ? text : text + ":80"
        }
        guard Self.isWildcard(host) else { return "\(host.contains(":") ? "[\(host)]" : host):\(port)" }
        guard let end = clusterAddress.lastIndex(of: ":"), !Self.isWildcard(clusterAddress[..<end]) else {
            return nil
        }
        // A server that listens on IPv4 only cannot be reached at the node's IPv6 address.
        guard host != "0.0.0.0" || !clusterAddress.hasPrefix("[") else { return nil }
        return "\(clusterAddress[..<end]):\(port)"
    }

    /// The URL of the web UI, or nil while browsers cannot reach it.
    var url: String? {
        listener == nil ? nil : advertised ?? address.map { "\(isEncrypted ? "https" : "http")://\($0)" }
    }

    /// Returns whether the host is a wildcard address, to which clients cannot connect.
    private static func isWildcard(_ host: some StringProtocol) -> Bool {
        ["0.0.0.0", "::", "[::]", "*", ""].contains(String(host))
    }
}
