import Cluster
import Foundation

/// An address of a setting, tried out before a node uses it.
struct Port {
    private let host: String
    private let port: String

    init(_ address: Address) {
        let colon = address.text.lastIndex(of: ":") ?? address.text.endIndex
        host = address.text[..<colon].trimmingCharacters(in: ["[", "]"])
        port = String(address.text[colon...].dropFirst())
    }

    /// Whether the host is an address, or a name that has one.
    var isKnown: Bool { withPlaces(SOCK_STREAM) { _ in true } ?? false }

    /// Every address that the host's name has now, with the port, in order. May wait for a name server.
    var addresses: [Address] {
        var wanted = addrinfo()
        wanted.ai_socktype = Int32(SOCK_STREAM.rawValue)
        var found: UnsafeMutablePointer<addrinfo>?
        guard getaddrinfo(host, port, &wanted, &found) == 0, let first = found else { return [] }
        defer { freeaddrinfo(found) }
        let hosts = sequence(first: first) { $0.pointee.ai_next }.compactMap {
            Self.host(of: $0.pointee.ai_addr)
        }
        return Set(hosts).sorted().map { Address("\($0):\(port)") }
    }

    /// An address as it is written before a port: `10.0.0.7`, `[fd00::7]`; nil unless it is one of IP.
    static func host(of place: UnsafeMutablePointer<sockaddr>?) -> String? {
        guard let place, [AF_INET, AF_INET6].contains(Int32(place.pointee.sa_family)) else { return nil }
        let isShort = Int32(place.pointee.sa_family) == AF_INET
        let size = socklen_t(isShort ? MemoryLayout<sockaddr_in>.size : MemoryLayout<sockaddr_in6>.size)
        var text = [CChar](repeating: 0, count: 128)
        guard getnameinfo(place, size, &text, socklen_t(text.count), nil, 0, NI_NUMERICHOST) == 0 else {
            return nil
        }
        let host = String(
            decoding: text.prefix { $0 != 0 }.map { UInt8(truncatingIfNeeded: $0) }, as: UTF8.self)
        return isShort ? host : "[\(host)]"
    }

    /// Why nobody can listen there now; nil: one can, or its name has no address.
    func occupied(_ kind: __socket_type) -> String? {
        withPlaces(kind) { place -> String? in
            let file = socket(place.ai_family, place.ai_socktype | Int32(SOCK_CLOEXEC.rawValue), 0)
            guard file >= 0 else { return nil }
            defer { close(file) }
            var yes: Int32 = 1
            // As the node does: what is left of closed connections is no obstacle.
            if kind == SOCK_STREAM {
                setsockopt(file, SOL_SOCKET, SO_REUSEADDR, &yes, socklen_t(MemoryLayout<Int32>.size))
            }
            guard bind(file, place.ai_addr, place.ai_addrlen) == 0,
                kind != SOCK_STREAM || listen(file, 1) == 0
            else { return String(cString: strerror(errno)) }
            return nil
        } ?? nil
    }

    /// Whether a program accepts connections there.
    func answers(within seconds: Int32) -> Bool {
        withPlaces(SOCK_STREAM) { place in
            let flags = Int32(SOCK_CLOEXEC.rawValue | SOCK_NONBLOCK.rawValue)
            let file = socket(place.ai_family, place.ai_socktype | flags, 0)
            guard file >= 0 else { return false }
            defer { close(file) }
            if connect(file, place.ai_addr, place.ai_addrlen) == 0 { return true }
            guard errno == EINPROGRESS else { return false }
            var waiting = pollfd(fd: file, events: Int16(POLLOUT), revents: 0)
            var (error, size) = (Int32(0), socklen_t(MemoryLayout<Int32>.size))
            return poll(&waiting, 1, seconds * 1000) == 1
                && getsockopt(file, SOL_SOCKET, SO_ERROR, &error, &size) == 0 && error == 0
        } ?? false
    }

    /// Runs `body` with the first of the host's addresses; nil when it has none.
    private func withPlaces<T>(_ kind: __socket_type, _ body: (addrinfo) -> T) -> T? {
        var wanted = addrinfo()
        wanted.ai_socktype = Int32(kind.rawValue)
        var found: UnsafeMutablePointer<addrinfo>?
        guard getaddrinfo(host, port, &wanted, &found) == 0, let first = found else { return nil }
        defer { freeaddrinfo(found) }
        return body(first.pointee)
    }
}
