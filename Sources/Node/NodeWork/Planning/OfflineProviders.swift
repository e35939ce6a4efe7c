package import Cluster

/// Decides which offline nodes planning waits for when no reachable node has an input file. The path may
/// simply be mistyped, so a node is awaited only if there is evidence that it has the file.
package struct OfflineProviders: Sendable {
    package let absentees: [Absentee]
    /// The hashes of the folders (scene roots) that the live nodes share.
    let liveRoots: Set<UInt32>

    /// Hashes a scene root with FNV-1a, as in a node's membership record.
    package static func hash(_ folder: some StringProtocol) -> UInt32 {
        folder.utf8.reduce(0x811C_9DC5) { ($0 ^ UInt32($1)) &* 0x0100_0193 }
    }

    /// Returns the offline nodes that share a folder containing the file, and the subset to wait for: nodes
    /// that listed the file, went offline after the job arrived, or are alone in having such a folder.
    ///
    /// - Parameter since: when this node heard of the job.
    func sharing(
        _ file: String, listedBy providers: [NodeID], since: Instant?
    ) -> (all: [NodeID], awaited: [NodeID]) {
        let folders = Self.folders(above: file)
        let sharing = absentees.filter { node in
            providers.contains(node.id) || node.engine?.sceneRoots?.contains(where: folders.contains) ?? true
        }
        let isSharedStill = !liveRoots.isDisjoint(with: folders)
        let awaited = sharing.filter { node in
            let isRecent = since.flatMap { since in node.silentSince.map { $0 >= since } } ?? false
            return providers.contains(node.id) || node.isSuspect || isRecent || !isSharedStill
        }
        return (sharing.map(\.id), awaited.map(\.id))
    }

    /// Returns whether a node's scenes appear to be on a shared disk: live nodes have each of its folders,
    /// and all of them list the same scenes there.
    ///
    /// - Parameter listed: the paths of the scenes, each with the nodes that list it.
    func isMirrored(_ node: Absentee, listed: [(path: String, nodes: [String])]) -> Bool {
        node.engine?.sceneRoots?.allSatisfy { root in
            let providers = listed.filter { Self.folders(above: $0.path).contains(root) }.map(\.nodes)
            return liveRoots.contains(root) && Set(providers).count == 1
        } ?? false
    }

    private static func folders(above file: String) -> Set<UInt32> {
        let above = file.indices.filter { file[$0] == "/" }.map { file[..<$0] } + ["/", file[...]]
        return Set(above.map(hash))
    }
}

extension OfflineProviders {
    package init(_ node: Node) {
        let live = node.membership.table.rows.filter { $0.status == .alive }.map(\.record)
        let roots = (live + [node.membership.record].compactMap(\.self)).compactMap(
            \.claim.engine?.sceneRoots)
        self.init(absentees: node.membership.absentees, liveRoots: Set(roots.joined()))
    }
}
