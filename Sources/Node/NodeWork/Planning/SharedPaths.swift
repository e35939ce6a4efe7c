import Cluster
import Transfers
import Wire

/// Checks which of a request's files other nodes provide, batching many paths into one query.
final class SharedPaths {
    private static let batchSize = 1000
    private let peers: any PeerFiles
    /// The files that are going to be looked for, beginning with the present one.
    var upcoming: ArraySlice<String> = []
    private var resultsByNode: [NodeID: [String: Bool]] = [:]
    private var nodesWithoutBatches: Set<NodeID> = []

    init(_ peers: any PeerFiles) { self.peers = peers }

    /// Returns whether a node shares a file. It asks for a batch if many files are upcoming.
    ///
    /// - Throws: `BulkFailure` when the node cannot be reached.
    func has(_ file: String, _ node: NodeID) throws -> Bool {
        if resultsByNode[node]?[file] == nil, upcoming.count > 8, !nodesWithoutBatches.contains(node) {
            let paths = Array(upcoming.prefix(Self.batchSize))
            let found = try found(paths, on: node)
            if found == nil { nodesWithoutBatches.insert(node) }
            resultsByNode[node] = Dictionary(zip(paths, found ?? [])) { $1 }
        }
        if let isShared = resultsByNode[node]?[file] { return isShared }
        guard case .status = try peers.reply(.sceneStatus(path: file), from: node) else { return false }
        return true
    }

    /// Returns nil if the node declines, or if the paths do not fit into a question.
    private func found(_ paths: [String], on node: NodeID) throws -> [Bool]? {
        do {
            return try peers.call(.planning(.shares(paths: paths)), on: node).found
        } catch BulkFailure.refused {
            return nil
        }
    }
}
