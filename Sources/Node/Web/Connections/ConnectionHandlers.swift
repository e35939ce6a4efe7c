import NIOCore
import NIOHTTP1

/// Inserts this module's channel handlers directly after the HTTP decoder of a connection. Hummingbird itself
/// only allows additional handlers later in the pipeline.
final class ConnectionHandlers: ChannelInboundHandler, RemovableChannelHandler {
    typealias InboundIn = NIOAny

    private let limit: ConnectionLimit
    private let access: AccessRules

    private let base: BasePath

    init(limit: ConnectionLimit, access: AccessRules, base: String, isEncrypted: Bool) {
        self.limit = limit
        self.access = access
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
            // Without the handlers, a request could hide its host or claim to be any user.
            context.close(promise: nil)
        }
    }
}
