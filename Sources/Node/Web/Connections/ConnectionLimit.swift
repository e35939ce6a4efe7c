import Foundation
import NIOCore
import NIOHTTP1
import Synchronization
import Threads

/// Limits the number of open connections, because each uses a file descriptor that jobs may need. A new
/// connection is always accepted: it evicts the one that has been idle longest, or else the oldest request.
final class ConnectionLimit: Sendable {
    private struct Entry {
        let channel: any Channel
        /// Whether a complete request has arrived and its response has not ended.
        var isBusy = false
        var since: NodeClock.Instant
    }

    /// An eighth of the files that the process may open, and at most 2,048.
    static var defaultLimit: Int { max(16, min(2048, sysconf(Int32(_SC_OPEN_MAX)) / 8)) }

    private let capacity: Int
    private let clock: NodeClock
    private let entries = Mutex<[ObjectIdentifier: Entry]>([:])

    init(capacity: Int, clock: NodeClock) {
        self.capacity = capacity
        self.clock = clock
    }

    private func admit(_ channel: any Channel) {
        let evicted = entries.withLock { entries -> Entry? in
            defer { entries[ObjectIdentifier(channel)] = Entry(channel: channel, since: clock.now) }
            guard entries.count >= capacity else { return nil }
            let first = entries.min { a, b in
                a.value.isBusy == b.value.isBusy ? a.value.since < b.value.since : b.value.isBusy
            }
            return first.flatMap { entries.removeValue(forKey: $0.key) }
        }
        evicted?.channel.close(promise: nil)
        channel.closeFuture.whenComplete { _ in
            self.entries.withLock { $0[ObjectIdentifier(channel)] = nil }
        }
    }

    private func recordActivity(_ channel: any Channel, isBusy: Bool) {
        entries.withLock { entries in
            entries[ObjectIdentifier(channel)]?.isBusy = isBusy
            entries[ObjectIdentifier(channel)]?.since = clock.now
        }
    }

    /// Reports the activity of one connection to the `ConnectionLimit`.
    final class Handler: ChannelDuplexHandler, RemovableChannelHandler {
        typealias InboundIn = HTTPServerRequestPart
        typealias InboundOut = HTTPServerRequestPart
        typealias OutboundIn = HTTPServerResponsePart
        typealias OutboundOut = HTTPServerResponsePart

        private let limit: ConnectionLimit
        /// The number of requests that have arrived and whose responses have not ended.
        private var openRequests = 0

        init(_ limit: ConnectionLimit) { self.limit = limit }

        func handlerAdded(context: ChannelHandlerContext) { limit.admit(context.channel) }

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            if case .end = unwrapInboundIn(data) { openRequests += 1 }
            limit.recordActivity(context.channel, isBusy: openRequests > 0)
            context.fireChannelRead(data)
        }

        func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
            if case .end = unwrapOutboundIn(data) {
                openRequests -= 1
                limit.recordActivity(context.channel, isBusy: openRequests > 0)
            }
            context.write(data, promise: promise)
        }
    }
}
