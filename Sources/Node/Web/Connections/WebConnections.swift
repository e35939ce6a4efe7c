import HummingbirdCore
import Logging
import NIOCore
import Synchronization

/// Connections of HTTP/1. One that arrives while the server stops is closed: the server drops it unseen, and
/// what it leaves open would end the process.
struct WebConnections: ServerChildChannel {
    let http: HTTP1Channel
    var tls: TLSFiles?

    func setup(channel: any Channel, logger: Logger) -> EventLoopFuture<Arrival> {
        (tls?.setup(channel) ?? channel.eventLoop.makeSucceededVoidFuture()).flatMap {
            http.setup(channel: channel, logger: logger)
        }.map { Arrival($0) }
    }

    func handle(value: Arrival, logger: Logger) async {
        guard let connection = value.take() else { return }
        await http.handle(value: connection, logger: logger)
    }

    /// A connection until somebody serves it.
    final class Arrival: ServerChildChannelValue {
        let channel: any Channel
        private let connection: Mutex<HTTP1Channel.Value?>

        init(_ connection: HTTP1Channel.Value) {
            channel = connection.channel
            self.connection = Mutex(connection)
        }

        /// The connection, for the one who serves it; nil the second time.
        func take() -> HTTP1Channel.Value? {
            connection.withLock { connection in
                defer { connection = nil }
                return connection
            }
        }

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
