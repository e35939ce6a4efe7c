/// Where readers reach a node's web API.
struct WebEndpoint: Sendable {
    /// Where the server listens; nil while it does not.
    var listener: (host: String, port: Int)?
    /// The address by which other nodes reach this one; empty until it is known.
    var clusterAddress = ""
    /// `web.advertise` as a URL, without a slash at its end; nil: what follows from the listener.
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
        guard Self.isAny(host) else { return "\(host.contains(":") ? "[\(host)]" : host):\(port)" }
        guard let end = clusterAddress.lastIndex(of: ":"), !Self.isAny(clusterAddress[..<end]) else {
            return nil
        }
        return "\(clusterAddress[..<end]):\(port)"
    }

    /// Where browsers find the pages, as a URL; nil while there is no such place.
    var url: String? {
        listener == nil ? nil : advertised ?? address.map { "\(isEncrypted ? "https" : "http")://\($0)" }
    }

    /// The host stands for every address of its machine, so that nobody can ask it.
    private static func isAny(_ host: some StringProtocol) -> Bool {
        ["0.0.0.0", "::", "[::]", "*", ""].contains(String(host))
    }
}
