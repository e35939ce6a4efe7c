import Cipher
import NIOCore

/// Decrypts what arrives on a connection, and encrypts what is written to it.
final class TLSHandler: ChannelDuplexHandler {
    typealias InboundIn = ByteBuffer
    typealias InboundOut = ByteBuffer
    typealias OutboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    private let session: TLSSession
    private var hasInputEnded = false

    init(_ session: TLSSession) { self.session = session }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        var plaintext = ByteBuffer()
        unwrapInboundIn(data).withUnsafeReadableBytes { session.decrypt($0) { plaintext.writeBytes($0) } }
        sendOutput(context)
        if plaintext.readableBytes > 0 { context.fireChannelRead(wrapInboundOut(plaintext)) }
        if session.state == .failed { context.close(promise: nil) }
    }

    func channelReadComplete(context: ChannelHandlerContext) {
        context.fireChannelReadComplete()
        if session.state == .endedByClient {
            userInboundEventTriggered(context: context, event: ChannelEvent.inputClosed)
        }
    }

    /// A client may end its input both in TLS and in TCP. The next handlers are told once.
    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if event as? ChannelEvent == .inputClosed {
            if hasInputEnded { return }
            hasInputEnded = true
        }
        context.fireUserInboundEventTriggered(event)
    }

    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        let plaintext = unwrapOutboundIn(data)
        // A record adds less than 1 % to its plaintext.
        var records = context.channel.allocator.buffer(capacity: plaintext.readableBytes * 101 / 100 + 64)
        guard plaintext.withUnsafeReadableBytes({ session.encrypt($0) { records.writeBytes($0) } }) else {
            promise?.fail(ChannelError.outputClosed)
            return context.close(promise: nil)
        }
        context.write(wrapOutboundOut(records), promise: promise)
    }

    func close(context: ChannelHandlerContext, mode: CloseMode, promise: EventLoopPromise<Void>?) {
        if mode != .input {
            session.endOutput()
            sendOutput(context)
        }
        context.close(mode: mode, promise: promise)
    }

    private func sendOutput(_ context: ChannelHandlerContext) {
        var records = ByteBuffer()
        session.takeOutput { records.writeBytes($0) }
        if records.readableBytes > 0 { context.writeAndFlush(wrapOutboundOut(records), promise: nil) }
    }
}
