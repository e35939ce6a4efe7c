import HTTPTypes
import Hummingbird

extension WebServer {
    /// How the client reached this server: `http://host:port/path`. A Host header that is no name of a host
    /// counts for nothing.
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
        (request.headers[.forwardedProto] ?? request.headers[.ownScheme])?.lowercased() == "https"
    }
}
