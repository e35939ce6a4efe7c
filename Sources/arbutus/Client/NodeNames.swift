import API
import Client

/// Maps node ids to the names that commands display.
struct NodeNames {
    private var names: [String: String] = [:]

    /// Unnamed nodes are shown by id. If several nodes share a name, an id prefix is appended to it.
    init(_ members: [MemberReport] = []) {
        let named = members.filter { $0.displayName != nil }
        for (name, members) in Dictionary(grouping: named, by: { $0.displayName ?? "" }) {
            for member in members {
                names[member.node] = members.count == 1 ? name : "\(name) \(member.node.prefix(6))"
            }
        }
    }

    /// Fetches the names from the cluster. If that fails, all nodes are shown by id.
    init(using client: ClusterClient) async {
        do { self.init(try await client.members().members.members) } catch { self.init() }
    }

    /// The name of the node with this id.
    subscript(id: String) -> String { names[id] ?? id }

    /// Returns the nodes' names, sorted and separated by commas.
    func list(_ ids: [String]) -> String { ids.map { self[$0] }.sorted().joined(separator: ", ") }
}
