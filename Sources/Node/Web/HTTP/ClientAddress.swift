import HTTPTypes
import NIOCore
import NIOHTTP1
import Transport

/// A channel handler that adds the client's IP address and Unix user id to each request as headers, because
/// routes cannot see the connection. It overwrites any values that the client sent.
final class ClientAddress: ChannelInboundHandler, RemovableChannelHandler {
    typealias InboundIn = HTTPServerRequestPart
    typealias InboundOut = HTTPServerRequestPart

    private let asksForUser: Bool
    private var user: UInt32?

    /// - Parameter asksForUser: whether to look up the user id, which takes milliseconds.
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

extension HTTPField.Name {
    /// Set by `ClientAddress` alone.
    static let clientAddress = HTTPField.Name("X-Arbutus-Client")!
    static let requestID = HTTPField.Name("X-Arbutus-Request")!
    static let followsDeath = HTTPField.Name("X-Arbutus-Lost-Node")!
    static let forwardedFor = HTTPField.Name("X-Forwarded-For")!
}
