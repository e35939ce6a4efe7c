import Foundation

/// The scheme, host and port of a URL, which decide where credentials may be sent.
public struct HTTPOrigin: Hashable, Sendable {
    /// Whether the scheme is HTTPS.
    public let isEncrypted: Bool
    /// The host name in lower case.
    public let host: String
    private let port: Int?

    /// Returns nil unless the text is an HTTP or HTTPS URL.
    public init?(_ url: String) {
        let parts = url.utf8.split(maxSplits: 3, omittingEmptySubsequences: false) { "/?#".utf8.contains($0) }
        guard parts.count > 2, let server = URLComponents(string: String(url[..<parts[2].endIndex])),
            let host = server.host, !host.isEmpty, let scheme = server.scheme?.lowercased(),
            ["http", "https"].contains(scheme)
        else { return nil }
        isEncrypted = scheme == "https"
        self.host = host.lowercased()
        port = server.port
    }

    /// The host, with the port if the URL has one.
    public var name: String { port.map { "\(host):\($0)" } ?? host }

    /// The scheme, the host, and the port unless it is the default one.
    public var url: String {
        (isEncrypted ? "https://" : "http://") + (port == (isEncrypted ? 443 : 80) ? host : name)
    }

    /// Returns whether this origin's credentials may be sent to `other`. It must be the same server or one of
    /// `hosts`, and not a downgrade from HTTPS to HTTP.
    public func trusts(_ other: HTTPOrigin, or hosts: [String] = []) -> Bool {
        guard other.isEncrypted || !isEncrypted else { return false }
        let usual = other.isEncrypted ? 443 : 80
        return host == other.host && port ?? usual == other.port ?? usual
            || hosts.contains { [other.host, other.name].contains($0.lowercased()) }
    }
}
