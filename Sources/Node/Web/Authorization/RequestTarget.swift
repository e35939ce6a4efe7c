import NIOCore
import NIOHTTP1

/// A channel handler that copies the host of an absolute request target (`GET http://vm1:8480/jobs`) into a
/// `Host` header, because later handlers see only the path.
///
/// If the request already names a different host, it gets two `Host` headers, which `AccessRules` rejects.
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
