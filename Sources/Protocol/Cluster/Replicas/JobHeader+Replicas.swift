// A node lists and unlists only itself in the header of a job whose files it stores (Replicas.md, Keeping two
// replicas).

extension JobHeader {
    /// Returns the header with `node` added to the replica nodes, or nil if it is listed or does not fit.
    ///
    /// Until it is full the list only grows, which all releases merge alike. After that, a node whose replica
    /// does not count is removed, and the list supersedes earlier ones.
    func addingReplicaNode(_ node: NodeID, _ view: PeerView) -> JobHeader? {
        guard !outputReplicas.contains(node) else { return nil }
        var new = self
        if outputReplicas.count == Self.maxOutputReplicas {
            let folders = outputReplicas.map { view[$0]?.folderID }
            let removableIndex =
                outputReplicas.firstIndex { !view.isAliveOrSuspect($0) }
                ?? outputReplicas.lastIndex {
                    view[$0]?.hasLastingReplicas == false && view[node]?.hasLastingReplicas == true
                }
                ?? folders.indices.last {
                    folders[..<$0].contains(folders[$0]) && !folders.contains(view[node]?.folderID)
                }
            guard let gone = removableIndex else { return nil }
            new.outputReplicas.remove(at: gone)
            new.replicaRemovals &+= 1
        }
        new.outputReplicas = (new.outputReplicas + [node]).sorted()
        invariant(new.outputReplicas.count <= Self.maxOutputReplicas, "job \(id) lists \(new.outputReplicas)")
        return new
    }

    /// Returns the header with `node` removed from the replica nodes.
    func removingReplicaNode(_ node: NodeID) -> JobHeader {
        var new = self
        new.outputReplicas.removeAll { $0 == node }
        new.replicaRemovals &+= 1
        return new
    }

    /// Returns the header as users see it, with only the replica nodes from which the files can be read.
    public func seen(in view: PeerView) -> JobHeader {
        var new = self
        new.outputReplicas = view.readableReplicas(among: outputReplicas)
        return new
    }
}
