import Cluster
import Foundation

/// Resolves and probes a configured `host:port` address before a node uses it.
struct Port {
    private let host: String
    private let port: String

    init(_ address: Address) {
        let colon = address.text.lastIndex(of: ":") ?? address.text.endIndex
        host = address.text[..<colon].trimmingCharacters(in: ["[", "]"])
        port = String(address.text[colon...].dropFirst())
    }

    /// Whether the host is an IP address or a resolvable name.
    var isKnown: Bool { withFirstAddress(SOCK_STREAM) { _ in true } ?? false }

    /// The sorted addresses to which the host resolves, with the port. It may block on DNS.
    var addresses: [Address] {
        var hints = addrinfo()
        hints.ai_socktype = Int32(SOCK_STREAM.rawValue)
        var found: UnsafeMutablePointer<addrinfo>?
        guard getaddrinfo(host, port, &hints, &found) == 0, let first = found else { return [] }
        defer { freeaddrinfo(found) }
        let hosts = sequence(first: first) { $0.pointee.ai_next }.compactMap {
            Self.host(of: $0.pointee.ai_addr)
        }
        return Set(hosts).sorted().map { Address("\($0):\(port)") }
    }

    /// Formats an IP address as `10.0.0.7` or `[fd00::7]`. Returns nil for other address families.
    static func host(of endpoint: UnsafeMutablePointer<sockaddr>?) -> String? {
        guard let endpoint, [AF_INET, AF_INET6].contains(Int32(endpoint.pointee.sa_family)) else {
            return nil
        }
        let isIPv4 = Int32(endpoint.pointee.sa_family) == AF_INET
        let size = socklen_t(isIPv4 ? MemoryLayout<sockaddr_in>.size : MemoryLayout<sockaddr_in6>.size)
        var text = [CChar](repeating: 0, count: 128)
        guard getnameinfo(endpoint, size, &text, socklen_t(text.count), nil, 0, NI_NUMERICHOST) == 0 else {
            return nil
        }
        let host = String(
            decoding: text.prefix { $0 != 0 }.map { UInt8(truncatingIfNeeded: $0) }, as: UTF8.self)
        return isIPv4 ? host : "[\(host)]"
    }

    /// Returns why the address cannot be bound, or nil if it can or does not resolve.
    func occupied(_ kind: __socket_type) -> String? {
        withFirstAddress(kind) { endpoint -> String? in
            let file = socket(endpoint.ai_family, endpoint.ai_socktype | Int32(SOCK_CLOEXEC.rawValue), 0)
            guard file >= 0 else { return nil }
            defer { close(file) }
            var yes: Int32 = 1
            // Ignore lingering closed connections, as the node's listener does.
            if kind == SOCK_STREAM {
                setsockopt(file, SOL_SOCKET, SO_REUSEADDR, &yes, socklen_t(MemoryLayout<Int32>.size))
            }
            guard bind(file, endpoint.ai_addr, endpoint.ai_addrlen) == 0,
                kind != SOCK_STREAM || listen(file, 1) == 0
            else { return String(cString: strerror(errno)) }
            return nil
        } ?? nil
    }

    /// Whether a program accepts connections there.
    func answers(within seconds: Int32) -> Bool {
        withFirstAddress(SOCK_STREAM) { endpoint in
            let flags = Int32(SOCK_CLOEXEC.rawValue | SOCK_NONBLOCK.rawValue)
            let file = socket(endpoint.ai_family, endpoint.ai_socktype | flags, 0)
            guard file >= 0 else { return false }
            defer { close(file) }
            if connect(file, endpoint.ai_addr, endpoint.ai_addrlen) == 0 { return true }
            guard errno == EINPROGRESS else { return false }
            var waiting = pollfd(fd: file, events: Int16(POLLOUT), revents: 0)
            var error = Int32(0)
            var size = socklen_t(MemoryLayout<Int32>.size)
            return poll(&waiting, 1, seconds * 1000) == 1
                && getsockopt(file, SOL_SOCKET, SO_ERROR, &error, &size) == 0 && error == 0
        } ?? false
    }

    /// Runs `body` with the first of the host's addresses, or nil if it has none.
    private func withFirstAddress<T>(_ kind: __socket_type, _ body: (addrinfo) -> T) -> T? {
        var hints = addrinfo()
        hints.ai_socktype = Int32(kind.rawValue)
        var found: UnsafeMutablePointer<addrinfo>?
        guard getaddrinfo(host, port, &hints, &found) == 0, let first = found else { return nil }
        defer { freeaddrinfo(found) }
        return body(first.pointee)
    }
}
