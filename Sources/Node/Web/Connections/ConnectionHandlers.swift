import NIOCore
import NIOHTTP1

/// Puts our handlers behind the decoder of a connection: the server offers a place only further on.
final class ConnectionHandlers: ChannelInboundHandler, RemovableChannelHandler {
    typealias InboundIn = NIOAny

    private let limit: ConnectionLimit
    private let access: AccessRules

    private let base: BasePath

    init(limit: ConnectionLimit, access: AccessRules, base: String, isEncrypted: Bool) {
        (self.limit, self.access) = (limit, access)
        self.base = BasePath(advertised: base, isEncrypted: isEncrypted)
    }

    func handlerAdded(context: ChannelHandlerContext) {
        let pipeline = context.pipeline.syncOperations
        let handlers: [any ChannelHandler] = [
            RefusedBody(), ConnectionLimit.Handler(limit), RequestTarget(), base,
            ClientAddress(asksForUser: access.isOwnUserOnly),
        ]
        do {
            let decoder = try pipeline.handler(type: ByteToMessageHandler<HTTPRequestDecoder>.self)
            for handler in handlers.reversed() { try pipeline.addHandler(handler, position: .after(decoder)) }
        } catch {
            // Without them a request could hide its host, or name any user.
            context.close(promise: nil)
        }
    }
}
