import Foundation

/// The reason why an HTTP request got no response, or an incomplete one.
public struct HTTPError: Error, Equatable, Sendable, CustomStringConvertible {
    /// What went wrong.
    public enum Kind: Equatable, Sendable {
        /// The address is not an HTTP URL.
        case badAddress
        /// The host name cannot be resolved.
        case unknownName
        /// The connection was refused, or the host is unreachable.
        case unreachable
        /// Connecting or receiving has timed out.
        case timedOut
        /// The connection closed before the response was complete.
        case broken
        /// The server's certificate is not trusted.
        case untrusted
        /// The TLS handshake failed.
        case unencrypted
        /// The proxy does not let the request through.
        case proxy
        /// The response exceeds the size limit.
        case tooLong
        /// Anything else.
        case other
    }

    /// What went wrong.
    public let kind: Kind
    /// A clause for error messages, without the URL, such as "the connection timed out".
    public let reason: String

    /// A remedy that is more specific than the default for this kind.
    private var advice: String?

    /// An error with its reason in words.
    public init(_ kind: Kind, _ reason: String) {
        self.kind = kind
        self.reason = reason
    }

    private init(untrusted reason: String, _ advice: String?) {
        kind = .untrusted
        self.reason = reason
        self.advice = advice
    }

    /// The file of trusted certificates is unreadable or invalid.
    static let noTrust = HTTPError(
        untrusted: "the file of trusted certificates cannot be read", "check CURL_CA_BUNDLE and SSL_CERT_FILE"
    )

    /// A proxy has answered in place of the server.
    static func proxy(status: Int) -> HTTPError {
        HTTPError(
            status >= 500 ? .unreachable : .proxy,
            "the proxy \(status == 407 ? "requires a login" : "cannot reach the server") (HTTP \(status))"
        )
    }

    /// - Parameter flaw: OpenSSL's verification result. With 0 or 1, libcurl's host name check has failed.
    static func certificate(_ flaw: Int) -> HTTPError {
        let renewal = "check this machine's clock, or have the certificate renewed"
        return switch flaw {
        // The numbers are OpenSSL's X509_V_ERR codes. 62 and 64 are mismatches of host name and IP address.
        case 9: HTTPError(untrusted: "its certificate is not valid yet", renewal)
        case 10: HTTPError(untrusted: "its certificate has expired", renewal)
        case 0, 1, 62, 64:
            HTTPError(
                untrusted: "its certificate is for another host name", "use the host name in the certificate")
        default: HTTPError(untrusted: "its certificate authority is not trusted", nil)
        }
    }

    /// The remedy that ends an error message, or nil if the user should check the URL.
    public var remedy: String? {
        switch kind {
        case .untrusted: advice ?? Self.trustAdvice
        case .unencrypted: "use http:// for a server without TLS, or check its port"
        case .proxy: "check https_proxy and http_proxy; a login is written as http://USER:PASSWORD@HOST:PORT"
        case .badAddress, .tooLong: nil
        default: "check the connection, or try again later"
        }
    }

    /// Advice on how to trust a certificate authority, including a private one.
    private static var trustAdvice: String {
        // The advice does not name SSL_CERT_FILE, because the wheel sets that variable itself.
        let isSet = ProcessInfo.processInfo.environment["CURL_CA_BUNDLE"]?.isEmpty == false
        return isSet
            ? "add its CA certificate to the file named by CURL_CA_BUNDLE"
            : "give its CA certificate with CURL_CA_BUNDLE=FILE, or install ca-certificates"
    }

    /// Whether the error is transient, so that a retry may succeed.
    public var isTransient: Bool { [.unreachable, .timedOut, .broken, .other, .unknownName].contains(kind) }

    public var description: String {
        [.untrusted, .unencrypted, .proxy].contains(kind) ? "\(reason); \(remedy ?? "")" : reason
    }
}
