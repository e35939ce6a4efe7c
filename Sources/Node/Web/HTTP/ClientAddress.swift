import NIOCore
import NIOHTTP1
import Transport

/// Puts the address at the other end of the connection into each request, and the user there, for routes do
/// not see connections. What a client wrote there itself is lost.
final class ClientAddress: ChannelInboundHandler, RemovableChannelHandler {
    typealias InboundIn = HTTPServerRequestPart
    typealias InboundOut = HTTPServerRequestPart

    private let asksForUser: Bool
    private var user: UInt32?

    /// - Parameter asksForUser: false where it does not matter: the question takes milliseconds.
    init(asksForUser: Bool) { self.asksForUser = asksForUser }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard case .head(var head) = unwrapInboundIn(data) else { return context.fireChannelRead(data) }
        if asksForUser, user == nil, let remote = context.remoteAddress, let local = context.localAddress {
            user = SocketOwner.ofConnection(from: remote, to: local)
        }
        head.headers.replaceOrAdd(name: "X-Arbutus-Client", value: context.remoteAddress?.ipAddress ?? "")
        head.headers.replaceOrAdd(name: "X-Arbutus-User", value: user.map { "\($0)" } ?? "")
        context.fireChannelRead(wrapInboundOut(.head(head)))
    }
}
