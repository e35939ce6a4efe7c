import Cipher
import Foundation
import HummingbirdCore
import HummingbirdTLS
package import Logging
import NIOCore
import NIOSSL
import NodeRuntime
import NodeState
import Synchronization
package import Threads

/// Loads a node's TLS certificate and key, and reloads them when the files change. If the new files are
/// invalid, connections keep using the last valid pair.
package final class TLSFiles: Sendable {
    private typealias Setup = @Sendable (any Channel) -> EventLoopFuture<Void>

    /// A certificate with its key, ready for connections. The times are in seconds since 1970.
    private struct Pair {
        let setup: Setup
        let certificate: Certificate
        let start, expiry: Int
    }

    private struct State {
        var contents: [Data?]
        var current: Pair
        /// Replaces the current pair as soon as it is valid.
        var next: Pair?
    }

    /// `paths` has the certificate file, then the key file.
    private let paths, hosts: [String]
    private let clock: NodeClock
    private let logger: Logger
    private let state: Mutex<State>

    /// - Parameter hosts: the names by which clients reach the node.
    /// - Throws: `RuntimeError` when they cannot be read, do not belong together, or have expired.
    package init(certificate: String, key: String, hosts: [String], clock: NodeClock, logger: Logger) throws {
        let paths = [certificate, key]
        let contents = paths.map(FileManager.default.contents)
        let pair = try Self.load(contents, paths, at: Int(clock.unixTime), logger)
        self.paths = paths
        self.hosts = hosts
        self.clock = clock
        self.logger = logger
        state = Mutex(State(contents: contents, current: pair))
    }

    /// Lists why clients reject the certificate in use, or soon will.
    package var warnings: [String] {
        let pair = currentPair()
        let expiring = ClusterWarning(certificateOf: "this node", expiry: pair.expiry, now: clock.unixTime)
        var texts = [expiring?.text].compactMap(\.self)
        if pair.start > Int(clock.unixTime) { texts.append(notValidYet(pair) + "; check the clocks") }
        // Without a name in the settings, clients most likely use that of the machine.
        let names = hosts.isEmpty ? [ProcessInfo.processInfo.hostName] : hosts
        return texts
            + Set(names).filter { !pair.certificate.covers($0) }.sorted().map {
                "the certificate \(paths[0]) is not valid for the host name \($0); put the name that "
                    + "clients use in the setting web.advertise, or create a new certificate: arbutus "
                    + "certificates \($0)"
            }
    }

    /// Reports the expiry to the node, and logs the warnings when they change and once a day.
    func watch(for node: ClusterNode) async throws {
        var logged: (texts: [String], time: NodeClock.Instant) = ([], clock.now)
        while true {
            let texts = warnings
            node.certificateExpiry = state.withLock { $0.current.expiry }
            if texts != logged.texts || clock.now - logged.time > .seconds(86_400) {
                for text in texts { logger.warning("\(text)") }
                logged = (texts, clock.now)
            }
            try await clock.sleep(for: .seconds(3))
        }
    }

    private func notValidYet(_ pair: Pair) -> String {
        "the certificate \(paths[0]) is not valid before "
            + Date(timeIntervalSince1970: Double(pair.start)).formatted(.iso8601)
    }

    private func currentPair() -> Pair {
        state.withLock { state in
            let contents = paths.map(FileManager.default.contents)
            if contents != state.contents {
                state.contents = contents
                state.next = nil
                do { state.next = try Self.load(contents, paths, at: Int(clock.unixTime), logger) } catch {
                    logger.warning("keeping the previous certificate: \(error)")
                }
                if let next = state.next, next.start > Int(clock.unixTime) {
                    logger.warning("\(notValidYet(next)); keeping the previous certificate until then")
                }
            }
            if let next = state.next, next.start <= Int(clock.unixTime) {
                state.current = next
                state.next = nil
                logger.notice("using the renewed certificate \(paths[0])")
            }
            return state.current
        }
    }

    func setup(_ channel: any Channel) -> EventLoopFuture<Void> {
        let setup = currentPair().setup
        return channel.eventLoop.makeCompletedFuture {
            try channel.pipeline.syncOperations.addHandler(PlainHTTPRejecter())
        }
        .flatMap { setup(channel) }
    }

    private static func load(_ contents: [Data?], _ paths: [String], at now: Int, _ logger: Logger) throws
        -> Pair
    {
        let names = zip(["web.tls.certificate_file", "web.tls.key_file"], paths).map { "\($0) \($1)" }
        if let index = contents.firstIndex(of: nil) {
            throw RuntimeError("cannot read \(names[index]); check its path and owner")
        }
        let bytes = contents.map { Array($0 ?? Data()) + [0x0A] }
        guard let chain = try? NIOSSLCertificate.fromPEMBytes(bytes[0]), let leaf = chain.first else {
            throw RuntimeError(
                "\(names[0]) has no certificate in PEM format; to create one, run arbutus certificates")
        }
        guard let key = try? NIOSSLPrivateKey(bytes: bytes[1], format: .pem) else {
            throw RuntimeError(
                "\(names[1]) has no private key in PEM format; save the key without a passphrase")
        }
        guard leaf.notValidAfter > now else {
            throw RuntimeError("\(names[0]) has expired; renew it")
        }
        var configuration = TLSConfiguration.makeServerConfiguration(
            certificateChain: chain.map { .certificate($0) }, privateKey: .privateKey(key))
        configuration.minimumTLSVersion = .tlsv12
        guard let tls = try? TLSChannel(BareChannel(), tlsConfiguration: configuration) else {
            throw RuntimeError(
                "\(names[1]) does not belong to the first certificate of \(paths[0]); check both")
        }
        // An intermediate certificate may expire first. One that has expired is a cross-signature that
        // clients skip.
        return Pair(
            setup: { tls.setup(channel: $0, logger: logger).map { _ in } },
            certificate: Certificate(text: String(decoding: bytes[0], as: UTF8.self), key: ""),
            start: chain.map(\.notValidBefore).max() ?? 0,
            expiry: chain.map(\.notValidAfter).filter { $0 > now }.min() ?? leaf.notValidAfter)
    }
}

/// An empty child channel for `TLSChannel`, so that TLS can be set up separately from HTTP, and the
/// certificate replaced while the server runs.
private struct BareChannel: ServerChildChannel {
    struct Value: ServerChildChannelValue { let channel: any Channel }

    func setup(channel: any Channel, logger: Logger) -> EventLoopFuture<Value> {
        channel.eventLoop.makeSucceededFuture(Value(channel: channel))
    }

    func handle(value: Value, logger: Logger) async {}
}

/// Answers plain HTTP with an error message. Every TLS handshake begins with the byte 22.
private final class PlainHTTPRejecter: ChannelInboundHandler {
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
