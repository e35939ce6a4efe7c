import Foundation
import NIOCore
import NIOHTTP1
import Synchronization

/// Keeps the connections of a server below a number, because each takes a file that jobs may need. A new one
/// is always served: it replaces the one that has been idle longest or, when none is, the oldest request.
final class ConnectionLimit: Sendable {
    private struct Entry {
        let channel: any Channel
        /// A request has arrived whole, and its answer has not ended.
        var isBusy = false
        var since = ContinuousClock.now
    }

    /// An eighth of the files that the process may open, and at most 2,048.
    static var usual: Int { max(16, min(2048, sysconf(Int32(_SC_OPEN_MAX)) / 8)) }

    private let most: Int
    private let entries = Mutex<[ObjectIdentifier: Entry]>([:])

    init(most: Int) { self.most = most }

    private func admit(_ channel: any Channel) {
        let replaced = entries.withLock { entries -> Entry? in
            defer { entries[ObjectIdentifier(channel)] = Entry(channel: channel) }
            guard entries.count >= most else { return nil }
            let first = entries.min { a, b in
                a.value.isBusy == b.value.isBusy ? a.value.since < b.value.since : b.value.isBusy
            }
            return first.flatMap { entries.removeValue(forKey: $0.key) }
        }
        replaced?.channel.close(promise: nil)
        channel.closeFuture.whenComplete { _ in
            self.entries.withLock { $0[ObjectIdentifier(channel)] = nil }
        }
    }

    private func note(_ channel: any Channel, isBusy: Bool) {
        entries.withLock { entries in
            entries[ObjectIdentifier(channel)]?.isBusy = isBusy
            entries[ObjectIdentifier(channel)]?.since = .now
        }
    }

    /// Tells the limit what one connection does.
    final class Handler: ChannelDuplexHandler, RemovableChannelHandler {
        typealias InboundIn = HTTPServerRequestPart
        typealias InboundOut = HTTPServerRequestPart
        typealias OutboundIn = HTTPServerResponsePart
        typealias OutboundOut = HTTPServerResponsePart

        private let limit: ConnectionLimit
        /// Requests that have arrived, less answers that have ended.
        private var waiting = 0

        init(_ limit: ConnectionLimit) { self.limit = limit }

        func handlerAdded(context: ChannelHandlerContext) { limit.admit(context.channel) }

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            if case .end = unwrapInboundIn(data) { waiting += 1 }
            limit.note(context.channel, isBusy: waiting > 0)
            context.fireChannelRead(data)
        }

        func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
            if case .end = unwrapOutboundIn(data) {
                waiting -= 1
                limit.note(context.channel, isBusy: waiting > 0)
            }
            context.write(data, promise: promise)
        }
    }
}
