import Foundation
import Synchronization

/// Finds unused loopback ports for the servers that tests start.
public enum FreePort {
    private static let taken = Mutex<Set<Int>>([])

    /// Returns a port that is free for TCP and UDP, below the range of ephemeral ports.
    public static func take() throws -> Int {
        for _ in 0..<100 {
            let port = Int.random(in: 20_000...32_000)
            guard isFree(port, SOCK_STREAM), isFree(port, SOCK_DGRAM) else { continue }
            if taken.withLock({ $0.insert(port).inserted }) { return port }
        }
        throw POSIXError(.EADDRINUSE)
    }

    private static func isFree(_ port: Int, _ kind: __socket_type) -> Bool {
        let descriptor = socket(AF_INET, Int32(kind.rawValue), 0)
        guard descriptor >= 0 else { return false }
        defer { close(descriptor) }
        var address = sockaddr_in()
        address.sin_family = sa_family_t(AF_INET)
        address.sin_port = UInt16(port).bigEndian
        address.sin_addr.s_addr = UInt32(0x7F00_0001).bigEndian
        return withUnsafePointer(to: &address) { pointer in
            pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                bind(descriptor, $0, socklen_t(MemoryLayout<sockaddr_in>.size)) == 0
            }
        }
    }
}
