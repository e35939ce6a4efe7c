/// Another node's question whether this one keeps a replica. It is answered after all files have been read.
public struct ReplicaQuestion: Equatable, Sendable {
    /// Why the node asks.
    public enum Purpose: Equatable, Sendable {
        /// It wants to leave the cluster.
        case drain(UInt64)
        /// It wants to delete its surplus replica.
        case trim(round: UInt64)
    }

    public let asker: NodeID
    /// The digest that identifies the files (`RunFiles.name`).
    public let name: Digest
    public let purpose: Purpose
}

/// Decides from when on a node confirms its replicas to nodes that want to delete theirs.
struct DiskProbation: Sendable {
    /// A node waits this long after its start, because a node that restarts may soon be stopped again.
    static let afterStart = Span.seconds(30)

    /// How long the folder of mosaics must have been sound after a fault.
    let afterFault: Span
    private var end: Instant?
    private var folderID: UInt64?
    /// Until then, nodes that share the folder may still announce its former id.
    private var newIDUntil: Instant?

    init(afterFault: Span) { self.afterFault = afterFault }

    /// Records the present state of this node.
    mutating func note(_ local: Peer, now: Instant) {
        defer { folderID = local.folderID }
        if let folderID, folderID != local.folderID { newIDUntil = now + Self.afterStart }
        if !local.state(of: .mosaics).keepsData {
            end = .never
        } else if end == nil {
            end = now + Self.afterStart
        } else if end == .never || folderID != local.folderID {
            end = now + afterFault
        }
    }

    /// Returns whether this node can tell its own folder from those of other nodes.
    func isFolderKnown(now: Instant) -> Bool { newIDUntil.map { $0 <= now } ?? true }

    func isOver(now: Instant) -> Bool { end.map { $0 <= now } ?? false }
}
