import Foundation
import HummingbirdCore
import HummingbirdTLS
package import Logging
import NIOCore
import NIOSSL
import NodeRuntime
import Synchronization

/// A node's certificate and key. Each new connection gets what the files hold now, or the last pair that
/// fitted.
package final class TLSFiles: Sendable {
    private typealias Setup = @Sendable (any Channel) -> EventLoopFuture<Void>

    private let paths: [String]
    private let logger: Logger
    private let state: Mutex<(contents: [Data?], setup: Setup)>

    /// - Throws: `RuntimeError` when they cannot be read, do not belong together, or have expired.
    package init(certificate: String, key: String, logger: Logger) throws {
        let paths = [certificate, key]
        let contents = paths.map(FileManager.default.contents)
        let setup = try Self.load(contents, paths, logger)
        (self.paths, self.logger) = (paths, logger)
        state = Mutex((contents, setup))
    }

    func setup(_ channel: any Channel) -> EventLoopFuture<Void> {
        let setup = state.withLock { state in
            let contents = paths.map(FileManager.default.contents)
            guard contents != state.contents else { return state.setup }
            state.contents = contents
            do {
                state.setup = try Self.load(contents, paths, logger)
                logger.notice("using the renewed certificate \(paths[0])")
            } catch { logger.warning("keeping the former certificate: \(error)") }
            return state.setup
        }
        return channel.eventLoop.makeCompletedFuture {
            try channel.pipeline.syncOperations.addHandler(PlainRefusal())
        }
        .flatMap { setup(channel) }
    }

    private static func load(_ contents: [Data?], _ paths: [String], _ logger: Logger) throws -> Setup {
        let names = zip(["web.tls.certificate_file", "web.tls.key_file"], paths).map { "\($0) \($1)" }
        if let place = contents.firstIndex(of: nil) {
            throw RuntimeError("cannot read \(names[place]); check its path and owner")
        }
        let bytes = contents.map { Array($0 ?? Data()) + [0x0A] }
        guard let chain = try? NIOSSLCertificate.fromPEMBytes(bytes[0]), let own = chain.first else {
            throw RuntimeError(
                "\(names[0]) has no certificate in PEM; create one with arbutus certificates")
        }
        guard let key = try? NIOSSLPrivateKey(bytes: bytes[1], format: .pem) else {
            throw RuntimeError("\(names[1]) has no private key in PEM; save it without a passphrase")
        }
        guard own.notValidAfter > time(nil) else {
            throw RuntimeError("\(names[0]) has expired; renew it")
        }
        var configuration = TLSConfiguration.makeServerConfiguration(
            certificateChain: chain.map { .certificate($0) }, privateKey: .privateKey(key))
        configuration.minimumTLSVersion = .tlsv12
        guard let tls = try? TLSChannel(BareChannel(), tlsConfiguration: configuration) else {
            throw RuntimeError(
                "\(names[1]) does not belong to the first certificate of \(paths[0]); check both")
        }
        return { tls.setup(channel: $0, logger: logger).map { _ in } }
    }
}

/// Adds no handler, so that the certificate can change while the server stays.
private struct BareChannel: ServerChildChannel {
    struct Value: ServerChildChannelValue { let channel: any Channel }

    func setup(channel: any Channel, logger: Logger) -> EventLoopFuture<Value> {
        channel.eventLoop.makeSucceededFuture(Value(channel: channel))
    }

    func handle(value: Value, logger: Logger) async {}
}

/// Answers plain HTTP with a sentence. Each handshake of TLS begins with the byte 22.
private final class PlainRefusal: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    private var isPlain: Bool?

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard isPlain != true else { return }
        isPlain = isPlain ?? unwrapInboundIn(data).readableBytesView.first.map { $0 != 22 }
        guard isPlain == true else { return context.fireChannelRead(data) }
        let body = #"{"detail":"this port speaks HTTPS; use https://","status":400,"title":"Bad Request"}"#
        let head =
            "HTTP/1.1 400 Bad Request\r\nContent-Type: application/problem+json\r\nConnection: close\r\n"
        let answer = ByteBuffer(string: head + "Content-Length: \(body.utf8.count)\r\n\r\n" + body)
        context.writeAndFlush(wrapOutboundOut(answer), promise: nil)
        // Closing both ways now could lose the answer while the request still arrives.
        context.close(mode: .output, promise: nil)
        context.eventLoop.scheduleTask(in: .seconds(2)) { [channel = context.channel] in
            channel.close(promise: nil)
        }
    }
}
