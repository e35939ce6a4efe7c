import Foundation

/// Tells the addresses of public servers from those of this machine, of private networks and of special
/// purposes (RFC 6890 and IANA's registries).
public enum PublicAddress {
    /// The non-public IPv4 ranges, each as an address and a prefix length.
    private static let specialIPv4Ranges: [(UInt32, Int)] = [
        (0x0000_0000, 8), (0x0A00_0000, 8), (0x6440_0000, 10), (0x7F00_0000, 8), (0xA9FE_0000, 16),
        (0xAC10_0000, 12), (0xC000_0000, 24), (0xC000_0200, 24), (0xC058_6300, 24), (0xC0A8_0000, 16),
        (0xC612_0000, 15), (0xC633_6400, 24), (0xCB00_7100, 24), (0xE000_0000, 3),
    ]

    /// - Parameter bytes: an IP address of 4 or 16 bytes, in network byte order.
    static func isPublic(_ bytes: [UInt8]) -> Bool {
        if bytes.count == 4 {
            let address = bytes.reduce(UInt32(0)) { $0 << 8 | UInt32($1) }
            return !specialIPv4Ranges.contains { range, bits in (address ^ range) >> UInt32(32 - bits) == 0 }
        }
        guard bytes.count == 16 else { return false }
        // IPv4-mapped and NAT64 addresses embed an IPv4 address (RFC 4291, RFC 6052).
        let translated: [[UInt8]] = [
            [UInt8](repeating: 0, count: 10) + [0xFF, 0xFF],
            [0x00, 0x64, 0xFF, 0x9B] + [UInt8](repeating: 0, count: 8),
        ]
        if translated.contains(where: bytes.starts(with:)) { return isPublic(Array(bytes.suffix(4))) }
        // 2000::/3 is public, except for tunnels, which can lead anywhere, and the documentation range.
        let isGlobal = bytes[0] & 0xE0 == 0x20
        let specialIPv6Prefixes: [[UInt8]] = [
            [0x20, 0x01, 0x00, 0x00], [0x20, 0x01, 0x0D, 0xB8], [0x20, 0x02],
        ]
        return isGlobal && !specialIPv6Prefixes.contains(where: bytes.starts(with:))
    }

    /// - Parameter bytes: a `sockaddr` of IPv4 or IPv6.
    static func isPublic(socketAddress bytes: UnsafeRawBufferPointer) -> Bool {
        guard bytes.count >= MemoryLayout<sockaddr_in>.size else { return false }
        switch Int32(bytes.load(as: sa_family_t.self)) {
        case AF_INET: return isPublic(Array(bytes[4..<8]))
        case AF_INET6 where bytes.count >= 24: return isPublic(Array(bytes[8..<24]))
        default: return false
        }
    }

    /// Returns whether the host of a URL may be public, without a DNS lookup.
    public static func mayBePublic(_ host: String) -> Bool {
        // Every notation of an IP address counts, such as 127.1 and 0x7f000001.
        let numbers = lookUp(host, flags: AI_NUMERICHOST)
        guard numbers.isEmpty else { return numbers.allSatisfy(\.self) }
        let name = plain(host).lowercased()
        return name != "localhost" && !name.hasSuffix(".localhost")
    }

    /// Whether a host is this machine or in a private network; false for a name without an address here, such
    /// as one that only a proxy knows.
    public static func isPrivate(_ host: String) async -> Bool {
        await withCheckedContinuation { continuation in
            DispatchQueue.global().async {
                continuation.resume(returning: lookUp(host, flags: 0).contains(false))
            }
        }
    }

    private static func plain(_ host: String) -> String {
        host.trimmingCharacters(in: CharacterSet(charactersIn: "[]."))
    }

    /// Resolves a host, and returns for each IP address whether it is public.
    private static func lookUp(_ host: String, flags: Int32) -> [Bool] {
        var hints = addrinfo()
        hints.ai_flags = flags
        var first: UnsafeMutablePointer<addrinfo>?
        guard getaddrinfo(plain(host), nil, &hints, &first) == 0 else { return [] }
        defer { freeaddrinfo(first) }
        var found: [Bool] = []
        var next = first
        while let one = next?.pointee {
            let bytes = UnsafeRawBufferPointer(start: one.ai_addr, count: Int(one.ai_addrlen))
            found.append(isPublic(socketAddress: bytes))
            next = one.ai_next
        }
        return found
    }
}
