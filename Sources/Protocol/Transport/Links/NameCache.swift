import Cluster
import Glibc
import NIOCore
import NIOPosix
import Threads

/// A DNS cache for the destinations of datagrams. Lookups run on a thread that may block, and the cache is
/// confined to the transport's main event loop.
final class NameCache {
    /// The maximum number of datagrams that wait for one name. Further ones are dropped, as a network would.
    private static let maxWaiting = 32

    private var known: BoundedCache<Address, (socket: SocketAddress?, until: NIODeadline)>
    /// The callbacks that wait for each lookup in progress.
    private var resolving: [Address: [(SocketAddress?) -> Void]] = [:]
    private let loop: any EventLoop
    private let pool: NIOThreadPool
    private let limits: LinkLimits

    init(loop: any EventLoop, pool: NIOThreadPool, limits: LinkLimits) {
        self.loop = loop
        self.pool = pool
        self.limits = limits
        known = BoundedCache(limit: limits.resolvedNames)
    }

    /// Calls `use` with the address for a socket of that family, at once if it is known; nil if there is
    /// none.
    func resolve(
        _ address: Address, for family: NIOBSDSocket.ProtocolFamily, _ use: @escaping (SocketAddress?) -> Void
    ) {
        if let entry = known[address], entry.until > .now() { return use(entry.socket) }
        if let count = resolving[address]?.count {
            if count < Self.maxWaiting { resolving[address]?.append(use) } else { use(nil) }
            return
        }
        guard let (host, port) = address.hostAndPort else { return use(nil) }
        if let literal = SocketAddress.literal(host, port: port) {
            return remember(literal.usable(from: family), address, use)
        }
        resolving[address] = [use]
        let found = pool.runIfActive(eventLoop: loop) {
            // A datagram goes to one address only, so it must be of an IP version that this machine has.
            SocketAddress.lookUp(host, port: port, flags: AI_ADDRCONFIG).first?.usable(from: family)
        }
        found.assumeIsolated().whenComplete { result in
            let socket: SocketAddress? = if case .success(let socket) = result { socket } else { nil }
            let callers = self.resolving.removeValue(forKey: address) ?? []
            self.remember(socket, address) { socket in
                for caller in callers { caller(socket) }
            }
        }
    }

    /// Drops a cached address, after a datagram could not be sent there or reached the wrong node.
    func forget(_ address: Address) { known[address] = nil }

    private func remember(_ socket: SocketAddress?, _ address: Address, _ use: (SocketAddress?) -> Void) {
        // A name that was not found is asked for again sooner.
        let seconds = socket == nil ? min(5, limits.resolvedFor) : limits.resolvedFor
        known[address] = (socket, .now() + .nanoseconds(seconds: seconds))
        use(socket)
    }
}
