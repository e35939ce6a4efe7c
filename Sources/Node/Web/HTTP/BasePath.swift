import HTTPTypes
package import NIOCore
package import NIOHTTP1

/// Tells routes how the client has reached them: by TLS, and under which path of a portal. A portal may leave
/// that path in the address; routes never see it there.
package final class BasePath: ChannelInboundHandler, RemovableChannelHandler {
    package typealias InboundIn = HTTPServerRequestPart
    package typealias InboundOut = HTTPServerRequestPart

    private let advertised: String
    private let isEncrypted: Bool

    /// - Parameter advertised: the path of `web.advertise`; may be empty.
    init(advertised: String, isEncrypted: Bool) {
        (self.advertised, self.isEncrypted) = (advertised, isEncrypted)
    }

    package func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard case .head(var head) = unwrapInboundIn(data) else { return context.fireChannelRead(data) }
        let told = head.headers.first(name: "X-Forwarded-Prefix").flatMap(Self.parse)
        let path = told ?? advertised
        let isInAddress = !path.isEmpty && (head.uri + "/").hasPrefix(path + "/")
        let isPassedOn = head.headers.contains { $0.name.lowercased().hasPrefix("x-forwarded-") }
        if isInAddress, head.uri != path { head.uri.removeFirst(path.count) }
        head.headers.replaceOrAdd(
            name: HTTPField.Name.basePath.rawName, value: isInAddress || isPassedOn ? path : "")
        head.headers.replaceOrAdd(
            name: HTTPField.Name.ownScheme.rawName, value: isEncrypted ? "https" : "http")
        context.fireChannelRead(wrapInboundOut(.head(head)))
    }

    /// A portal's path as `/a/b`; nil for one that links and cookies cannot hold as it is.
    package static func parse(_ text: String) -> String? {
        let parts = text.split(separator: "/")
        guard text.utf8.count <= 200, !parts.contains(".."),
            text.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || "/._~@%+-".contains($0)) })
        else { return nil }
        return parts.map { "/" + $0 }.joined()
    }
}

extension HTTPField.Name {
    /// Both are set by `BasePath` alone.
    static let basePath = HTTPField.Name("X-Arbutus-Base")!
    static let ownScheme = HTTPField.Name("X-Arbutus-Scheme")!
}
