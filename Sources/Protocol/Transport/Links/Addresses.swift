import Cluster
import Glibc
import NIOCore
import NIOPosix

// Converts between configured addresses, such as "vm1:7480" or "[fd00::1]:7480", and socket addresses, and
// translates socket errors. Host names are resolved when used, because their IP addresses can change.

extension Address {
    /// Whether the kernel has IPv6, which a boot option can remove.
    static var hasIPv6: Bool {
        let file = socket(AF_INET6, Int32(SOCK_DGRAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
        guard file >= 0 else { return errno != EAFNOSUPPORT }
        close(file)
        return true
    }

    /// The host and port, or nil unless the text has both.
    var hostAndPort: (host: String, port: Int)? {
        guard let parts = listeningHostAndPort, parts.port > 0 else { return nil }
        return parts
    }

    /// The host and port to listen on. Port 0 is allowed and means any free port.
    var listeningHostAndPort: (host: String, port: Int)? {
        guard let colon = text.lastIndex(of: ":"), let port = Int(text[text.index(after: colon)...]),
            (0...65_535).contains(port)
        else { return nil }
        var host = text[..<colon]
        if host.hasPrefix("["), host.hasSuffix("]") {
            host = host.dropFirst().dropLast()
        } else if host.contains(":") {
            return nil
        }
        return host.isEmpty ? nil : (String(host), port)
    }

    /// Formats a socket address. An IPv4-mapped IPv6 address is shown as IPv4.
    init(_ socket: SocketAddress?) {
        guard let socket, let host = Address.host(of: socket), let port = socket.port else {
            self.init("")
            return
        }
        self.init(host.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)")
    }

    /// The host's address as text.
    static func host(of socket: SocketAddress) -> String? {
        guard let host = socket.ipAddress else { return nil }
        let mapped = "::ffff:"
        return host.hasPrefix(mapped) && host.contains(".") ? String(host.dropFirst(mapped.count)) : host
    }
}

extension SocketAddress {
    /// Converts the address for a socket of that family, or returns nil if such a socket cannot reach it.
    func usable(from family: NIOBSDSocket.ProtocolFamily) -> SocketAddress? {
        if self.protocol == family { return self }
        guard family == .inet6, self.protocol == .inet, let host = ipAddress, let port else { return nil }
        do {
            return try SocketAddress(ipAddress: "::ffff:\(host)", port: port)
        } catch {
            return nil
        }
    }
}

extension IOError {
    /// The operating system's error message, without the names of NIO's functions.
    fileprivate var systemMessage: String { String(cString: strerror(errnoCode)) }
}

extension ListenFailure {
    /// Describes a socket error that occurred when binding to `address`.
    init(_ error: any Error, at address: Address) {
        let reason = (error as? IOError)?.systemMessage ?? "\(error)"
        self.init(
            description: "cannot listen on \(address): \(reason); stop the program that uses this address, "
                + "or choose another one (cluster.listen)")
    }
}

extension FailedDial {
    /// Classifies the socket error of a connection attempt.
    init(_ error: any Error, _ address: Address) {
        switch error {
        case let error as NIOConnectionError where error.connectionErrors.isEmpty:
            self = .unresolved(address.text)
        case let error as NIOConnectionError:
            let failures = error.connectionErrors.map { FailedDial($0.error, address) }
            // The host counts as refusing only if all of its addresses refuse.
            self = failures.first { $0 != .refused } ?? .refused
        case let error as IOError where error.errnoCode == ECONNREFUSED: self = .refused
        case let error as IOError where error.errnoCode == ETIMEDOUT: self = .timedOut
        case ChannelError.connectTimeout: self = .timedOut
        case ChannelError.alreadyClosed, ChannelError.ioOnClosedChannel, ChannelError.eof: self = .cut
        case let error as IOError: self = .unreachable(error.systemMessage)
        default: self = .unreachable("\(error)")
        }
    }
}
