import Foundation

/// A TCP proxy on loopback that injects faults into its first connections.
final class LinkRelay: @unchecked Sendable {
    /// A fault that occurs once the given number of bytes has been forwarded to the client.
    enum Fault {
        case cut(after: Int)
        /// The proxy discards further bytes but keeps the connection open.
        case silence(after: Int)
    }

    private(set) var port = 0
    private let target: Int
    private let listener = socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0)
    private let lock = NSLock()
    private var faults: [Fault]
    private var count = 0

    /// - Parameter faults: one fault for each connection, in order. Later connections work normally.
    init(to target: Int, _ faults: [Fault]) throws {
        (self.target, self.faults) = (target, faults)
        var address = Self.loopback(0)
        var size = socklen_t(MemoryLayout<sockaddr_in>.size)
        let isListening = withUnsafeMutablePointer(to: &address) { pointer in
            pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                bind(listener, $0, size) == 0 && listen(listener, 16) == 0
                    && getsockname(listener, $0, &size) == 0
            }
        }
        guard isListening else { throw POSIXError(.EADDRINUSE) }
        port = Int(UInt16(bigEndian: address.sin_port))
        Thread.detachNewThread { [self] in while acceptNext() {} }
    }

    /// The bytes forwarded to clients, over all connections.
    var forwardedBytes: Int { lock.withLock { count } }

    /// Stops accepting connections.
    func close() { shutdown(listener, Int32(SHUT_RDWR)) }

    private func acceptNext() -> Bool {
        let caller = accept(listener, nil, nil)
        guard caller >= 0 else {
            Foundation.close(listener)
            return false
        }
        let callee = socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0)
        var address = Self.loopback(target)
        let isConnected = withUnsafePointer(to: &address) { pointer in
            pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                connect(callee, $0, socklen_t(MemoryLayout<sockaddr_in>.size)) == 0
            }
        }
        let fault = lock.withLock { faults.isEmpty ? nil : faults.removeFirst() }
        guard isConnected else {
            Foundation.close(caller)
            Foundation.close(callee)
            return true
        }
        let ends = DispatchGroup()
        ends.enter()
        ends.enter()
        Thread.detachNewThread { [self] in
            pass(from: caller, to: callee)
            ends.leave()
        }
        Thread.detachNewThread { [self] in
            pass(from: callee, to: caller, isAnswer: true, fault)
            ends.leave()
        }
        ends.notify(queue: .global()) {
            Foundation.close(caller)
            Foundation.close(callee)
        }
        return true
    }

    private func pass(from source: Int32, to sink: Int32, isAnswer: Bool = false, _ fault: Fault? = nil) {
        var buffer = [UInt8](repeating: 0, count: 64 << 10)
        var (passed, isSilent, isCut) = (0, false, false)
        while !isCut {
            let found = read(source, &buffer, buffer.count)
            guard found > 0 else { break }
            if isSilent { continue }
            guard send(sink, buffer, found, Int32(MSG_NOSIGNAL)) == found else { break }
            passed += found
            if isAnswer { lock.withLock { count += found } }
            switch fault {
            case .cut(let after)?: isCut = passed >= after
            case .silence(let after)?: isSilent = passed >= after
            case nil: break
            }
        }
        shutdown(source, Int32(SHUT_RDWR))
        shutdown(sink, Int32(SHUT_RDWR))
    }

    private static func loopback(_ port: Int) -> sockaddr_in {
        var address = sockaddr_in()
        address.sin_family = sa_family_t(AF_INET)
        address.sin_port = UInt16(port).bigEndian
        address.sin_addr.s_addr = UInt32(0x7F00_0001).bigEndian
        return address
    }
}
