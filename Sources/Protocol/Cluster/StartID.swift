/// Identifies one process of a node by 64 random bits, drawn at every start (Members.md, Identity).
///
/// It tells apart two processes with the same key, as after a restart, a restored snapshot or cloning.
public struct StartID: Hashable, Comparable, Sendable, CustomStringConvertible {
    public let bits: UInt64

    public init(bits: UInt64) { self.bits = bits }

    public static func < (a: StartID, b: StartID) -> Bool { a.bits < b.bits }

    /// Hexadecimal digits, without leading zeros.
    public var description: String { String(bits, radix: 16) }
}
