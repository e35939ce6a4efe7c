import API
import Synchronization

/// Chooses the replica node from which each output file is downloaded, and balances the load among them.
public final class ReplicaSelector: Sendable {
    private struct ReplicaNode {
        let client: ClusterClient
        /// The number of bytes assigned to this node so far.
        var load = 0
    }

    private let replicas: Mutex<[String: ReplicaNode]>

    /// Requests the member list. If that fails, all files are downloaded through the client's own nodes.
    public init(using client: ClusterClient) async {
        let report = try? await client.value(MembersReport.self, ClusterClient.Call("/members"))

        var found: [String: ReplicaNode] = [:]
        for member in report?.members ?? [] {
            if member.node == report?.node {
                found[member.node] = ReplicaNode(client: client)
            } else if let direct = client.client(of: member) {
                found[member.node] = ReplicaNode(client: direct)
            }
        }
        replicas = Mutex(found)
    }

    /// Chooses the file's least loaded replica node. Returns nil if none can be reached directly.
    func choose(for output: OutputReport) -> (node: String, client: ClusterClient)? {
        replicas.withLock { replicas in
            let known = (output.holders ?? []).compactMap { node in replicas[node].map { (node, $0) } }
            guard let (node, replica) = known.min(by: { $0.1.load < $1.1.load }) else { return nil }
            replicas[node]?.load += output.size ?? 0
            return (node, replica.client)
        }
    }

    /// Excludes a node that failed from all further choices.
    func exclude(_ node: String) { replicas.withLock { $0[node] = nil } }
}
