import API
import Synchronization

/// Knows the URLs of a cluster's nodes, so that each file is downloaded from a node that stores it.
public final class FileHolders: Sendable {
    private struct Holder {
        let client: ClusterClient
        /// The bytes that it was chosen to send.
        var load = 0
    }

    private let holders: Mutex<[String: Holder]>

    /// Asks for the members. Without an answer, all files come through the nodes that the client knows.
    public init(askedOf client: ClusterClient) async {
        let report = try? await client.value(MembersReport.self, ClusterClient.Call("/members"))
        // A token that was sent encrypted stays so.
        let scheme = client.node.text.lowercased().hasPrefix("https:") ? "https:" : "http"
        var found: [String: Holder] = [:]
        for member in report?.members ?? [] {
            if member.node == report?.node {
                found[member.node] = Holder(client: client)
            } else if let page = member.facts?.pages, page.hasPrefix(scheme), let url = try? NodeURL(page) {
                found[member.node] = Holder(client: client.client(of: url))
            }
        }
        holders = Mutex(found)
    }

    /// Chooses the holder of a file that has sent the least. Returns nil if none can be reached directly.
    func choose(for output: OutputReport) -> (node: String, client: ClusterClient)? {
        holders.withLock { holders in
            let known = (output.holders ?? []).compactMap { node in holders[node].map { (node, $0) } }
            guard let (node, holder) = known.min(by: { $0.1.load < $1.1.load }) else { return nil }
            holders[node]?.load += output.size ?? 0
            return (node, holder.client)
        }
    }

    /// Excludes a node that failed from all further choices.
    func exclude(_ node: String) { holders.withLock { $0[node] = nil } }
}
