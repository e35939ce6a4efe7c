import API
import Client

/// What people call the nodes of a cluster.
struct NodeNames {
    private var names: [String: String] = [:]

    /// Nodes without a name keep their ids. A name that several have is followed by the beginning of the id.
    init(_ members: [MemberReport] = []) {
        let named = members.filter { $0.calledName != nil }
        for (name, members) in Dictionary(grouping: named, by: { $0.calledName ?? "" }) {
            for member in members {
                names[member.node] = members.count == 1 ? name : "\(name) \(member.node.prefix(6))"
            }
        }
    }

    /// The names of the nodes that one of them knows; none if it does not say.
    init(askedOf client: ClusterClient) async {
        do { self.init(try await client.members().members.members) } catch { self.init() }
    }

    /// The name of the node with this id.
    subscript(id: String) -> String { names[id] ?? id }

    /// The names of several, sorted.
    func list(_ ids: [String]) -> String { ids.map { self[$0] }.sorted().joined(separator: ", ") }
}
