/// Identifies a file server or a catalogue by a hash of its name, which is short enough for a node's record.
public struct HostID: Hashable, Comparable, Sendable {
    public let bits: UInt32

    public init(bits: UInt32) { self.bits = bits }

    /// Hashes a name with FNV-1a.
    ///
    /// - Parameter name: the host in lower case, with its port if URLs name one, or `catalogue NAME`.
    public init(name: String) {
        bits = name.utf8.reduce(0x811C_9DC5) { ($0 ^ UInt32($1)) &* 0x0100_0193 }
    }

    public static func < (a: HostID, b: HostID) -> Bool { a.bits < b.bits }
}
