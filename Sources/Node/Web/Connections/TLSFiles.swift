import Cipher
import Foundation
package import Logging
import NIOCore
import NodeRuntime
import NodeState
import Synchronization
package import Threads

/// Loads a node's TLS certificate and key, and reloads them when the files change. If the new files are
/// invalid, connections keep using the last valid pair.
package final class TLSFiles: Sendable {
    /// A certificate with its key, ready for connections. The times are in seconds since 1970.
    private struct Pair {
        let context: TLSContext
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
        let pair = try Self.load(contents, paths, at: Int(clock.unixTime))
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
                do { state.next = try Self.load(contents, paths, at: Int(clock.unixTime)) } catch {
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

    /// Adds TLS to a new connection.
    func setup(_ channel: any Channel) -> EventLoopFuture<Void> {
        channel.eventLoop.makeCompletedFuture {
            guard let session = TLSSession(currentPair().context) else {
                throw RuntimeError("no memory for TLS; free some")
            }
            try channel.pipeline.syncOperations.addHandlers(PlainHTTPRejecter(), TLSHandler(session))
        }
    }

    private static func load(_ contents: [Data?], _ paths: [String], at now: Int) throws -> Pair {
        let names = zip(["web.tls.certificate_file", "web.tls.key_file"], paths).map { "\($0) \($1)" }
        if let index = contents.firstIndex(of: nil) {
            throw RuntimeError("cannot read \(names[index]); check its path and owner")
        }
        let texts = contents.map { String(decoding: $0 ?? Data(), as: UTF8.self) }
        let context: TLSContext
        do { context = try TLSContext(chain: texts[0], key: texts[1]) } catch {
            let problem =
                switch error {
                case .noCertificate:
                    "\(names[0]) has no certificate in PEM format; to create one, run arbutus certificates"
                case .noKey: "\(names[1]) has no private key in PEM format; save the key without a passphrase"
                case .foreignKey:
                    "\(names[1]) does not belong to the first certificate of \(paths[0]); check both"
                case .refused(let reason):
                    "OpenSSL refuses \(names[0]): \(reason); to create another one, run arbutus certificates"
                }
            throw RuntimeError(problem)
        }
        let expiries = context.periods.map(\.expiry)
        guard expiries[0] > now else { throw RuntimeError("\(names[0]) has expired; renew it") }
        // An intermediate certificate may expire first. One that has expired is a cross-signature that
        // clients skip.
        return Pair(
            context: context, certificate: Certificate(text: texts[0], key: ""),
            start: context.periods.map(\.start).max() ?? 0, expiry: expiries.filter { $0 > now }.min() ?? 0)
    }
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
