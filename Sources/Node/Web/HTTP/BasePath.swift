import HTTPTypes
package import NIOCore
package import NIOHTTP1

/// A channel handler that supports reverse proxies which serve the node under a path prefix. It strips the
/// prefix from the URL, and passes the prefix and the connection's scheme to the routes in headers.
package final class BasePath: ChannelInboundHandler, RemovableChannelHandler {
    package typealias InboundIn = HTTPServerRequestPart
    package typealias InboundOut = HTTPServerRequestPart

    private let advertised: String
    private let isEncrypted: Bool

    /// - Parameter advertised: the path of `web.advertise`; may be empty.
    init(advertised: String, isEncrypted: Bool) {
        self.advertised = advertised
        self.isEncrypted = isEncrypted
    }

    package func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard case .head(var head) = unwrapInboundIn(data) else { return context.fireChannelRead(data) }
        let forwardedPrefix = head.headers.first(name: "X-Forwarded-Prefix").flatMap(Self.parse)
        let path = forwardedPrefix ?? advertised
        let hasPrefix = !path.isEmpty && (head.uri + "/").hasPrefix(path + "/")
        let isForwarded = head.headers.contains { $0.name.lowercased().hasPrefix("x-forwarded-") }
        if hasPrefix, head.uri != path { head.uri.removeFirst(path.count) }
        head.headers.replaceOrAdd(
            name: HTTPField.Name.basePath.rawName, value: hasPrefix || isForwarded ? path : "")
        head.headers.replaceOrAdd(
            name: HTTPField.Name.connectionScheme.rawName, value: isEncrypted ? "https" : "http")
        context.fireChannelRead(wrapInboundOut(.head(head)))
    }

    /// Normalises a prefix to `/a/b`. Returns nil if it is not safe to use in links and cookies.
    package static func parse(_ text: String) -> String? {
        let parts = text.split(separator: "/")
        guard text.utf8.count <= 200, !parts.contains(".."),
            text.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || "/._~@%+-".contains($0)) })
        else { return nil }
        return parts.map { "/" + $0 }.joined()
    }
}

extension HTTPField.Name {
    /// Only `BasePath` sets these two headers.
    static let basePath = HTTPField.Name("X-Arbutus-Base")!
    static let connectionScheme = HTTPField.Name("X-Arbutus-Scheme")!
}
