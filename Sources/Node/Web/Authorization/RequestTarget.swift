import NIOCore
import NIOHTTP1

/// Keeps the host that a request names in its first line (`GET http://vm1:8480/jobs`): what comes after this
/// handler sees the path alone.
///
/// It becomes the `Host` header; where that names another host, the request has two of them from here on.
final class RequestTarget: ChannelInboundHandler, RemovableChannelHandler {
    typealias InboundIn = HTTPServerRequestPart
    typealias InboundOut = HTTPServerRequestPart

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard case .head(var head) = unwrapInboundIn(data), let host = Self.host(in: head.uri) else {
            return context.fireChannelRead(data)
        }
        if head.headers.first(name: "Host")?.lowercased() != host.lowercased() {
            head.headers.add(name: "Host", value: host)
        }
        context.fireChannelRead(wrapInboundOut(.head(head)))
    }

    /// The authority of an address in absolute form (RFC 9112, section 3.2.2); nil for a path.
    static func host(in target: String) -> String? {
        guard !target.hasPrefix("/"), let start = target.firstRange(of: "://")?.upperBound else { return nil }
        return String(target[start...].prefix { !"/?#".contains($0) })
    }
}
