public import NodeRuntime

extension ClusterNode {
    /// Works on what people added to the map, on a thread that may wait for other nodes.
    ///
    /// - Throws: `EntryRefusal` on a node without the data share, and what `work` throws.
    public func withEntries<T: Sendable>(
        _ work: @escaping @Sendable (ClusterEntries) throws -> T
    ) async throws -> T {
        guard let entries = part as? ClusterEntries else {
            throw EntryRefusal("this node has no data share; ask another node", .absent)
        }
        return try await questions.blocking { try work(entries) }
    }
}
