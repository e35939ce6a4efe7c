import Cluster
import Wire

/// Finds out whether nodes share the files of a request, with one question for many of them.
final class SharedPaths {
    private static let batchSize = 1000
    private let peers: any PeerFiles
    /// The files that are going to be looked for, beginning with the present one.
    var upcoming: ArraySlice<String> = []
    private var known: [NodeID: [String: Bool]] = [:]
    private var declining: Set<NodeID> = []

    init(_ peers: any PeerFiles) { self.peers = peers }

    /// - Throws: `BulkFailure` when the node cannot be reached.
    func has(_ file: String, _ node: NodeID) throws -> Bool {
        if known[node]?[file] == nil, upcoming.count > 8, !declining.contains(node) {
            let paths = Array(upcoming.prefix(Self.batchSize))
            let found = try peers.answer(to: .shares(paths: paths), from: node).found
            if found == nil { declining.insert(node) }
            known[node] = Dictionary(zip(paths, found ?? [])) { $1 }
        }
        if let isShared = known[node]?[file] { return isShared }
        guard case .status = try peers.reply(.sceneStatus(path: file), from: node) else { return false }
        return true
    }
}
