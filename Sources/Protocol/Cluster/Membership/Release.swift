/// A release of Arbutus. Records carry no version number, so a release is recognised by a capability that
/// nodes have announced since then.
public struct Release: Sendable {
    /// The oldest release whose nodes may join the cluster (HowToChange.md, The oldest release).
    public static let oldestAllowed = Release(name: "0.7.0") { $0.disks != nil }

    /// The version number, for messages.
    public let name: String
    /// Returns whether a node that announces this engine state runs this release or a later one.
    let isReached: @Sendable (EngineState) -> Bool
}
