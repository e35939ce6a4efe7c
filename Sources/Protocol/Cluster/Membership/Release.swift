/// A release of Arbutus, with the protocol number that its nodes state in their records (HowToChange.md,
/// The oldest release).
public struct Release: Sendable {
    /// The protocol number of this program.
    public static let currentProtocol: UInt8 = 8
    /// The oldest release whose nodes may join the cluster.
    public static let oldestAllowed = Release(name: "0.7.0", protocolNumber: 7)

    /// The version number, for messages.
    public let name: String
    public let protocolNumber: UInt8
}
