import Foundation

/// The server of an address, which decides where credentials may go.
public struct HTTPOrigin: Hashable, Sendable {
    /// Whether it speaks HTTPS.
    public let isEncrypted: Bool
    /// In small letters.
    public let host: String
    private let port: Int?

    /// nil for what is no address of HTTP.
    public init?(_ url: String) {
        let parts = url.utf8.split(maxSplits: 3, omittingEmptySubsequences: false) { "/?#".utf8.contains($0) }
        guard parts.count > 2, let server = URLComponents(string: String(url[..<parts[2].endIndex])),
            let host = server.host, !host.isEmpty, let scheme = server.scheme?.lowercased(),
            ["http", "https"].contains(scheme)
        else { return nil }
        (isEncrypted, self.host, port) = (scheme == "https", host.lowercased(), server.port)
    }

    /// The host, with the port if the address names one.
    public var name: String { port.map { "\(host):\($0)" } ?? host }

    /// The scheme, the host, and the port unless it is the default one.
    public var url: String {
        (isEncrypted ? "https://" : "http://") + (port == (isEncrypted ? 443 : 80) ? host : name)
    }

    /// Whether credentials for this server may go to another: the same one or one of `hosts`, and never
    /// less encrypted.
    public func trusts(_ other: HTTPOrigin, or hosts: [String] = []) -> Bool {
        guard other.isEncrypted || !isEncrypted else { return false }
        let usual = other.isEncrypted ? 443 : 80
        return host == other.host && port ?? usual == other.port ?? usual
            || hosts.contains { [other.host, other.name].contains($0.lowercased()) }
    }
}
