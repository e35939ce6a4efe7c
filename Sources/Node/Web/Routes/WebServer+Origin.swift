import HTTPTypes
import Hummingbird

/// Reconstructs the URL by which a client reached the server, for absolute links in responses.
extension WebServer {
    /// Returns the base URL as `http://host:port/path`. An invalid `Host` header is ignored.
    static func origin(_ request: Request) -> String {
        let authority = request.head.authority ?? ""
        let isName =
            !authority.isEmpty && authority.utf8.count <= 255
            && authority.allSatisfy {
                $0.isASCII && ($0.isLetter || $0.isNumber || ".-:[]".contains($0))
            }
        return (isName ? "\(isEncrypted(request) ? "https" : "http")://\(authority)" : "")
            + (request.headers[.basePath] ?? "")
    }

    /// Whether the client reached this server, or a proxy before it, by TLS.
    static func isEncrypted(_ request: Request) -> Bool {
        (request.headers[.forwardedProto] ?? request.headers[.connectionScheme])?.lowercased() == "https"
    }
}
