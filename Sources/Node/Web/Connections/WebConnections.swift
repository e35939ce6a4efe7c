import HummingbirdCore
import Logging
import NIOCore
import NodeState
import Synchronization
import Threads

/// Sets up the server's HTTP/1 connections, with optional TLS. It also closes connections that arrive during
/// shutdown: Hummingbird drops these without closing them, which would crash the process.
struct WebConnections: ServerChildChannel {
    let http: HTTP1Channel
    var tls: TLSFiles?

    func setup(channel: any Channel, logger: Logger) -> EventLoopFuture<PendingConnection> {
        let closed = StopSignal()
        return (tls?.setup(channel) ?? channel.eventLoop.makeSucceededVoidFuture()).flatMapThrowing {
            try channel.pipeline.syncOperations.addHandler(CloseWatcher(closed))
        }.flatMap { http.setup(channel: channel, logger: logger) }.map { PendingConnection($0, closed) }
    }

    func handle(value: PendingConnection, logger: Logger) async {
        guard let connection = value.take() else { return }
        await CurrentClient.$connection.withValue(value.closed) {
            await http.handle(value: connection, logger: logger)
        }
    }

    /// Sets a signal when the client stops sending, which is all that a server sees of a closed socket.
    private final class CloseWatcher: ChannelInboundHandler {
        typealias InboundIn = NIOAny

        private let closed: StopSignal

        init(_ closed: StopSignal) { self.closed = closed }

        func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
            if event as? ChannelEvent == .inputClosed { closed.set() }
            context.fireUserInboundEventTriggered(event)
        }

        func handlerRemoved(context: ChannelHandlerContext) { closed.set() }
    }

    /// Holds an accepted connection until it is served, and closes it if that never happens.
    final class PendingConnection: ServerChildChannelValue {
        let channel: any Channel
        let closed: StopSignal
        private let connection: Mutex<HTTP1Channel.Value?>

        init(_ connection: HTTP1Channel.Value, _ closed: StopSignal) {
            self.closed = closed
            channel = connection.channel
            self.connection = Mutex(connection)
        }

        /// Hands over the connection; later calls return nil.
        func take() -> HTTP1Channel.Value? { connection.withLock { $0.take() } }

        deinit {
            guard let connection = take() else { return }
            Task { [channel] in
                do { try await connection.executeThenClose { _, _ in } } catch {
                    // The other side closed it first.
                    channel.close(promise: nil)
                }
            }
        }
    }
}
