import Foundation

/// A host name or IP address, normalised so that different spellings of one host compare equal.
public struct HostName: Hashable, Sendable {
    private enum Form: Hashable, Sendable {
        /// A DNS name in lower case, without the trailing dot.
        case name(String)
        /// An IP address of 4 or 16 bytes.
        case address([UInt8])
    }

    private let form: Form

    /// Reads `vm1`, `Arbutus.Example.org.`, `192.168.1.5`, `::1` or `[::1]`; nil for anything else, such as a
    /// name with its port.
    public init?(_ text: some StringProtocol) {
        let isBracketed = text.hasPrefix("[") && text.hasSuffix("]")
        var name = isBracketed ? text.dropFirst().dropLast().lowercased() : text.lowercased()
        if isBracketed || name.contains(":") {
            guard let address = Self.ipv6(name) else { return nil }
            form = .address(address)
            return
        }
        if name.hasSuffix(".") { name.removeLast() }
        let labels = name.split(separator: ".", omittingEmptySubsequences: false)
        let isName = labels.allSatisfy { label in
            (1...63).contains(label.utf8.count)
                && label.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "-_".contains($0)) }
        }
        guard isName, name.utf8.count <= 253 else { return nil }
        form = Self.ipv4(name).map { .address($0) } ?? .name(name)
    }

    /// Whether the host is `localhost` or a subdomain of it (RFC 6761, section 6.3), in 127.0.0.0/8, or ::1.
    public var isLoopback: Bool {
        switch form {
        case .name(let name): name == "localhost" || name.hasSuffix(".localhost")
        case .address(let bytes):
            bytes.count == 4 ? bytes[0] == 127 : bytes == [UInt8](repeating: 0, count: 15) + [1]
        }
    }

    /// IPv4 in each form that browsers take: `127.0.0.1`, `127.1`, `0x7f000001`.
    private static func ipv4(_ text: String) -> [UInt8]? {
        var address = in_addr()
        guard inet_aton(text, &address) != 0 else { return nil }
        return withUnsafeBytes(of: address.s_addr) { Array($0) }
    }

    private static func ipv6(_ text: String) -> [UInt8]? {
        var address = in6_addr()
        guard inet_pton(AF_INET6, text, &address) == 1 else { return nil }
        let bytes = withUnsafeBytes(of: address) { Array($0) }
        // ::ffff:127.0.0.1 is 127.0.0.1 (RFC 4291, section 2.5.5.2).
        let mapped = [UInt8](repeating: 0, count: 10) + [0xFF, 0xFF]
        return bytes.starts(with: mapped) ? Array(bytes.suffix(4)) : bytes
    }
}
