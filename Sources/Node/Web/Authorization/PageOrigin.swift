/// The parsed `host:port` part of a URL or a `Host` header.
struct Authority: Sendable {
    let host: HostName
    /// The host as it was written.
    let name: String
    /// The port; nil means the scheme's default.
    let port: Int?

    /// Reads `vm1`, `vm1:8480` or `[::1]:8480`; nil for anything else.
    init?(_ text: some StringProtocol) {
        let close = text.hasPrefix("[") ? text.firstIndex(of: "]").map { text.index(after: $0) } : nil
        let end = close ?? text.firstIndex(of: ":") ?? text.endIndex
        guard let host = HostName(text[..<end]) else { return nil }
        self.host = host
        name = String(text[..<end])
        let rest = text[end...]
        guard rest.isEmpty || rest.first == ":" else { return nil }
        let digits = rest.dropFirst()
        guard digits.allSatisfy({ $0.isASCII && $0.isNumber }) else { return nil }
        port = digits.isEmpty ? nil : Int(UInt16(digits) ?? 0)
        guard port != 0 else { return nil }
    }
}

/// The origin of a web page: scheme, host and port (RFC 6454).
struct PageOrigin: Hashable, Sendable {
    let scheme: String
    let host: HostName
    let port: Int

    /// Reads `https://maps.example.org`, as browsers write it in `Origin`; nil for `null` and anything else.
    init?(_ text: String) {
        let parts = text.split(separator: "://", maxSplits: 1, omittingEmptySubsequences: false)
        guard parts.count == 2, let authority = Authority(parts[1]) else { return nil }
        scheme = parts[0].lowercased()
        guard ["http", "https"].contains(scheme) else { return nil }
        host = authority.host
        port = authority.port ?? Self.defaultPort(scheme)
    }

    static func defaultPort(_ scheme: String) -> Int { scheme == "https" ? 443 : 80 }
}
