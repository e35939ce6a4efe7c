import CCurl
public import Foundation

/// An HTTP request with its timeouts and connection options.
public struct HTTPRequest: Sendable {
    /// `GET`, `POST`, `DELETE`…
    public var method = "GET"
    /// An `http://` or `https://` URL. Redirects are returned to the caller, which decides what the next
    /// server may see.
    public var url: String
    /// Header fields.
    public var fields: [String: String] = [:]
    /// The request body.
    public var body: Data?
    /// Whether the request is idempotent and may be retried. Set it for a search by `POST`.
    public var isIdempotent: Bool {
        get { idempotenceOverride ?? ["GET", "HEAD"].contains(method) }
        set { idempotenceOverride = newValue }
    }
    private var idempotenceOverride: Bool?
    /// Whether the proxies of the environment are used (`https_proxy`, `no_proxy`).
    public var usesProxy = true
    /// Forbids connections to this machine and to private networks. Set it for a URL that a server has
    /// supplied.
    public var isForPublicServers = false
    /// The timeouts for connecting and receiving.
    public var timeouts = HTTPTimeouts()
    /// Logins, proxies and certificates.
    public var options = HTTPOptions()

    /// Creates a `GET` request.
    public init(_ url: String) { self.url = url }

    /// Creates a `POST` request with a JSON body.
    public init(_ url: String, json: Data) {
        self.url = url
        method = "POST"
        fields["Content-Type"] = "application/json"
        body = json
    }
}

/// The timeouts of a request, in seconds.
public struct HTTPTimeouts: Sendable, Equatable {
    /// The timeout for connecting.
    public var connect = 10.0
    /// The timeout for the response headers, counted from the first attempt to connect.
    public var answer = 60.0
    /// The timeout for the next bytes of the body. `answer` applies instead if it is longer.
    public var silence = 45.0
    /// A transfer with fewer bytes per second counts as stalled.
    public var minSpeed = 1

    /// Creates the default timeouts.
    public init() {}
}

/// The status and header fields of a response.
public struct HTTPHead: Sendable {
    /// The HTTP status.
    public let status: Int
    /// The URL that responded.
    public let url: String
    /// The header fields in the order of arrival, with names in lower case.
    public let fields: [(name: String, value: String)]

    /// The time of the response, by the server's clock.
    public var date: Date? { field("Date").flatMap(Self.date) }

    /// Parses an HTTP date (RFC 9110, section 5.6.7).
    public static func date(_ text: String) -> Date? {
        let seconds = curl_getdate(text, nil)
        return seconds < 0 ? nil : Date(timeIntervalSince1970: Double(seconds))
    }

    /// The absolute target URL of a redirect, or nil for other responses.
    public var redirect: String? {
        guard [301, 302, 303, 307, 308].contains(status), let target = field("Location") else { return nil }
        // A signed URL must not be re-encoded.
        if HTTPOrigin(target) != nil { return target.replacing(" ", with: "%20") }
        return URL(string: target, relativeTo: URL(string: url))?.absoluteString
    }

    /// Returns the first header field with this name, ignoring case.
    public func field(_ name: String) -> String? {
        let name = name.lowercased()
        return fields.first { $0.name == name }?.value
    }
}

/// A complete HTTP response.
public struct BufferedResponse: Sendable {
    /// Status and header fields.
    public let head: HTTPHead
    /// The decompressed body.
    public let body: Data
    /// Whether the body was truncated at the client's size limit.
    public var isTruncated = false
    /// The HTTP status.
    public var status: Int { head.status }
}
