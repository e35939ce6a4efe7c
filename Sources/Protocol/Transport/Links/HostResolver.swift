import Dispatch
import Glibc
import NIOCore
import NIOPosix

/// Resolves the host name of one dial, so that IPv4 is tried before IPv6.
///
/// A node announces the address from which it has dialled. In a network with both versions, its IPv6 address
/// is often temporary or link-local, and the node or its web server may listen on IPv4 only.
struct HostResolver: Resolver, Sendable {
    let loop: any EventLoop

    /// Returns the addresses of both versions, because NIO tries the answers to this query first.
    func initiateAAAAQuery(host: String, port: Int) -> EventLoopFuture<[SocketAddress]> {
        if let known = SocketAddress.literal(host, port: port) { return loop.makeSucceededFuture([known]) }
        // Each lookup has its own queue, so that a name without an answer delays no other dial.
        return DispatchQueue(label: "arbutus lookup").asyncWithFuture(eventLoop: loop) {
            SocketAddress.lookUp(host, port: port)
        }
    }

    func initiateAQuery(host: String, port: Int) -> EventLoopFuture<[SocketAddress]> {
        loop.makeSucceededFuture([])
    }

    /// Does nothing, because getaddrinfo cannot be interrupted.
    func cancelQueries() {}
}

extension SocketAddress {
    /// Returns nil unless the host is written as an IP address.
    static func literal(_ host: String, port: Int) -> SocketAddress? {
        // The error says only that the text is not an IP address.
        try? SocketAddress(ipAddress: host, port: port)
    }

    /// Returns the IPv4 and then the IPv6 addresses of a host, or none if the lookup fails. It may block for
    /// seconds.
    ///
    /// - Parameter flags: the flags of getaddrinfo.
    static func lookUp(_ host: String, port: Int, flags: Int32 = 0) -> [SocketAddress] {
        var hints = addrinfo()
        hints.ai_socktype = Int32(SOCK_STREAM.rawValue)
        hints.ai_flags = flags
        var found: UnsafeMutablePointer<addrinfo>?
        guard getaddrinfo(host, String(port), &hints, &found) == 0, let first = found else { return [] }
        defer { freeaddrinfo(first) }
        var ipv4: [SocketAddress] = []
        var ipv6: [SocketAddress] = []
        for entry in sequence(first: first, next: { $0.pointee.ai_next }) {
            guard let bytes = UnsafeRawPointer(entry.pointee.ai_addr) else { continue }
            if entry.pointee.ai_family == AF_INET {
                ipv4.append(SocketAddress(bytes.load(as: sockaddr_in.self), host: host))
            } else if entry.pointee.ai_family == AF_INET6 {
                ipv6.append(SocketAddress(bytes.load(as: sockaddr_in6.self), host: host))
            }
        }
        return ipv4 + ipv6
    }
}
