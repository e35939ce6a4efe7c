import NIOCore
import NIOHTTP1

/// A channel handler that discards the rest of a request body after an early response. Many clients send the
/// whole body before they read the response, and would hang otherwise. The idle timeout ends an endless
/// upload.
final class RefusedBody: ChannelDuplexHandler, RemovableChannelHandler {
    typealias InboundIn = HTTPServerRequestPart
    typealias InboundOut = HTTPServerRequestPart
    typealias OutboundIn = HTTPServerResponsePart
    typealias OutboundOut = HTTPServerResponsePart

    private var isArriving = false
    private var isDropping = false

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        switch unwrapInboundIn(data) {
        case .head: isArriving = true
        case .body: if isDropping { return }
        case .end:
            isArriving = false
            isDropping = false
        }
        context.fireChannelRead(data)
    }

    func channelReadComplete(context: ChannelHandlerContext) {
        if isDropping { context.read() }
        context.fireChannelReadComplete()
    }

    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        let part = unwrapOutboundIn(data)
        context.write(data, promise: promise)
        guard case .end = part, isArriving else { return }
        isDropping = true
        context.read()
    }
}
