import Cluster
import Foundation
import Platform

/// Guesses the IP address at which other machines can reach this one, when none is configured.
public enum MachineAddress {
    /// The first available of: the host name's address (which batch systems use), the default route's
    /// interface, any interface, and loopback. An IPv6 address is in brackets.
    public static var host: String {
        let routes = ProcFile.text("/proc/net/route").split(separator: "\n").map { $0.split(separator: "\t") }
        let named = Port(Address("\(ProcessInfo.processInfo.hostName):0")).addresses
        return choose(
            named: named.map { String($0.text.dropLast(2)) }, among: interfaces,
            route: routes.first { $0.count > 1 && $0[1] == "00000000" }.map { String($0[0]) })
    }

    /// - Parameters:
    /// - named: the addresses of the host's name. Debian gives it 127.0.1.1, and clouds a public one that no
    ///   interface has.
    ///   - route: the interface of the default route.
    static func choose(named: [String], among all: [(name: String, host: String)], route: String?) -> String {
        let usable = all.filter { !Address("\($0.host):0").isLoopback && !$0.host.hasPrefix("[fe80:") }
        let ordered = usable.filter { !$0.host.hasPrefix("[") } + usable.filter { $0.host.hasPrefix("[") }
        let best = ordered.first { named.contains($0.host) } ?? ordered.first { $0.name == route }
        return (best ?? ordered.first)?.host ?? "127.0.0.1"
    }

    /// The addresses of the interfaces that are up.
    private static var interfaces: [(name: String, host: String)] {
        var list: UnsafeMutablePointer<ifaddrs>?
        guard getifaddrs(&list) == 0, let first = list else { return [] }
        defer { freeifaddrs(list) }
        return sequence(first: first) { $0.pointee.ifa_next }.compactMap { one in
            guard one.pointee.ifa_flags & UInt32(IFF_UP) != 0, let host = Port.host(of: one.pointee.ifa_addr)
            else { return nil }
            return (String(cString: one.pointee.ifa_name), host)
        }
    }
}
