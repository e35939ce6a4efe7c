public import NodeRuntime

/// Gives asynchronous code access to the node's store of map entries.
extension ClusterNode {
    /// Runs `work` on the store, on a thread that may block while it waits for other nodes.
    ///
    /// - Throws: `EntryRefusal` on a node without the data share, and what `work` throws.
    public func withEntries<T: Sendable>(
        _ work: @escaping @Sendable (ClusterEntries) throws -> T
    ) async throws -> T {
        guard let entries = nodeExtension as? ClusterEntries else {
            throw EntryRefusal("this node has no data share; ask another node", .absent)
        }
        return try await peerQueries.blocking { try work(entries) }
    }
}
