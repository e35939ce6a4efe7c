import Cluster

/// Decides which of the nodes that are away a plan waits for, when no other has one of its files. A mistyped
/// path is on no node, so there has to be a reason to believe that this one has it.
struct SceneAbsentees: Sendable {
    let absentees: [Absentee]
    /// The scene roots of the nodes that are there, as `hash` gives them.
    let liveRoots: Set<UInt32>

    /// A scene root as a node's record names it (FNV-1a).
    static func hash(_ folder: some StringProtocol) -> UInt32 {
        folder.utf8.reduce(0x811C_9DC5) { ($0 ^ UInt32($1)) &* 0x0100_0193 }
    }

    /// The nodes that share a folder above a file, and those of them that are waited for: the ones that
    /// listed it, fell silent after the job came, or are the only ones with such a folder.
    ///
    /// - Parameter since: when this node heard of the job.
    func sharing(
        _ file: String, listedBy holders: [NodeID], since: Instant?
    ) -> (all: [NodeID], awaited: [NodeID]) {
        let folders = Self.folders(above: file)
        let sharing = absentees.filter { node in
            holders.contains(node.id) || node.engine?.sceneRoots?.contains(where: folders.contains) ?? true
        }
        let isSharedStill = !liveRoots.isDisjoint(with: folders)
        let awaited = sharing.filter { node in
            let isRecent = since.flatMap { since in node.silentSince.map { $0 >= since } } ?? false
            return holders.contains(node.id) || node.isSuspect || isRecent || !isSharedStill
        }
        return (sharing.map(\.id), awaited.map(\.id))
    }

    /// Whether a node's scenes seem to lie on a shared disk: nodes that are there have each of its folders,
    /// and all of them list the same scenes in it.
    ///
    /// - Parameter listed: the paths of the scenes, each with the nodes that list it.
    func isMirrored(_ node: Absentee, listed: [(path: String, nodes: [String])]) -> Bool {
        node.engine?.sceneRoots?.allSatisfy { root in
            let holders = listed.filter { Self.folders(above: $0.path).contains(root) }.map(\.nodes)
            return liveRoots.contains(root) && Set(holders).count == 1
        } ?? false
    }

    private static func folders(above file: String) -> Set<UInt32> {
        let above = file.indices.filter { file[$0] == "/" }.map { file[..<$0] } + ["/", file[...]]
        return Set(above.map(hash))
    }
}

extension SceneAbsentees {
    /// As a node sees them.
    init(_ node: Node) {
        let live = node.membership.table.rows.filter { $0.standing == .alive }.map(\.record)
        let roots = (live + [node.membership.record].compactMap(\.self)).compactMap(
            \.claim.engine?.sceneRoots)
        self.init(absentees: node.membership.absentees, liveRoots: Set(roots.joined()))
    }
}
