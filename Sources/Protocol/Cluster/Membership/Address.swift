/// Where a node can be reached: the string of its configuration, resolved by the receiver ("vm1:7480").
public struct Address: Hashable, Sendable, CustomStringConvertible {
    public let text: String

    public init(_ text: String) { self.text = text }

    /// Whether only processes on the same machine can reach it (Debian resolves its own name to 127.0.1.1).
    public var isLoopback: Bool {
        text.hasPrefix("127.") || text.hasPrefix("localhost:") || text.hasPrefix("[::1]")
    }

    /// The text before the port.
    var host: Substring { text[..<(text.lastIndex(of: ":") ?? text.endIndex)] }

    /// Returns the address of the same port on another host.
    func with(host other: Substring) -> Address { Address(String(other) + text[host.endIndex...]) }

    public var description: String { text }
}
