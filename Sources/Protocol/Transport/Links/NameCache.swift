import Cluster
import Glibc
import NIOCore
import NIOPosix

/// A DNS cache for the destinations of datagrams. Lookups run on a thread that may block, and the cache is
/// confined to the transport's main event loop.
final class NameCache {
    private enum Entry {
        case known(SocketAddress?, until: NIODeadline)
        /// A lookup is in progress, and these callbacks wait for it.
        case resolving([(SocketAddress?) -> Void])
    }

    /// The maximum number of datagrams that wait for one name. Further ones are dropped, as a network would.
    private static let maxWaiting = 32

    private var entries: [Address: Entry] = [:]
    private let loop: any EventLoop
    private let pool: NIOThreadPool
    private let limits: LinkLimits

    init(loop: any EventLoop, pool: NIOThreadPool, limits: LinkLimits) {
        self.loop = loop
        self.pool = pool
        self.limits = limits
    }

    /// Calls `use` with the address for a socket of that family, at once if it is known; nil if there is
    /// none.
    func resolve(
        _ address: Address, for family: NIOBSDSocket.ProtocolFamily, _ use: @escaping (SocketAddress?) -> Void
    ) {
        let now = NIODeadline.now()
        switch entries[address] {
        case .known(let socket, let until) where until > now: return use(socket)
        case .resolving(var callers):
            guard callers.count < Self.maxWaiting else { return use(nil) }
            callers.append(use)
            entries[address] = .resolving(callers)
            return
        case .known, nil: break
        }
        guard let (host, port) = address.hostAndPort else { return use(nil) }
        if let literal = SocketAddress.literal(host, port: port) {
            return remember(literal.usable(from: family), address, use)
        }
        evictIfFull(now)
        entries[address] = .resolving([use])
        let found = pool.runIfActive(eventLoop: loop) {
            // A datagram goes to one address only, so it must be of an IP version that this machine has.
            SocketAddress.lookUp(host, port: port, flags: AI_ADDRCONFIG).first?.usable(from: family)
        }
        found.assumeIsolated().whenComplete { result in
            let socket: SocketAddress? = if case .success(let socket) = result { socket } else { nil }
            guard case .resolving(let callers) = self.entries[address] else { return }
            self.remember(socket, address) { socket in
                for caller in callers { caller(socket) }
            }
        }
    }

    /// Drops a cached address, after a datagram could not be sent there or reached the wrong node.
    func forget(_ address: Address) {
        if case .known = entries[address] { entries[address] = nil }
    }

    private func remember(_ socket: SocketAddress?, _ address: Address, _ use: (SocketAddress?) -> Void) {
        let now = NIODeadline.now()
        evictIfFull(now)
        // A name that was not found is asked for again sooner.
        let seconds = socket == nil ? min(5, limits.resolvedFor) : limits.resolvedFor
        entries[address] = .known(socket, until: now + .nanoseconds(seconds: seconds))
        use(socket)
    }

    private func evictIfFull(_ now: NIODeadline) {
        guard entries.count >= limits.resolvedNames else { return }
        entries = entries.filter {
            if case .known(_, let until) = $0.value { return until > now }
            return true
        }
        if entries.count >= limits.resolvedNames {
            entries = entries.filter { if case .resolving = $0.value { true } else { false } }
        }
    }

}
