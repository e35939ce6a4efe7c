import Foundation
public import NIOCore

/// Finds out which user of this machine has the other end of a connection, or sent a datagram, from the
/// kernel's tables in /proc/net. Loopback is open to all users of a host, and TCP carries no credentials.
public enum SocketOwner {
    /// The user who has the socket at `remote` that is connected to `local`; nil when there is none on this
    /// machine, or its program has closed it.
    public static func ofConnection(from remote: SocketAddress, to local: SocketAddress) -> UInt32? {
        guard let from = procNetForms(remote), let to = procNetForms(local), let port = from.first?.suffix(5)
        else { return nil }
        return owner(in: "tcp", port: String(port)) { from.contains($0) && to.contains($1) }
    }

    /// The user whose UDP socket a datagram came from.
    static func ofSender(_ remote: SocketAddress) -> UInt32? { ofUnconnected(remote, in: "udp") }

    /// The user who listens at an address.
    static func ofListener(_ remote: SocketAddress) -> UInt32? { ofUnconnected(remote, in: "tcp") }

    private static func ofUnconnected(_ address: SocketAddress, in table: String) -> UInt32? {
        guard let forms = procNetForms(address), let port = forms.first?.suffix(5) else { return nil }
        return owner(in: table, port: String(port)) { localAddress, remoteAddress in
            let isWildcard = localAddress.hasSuffix(port) && localAddress.dropLast(5).allSatisfy { $0 == "0" }
            return remoteAddress.hasSuffix(":0000") && (isWildcard || forms.contains(localAddress))
        }
    }

    /// Whether a user is that of this process, or root.
    public static func isOwnOrRoot(_ user: UInt32?) -> Bool { user == 0 || user == geteuid() }

    /// Formats an address as /proc/net does, in host byte order: `0100007F:2120`. An IPv4 address also gets
    /// its mapped form, because it may belong to an IPv6 socket.
    private static func procNetForms(_ address: SocketAddress) -> [Substring]? {
        guard let host = address.ipAddress else { return nil }
        var words = [UInt32](repeating: 0, count: 4)
        guard inet_pton(AF_INET6, host.contains(":") ? host : "::ffff:" + host, &words) == 1 else {
            return nil
        }
        let mapped = [0, 0, UInt32(0xFFFF).bigEndian]
        let forms = words.starts(with: mapped) ? [words, [words[3]]] : [words]
        return forms.map { words in
            (words.map { String(format: "%08X", $0) }.joined() + String(format: ":%04X", address.port ?? 0))[
                ...]
        }
    }

    /// - Parameter port: the end of the socket's local address, such as `:2120`. Only rows with it are
    ///   parsed.
    private static func owner(in table: String, port: String, where fits: (Substring, Substring) -> Bool)
        -> UInt32?
    {
        // The IPv4 and IPv6 tables are read twice, because a table that changes meanwhile may skip a row.
        for name in [table, table + "6", table, table + "6"] {
            guard let file = fopen("/proc/net/" + name, "re") else { continue }
            defer { fclose(file) }
            var line = [CChar](repeating: 0, count: 512)
            while fgets(&line, Int32(line.count), file) != nil {
                guard strstr(line, port) != nil else { continue }
                let bytes = line.prefix { $0 != 0 }.map { UInt8(bitPattern: $0) }
                // The columns are number, local and remote address, four others, user, timeout and inode.
                let row = bytes.split(separator: UInt8(ascii: " "), maxSplits: 10)
                func text(_ column: Int) -> Substring { String(decoding: row[column], as: UTF8.self)[...] }
                // A socket that was closed has no inode, and is listed as root's.
                if row.count > 9, fits(text(1), text(2)), text(9) != "0" { return UInt32(text(7)) }
            }
        }
        return nil
    }
}
