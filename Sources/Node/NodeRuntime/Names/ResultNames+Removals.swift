import Cluster
public import NodeState

/// Says which names and schedules are affected when a user removes something. Call these before the removal.
extension ResultNames {
    /// Returns the consequences of deleting a job.
    public func warnings(aboutDeleting job: JobView) async -> [String] {
        await submitter.loop.readState { [id = job.id] node in
            let direct = Self.schedules(of: node) { $0.jobs.contains(where: id.description.hasPrefix) }
            let names = node.names.names.filter { node.names[$0]?.versions.contains { $0.job == id } == true }
            return names.compactMap(node.status(ofName:)).filter { $0.target == id }.flatMap { status in
                let name = status.record.name
                let hasOther = status.jobs.contains { $0.version.wasComplete && $0.version.job != id }
                return ["the name \(name) now has " + (hasOther ? "its previous version" : "no result")]
                    + Self.readers(of: name, node, will: hasOther ? "be updated" : "fail")
            } + Self.sentence(direct, "will fail without job \(id)")
        }
    }

    /// Returns the consequences of removing a name.
    public func warnings(aboutRemoving name: String) async -> [String] {
        await submitter.loop.readState { Self.readers(of: name, $0, will: "fail") }
    }

    /// Returns the consequences of revoking a token, which has the name of its user.
    public func warnings(aboutRevoking user: String) async -> [String] {
        await submitter.loop.readState { node in
            let own = node.names.names.filter { name in
                guard let schedule = node.names[name]?.schedule, schedule.token != nil else { return false }
                return (schedule.user.isEmpty ? "admin" : schedule.user) == user
                    && node.status(ofName: name)?.isRevoked == false
            }
            let readers = Self.schedules(of: node) { $0.names.contains(where: own.contains) }
            return Self.sentence(own, "will pause until a new token of \(user) runs arbutus schedule resume")
                + Self.sentence(readers.filter { !own.contains($0) }, "will not be up to date meanwhile")
        }
    }

    private static func readers(of name: String, _ node: Node, will fate: String) -> [String] {
        sentence(schedules(of: node) { $0.names.contains(name) }, "will \(fate), because \(name) is an input")
    }

    private static func schedules(of node: Node, where reads: (NameInputs) -> Bool) -> [String] {
        node.names.names.filter { node.inputs(ofName: $0).map(reads) == true }
    }

    private static func sentence(_ names: [String], _ fate: String) -> [String] {
        names.isEmpty
            ? [] : ["the schedule\(names.count == 1 ? "" : "s") \(names.joined(separator: ", ")) \(fate)"]
    }
}
