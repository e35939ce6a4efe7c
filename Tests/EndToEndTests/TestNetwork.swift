import Foundation
import Synchronization

/// A virtual network for one test. Each node gets a Linux network namespace, and a bridge joins them. Rules
/// in nftables simulate packet loss, partitions, firewalls and NAT.
final class TestNetwork: Sendable {
    static let isPossible: Bool =
        geteuid() == 0
        && ["/usr/sbin/ip", "/usr/sbin/nft", "/usr/sbin/tc", "/usr/bin/curl"].allSatisfy(
            FileManager.default.isExecutableFile(atPath:))
        && canMakeNamespaces()
    static let reason = "network namespaces need root, no chroot, ip, tc, nft, curl and a kernel with them"

    /// Whether the kernel tracks connections, as a stateful firewall and NAT need.
    static let hasNAT = isPossible && (try? TestNetwork(1).masquerade(0)) != nil
    static let hasIPv6 = isPossible && (try? TestNetwork(1, isIPv6: true)) != nil

    let names: [String]
    private let hub: String
    private let isIPv6: Bool
    private let routers = Mutex<[String]>([])

    /// - Parameter isIPv6: whether the nodes have IPv6 addresses in place of IPv4 addresses.
    init(_ count: Int, isIPv6: Bool = false) throws {
        self.isIPv6 = isIPv6
        let tag = String(UInt16.random(in: 0 ... .max), radix: 36)
        hub = "arb\(tag)h"
        names = (0..<count).map { "arb\(tag)n\($0)" }
        try ip("netns", "add", hub)
        try ip("-n", hub, "link", "add", "bridge0", "type", "bridge")
        try ip("-n", hub, "link", "set", "bridge0", "up")
        for (index, name) in names.enumerated() {
            let port = "p\(index)"
            try ip("netns", "add", name)
            try ip(
                "link", "add", "eth0", "netns", name, "type", "veth", "peer", "name", port, "netns", hub)
            try ip("-n", hub, "link", "set", port, "master", "bridge0", "up")
            if isIPv6 {
                try ip("-n", name, "addr", "add", "fd77::\(index + 1)/64", "dev", "eth0", "nodad")
            } else {
                try ip("-n", name, "addr", "add", Self.address(index) + "/24", "dev", "eth0")
            }
            for device in ["lo", "eth0"] { try ip("-n", name, "link", "set", device, "up") }
        }
    }

    deinit {
        for name in names + routers.withLock({ $0 }) + [hub] {
            do { try ip("netns", "del", name) } catch { print("left behind: namespace \(name): \(error)") }
        }
    }

    static func address(_ index: Int) -> String { "10.77.0.\(index + 1)" }

    /// Returns the host at which the others see node `index`, as it is written before a port.
    func host(_ index: Int) -> String { isIPv6 ? "[fd77::\(index + 1)]" : Self.address(index) }

    /// Returns the command prefix that runs a program in the namespace of node `index`.
    func prefix(_ index: Int) -> [String] { ["/usr/sbin/ip", "netns", "exec", names[index]] }

    /// Drops the packets to node `index` that match any of these nftables expressions.
    func drop(at index: Int, _ matches: [String]) throws {
        let rules = matches.map { "add rule inet test in \($0) drop" }
        try nft(
            in: names[index],
            ["add table inet test", "flush table inet test"]
                + ["add chain inet test in { type filter hook input priority 0; }"] + rules)
    }

    /// Removes all IPv6 addresses of node `index`, as the usual way of turning IPv6 off does.
    func disableIPv6(at index: Int) throws {
        try ip("netns", "exec", names[index], "sh", "-c", "echo 1 > /proc/sys/net/ipv6/conf/all/disable_ipv6")
    }

    /// Stops dropping packets at node `index`.
    func heal(at index: Int) throws { try drop(at: index, []) }

    /// Limits all outgoing traffic of node `index` to this many megabits per second.
    func limit(at index: Int, megabits: Int) throws {
        try ip(
            "netns", "exec", names[index], "tc", "qdisc", "add", "dev", "eth0", "root", "tbf", "rate",
            "\(megabits)mbit", "burst", "64kb", "latency", "400ms")
    }

    /// Moves node `index` behind a router that takes over its address and forwards no port.
    func masquerade(_ index: Int) throws {
        let node = names[index]
        let router = node + "r"
        try ip("netns", "add", router)
        routers.withLock { $0.append(router) }
        try ip("-n", node, "link", "set", "eth0", "netns", router)
        try ip("link", "add", "eth0", "netns", node, "type", "veth", "peer", "name", "lan", "netns", router)
        for (name, device, address) in [
            (router, "eth0", Self.address(index)), (router, "lan", "192.168.77.1"),
            (node, "eth0", "192.168.77.2"),
        ] {
            try ip("-n", name, "addr", "add", address + "/24", "dev", device)
            try ip("-n", name, "link", "set", device, "up")
        }
        try ip("-n", node, "route", "add", "default", "via", "192.168.77.1")
        try ip("netns", "exec", router, "sh", "-c", "echo 1 > /proc/sys/net/ipv4/ip_forward")
        try nft(
            in: router,
            [
                "add table ip test", "add chain ip test out { type nat hook postrouting priority 100; }",
                "add rule ip test out oifname eth0 masquerade",
            ])
    }

    /// Replaces the address of node `index` in an IPv6 network.
    func move(_ index: Int, to address: String) throws {
        try ip("-n", names[index], "addr", "del", "fd77::\(index + 1)/64", "dev", "eth0")
        try ip("-n", names[index], "addr", "add", address + "/64", "dev", "eth0", "nodad")
    }

    private func nft(in name: String, _ lines: [String]) throws {
        try Program.run(
            ["netns", "exec", name, "nft", lines.joined(separator: "; ")],
            executable: "/usr/sbin/ip")
    }

    private func ip(_ words: String...) throws { try Program.run(words, executable: "/usr/sbin/ip") }

    private static func canMakeNamespaces() -> Bool {
        let name = "arbtry\(UInt16.random(in: 0 ... .max))"
        do {
            try Program.run(["netns", "add", name], executable: "/usr/sbin/ip")
            // In a chroot, namespaces can be created but not entered.
            let isOpen = Result { try Program.run(["-n", name, "link"], executable: "/usr/sbin/ip") }
            try Program.run(["netns", "del", name], executable: "/usr/sbin/ip")
            _ = try isOpen.get()
            return true
        } catch {
            return false
        }
    }
}
