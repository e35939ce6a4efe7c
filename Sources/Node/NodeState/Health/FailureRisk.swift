package import API
package import Cluster

/// Which nodes coordinate the running jobs and store the finished results, as one node's job table says.
public struct JobPlacement: Sendable {
    let running: [JobHeader]
    /// The number of finished results by the nodes that store their replicas.
    let results: [[NodeID]: Int]

}

extension JobPlacement {
    /// The files that a running job has assembled so far are not finished results: it makes them again if
    /// they are lost.
    package init(running: [JobHeader], in table: JobTable) {
        var results = table.counts.jobsByReplicaNodes
        for part in running.flatMap({ table.sheets(of: $0.id) })
        where part.sheet?.isPartition == true && part.files?.outputs != nil {
            results[part.outputReplicas, default: 0] -= 1
        }
        self.init(running: running, results: results)
    }
}

/// Works out what the cluster would lose with each node. Only live nodes count as a fallback, because a
/// suspected node may be dead already.
package struct FailureRisk {
    /// The properties of a member that matter for a failover.
    package struct Member {
        let id: NodeID
        let name: String
        var isAlive = true
        var isGuest = false
        /// The fingerprint of the member's engine. A job continues only on nodes with the job's fingerprint.
        var engine: Digest?
    }

    private let alive: [Member]
    private var byNode: [NodeID: Responsibilities] = [:]
    /// The number of finished results whose replicas are all on nodes that are not alive.
    private var unavailable = 0

    package init(_ placement: JobPlacement, members: [Member]) {
        alive = members.filter(\.isAlive).sorted {
            NodeOrder(name: $0.name, id: "\($0.id)") < NodeOrder(name: $1.name, id: "\($1.id)")
        }
        let aliveIDs = Set(alive.map(\.id))
        for (nodes, count) in placement.results {
            for node in nodes { byNode[node, default: .init()].resultReplicas += count }
            let live = nodes.filter(aliveIDs.contains)
            if live.isEmpty { unavailable += count }
            if live.count == 1 { byNode[live[0], default: .init()].resultsAtRisk += count }
        }
        for job in placement.running where job.sheet?.isPartition != true { add(job, aliveIDs) }
    }

    private mutating func add(_ job: JobHeader, _ aliveIDs: Set<NodeID>) {
        let (coordinator, replicas) = (job.term.node, job.termState.recordReplicas)
        byNode[coordinator, default: .init()].coordinates += 1
        if byNode[coordinator, default: .init()].jobs.count < 5 {
            byNode[coordinator]?.jobs.append(.init(job: "\(job.id)", title: job.title))
        }
        for node in replicas { byNode[node, default: .init()].recordReplicas += 1 }
        let withRecord = aliveIDs.intersection(replicas + [coordinator])
        let withEngine = alive.filter { $0.engine != nil && $0.engine == job.termState.fingerprint }.map(\.id)
        for node in Set([Array(withRecord), withEngine].filter { $0.count == 1 }.joined()) {
            byNode[node, default: .init()].jobsAtRisk += 1
        }
    }

    /// Returns what a member coordinates and stores.
    package func responsibilities(of node: NodeID) -> Responsibilities { byNode[node] ?? Responsibilities() }

    /// Whether any one node may fail now, and if not, which nodes are needed and why.
    package var resilience: Resilience {
        let regular = alive.filter { !$0.isGuest }
        let needed = alive.compactMap { member in reason(toKeep: member.id).map { "\(member.name) \($0)" } }
        var text =
            if regular.count < 2 {
                "No. " + Self.lackOfNodes(regular, hasGuests: regular.count < alive.count)
            } else if needed.isEmpty {
                "Yes. Another node can take over every running job, and every "
                    + "\(unavailable > 0 ? "available" : "finished") result is stored twice."
            } else {
                "No. " + needed.prefix(3).joined(separator: "; ")
                    + (needed.count > 3
                        ? "; and \(Self.count(needed.count - 3, "more node")) must stay." : ".")
                    + (needed.count < alive.count ? " Any other node may fail." : "")
            }
        if unavailable > 0 {
            text += " All replicas of \(Self.count(unavailable, "finished result")) are offline."
        }
        return Resilience(canLoseNode: regular.count > 1 && needed.isEmpty, text: text)
    }

    private static func lackOfNodes(_ regular: [Member], hasGuests: Bool) -> String {
        guard let only = regular.first else { return "Only guest nodes are alive." }
        return "\(only.name) is the only live node\(hasGuests ? " that is not a guest" : "")."
    }

    private func reason(toKeep node: NodeID) -> String? {
        let risks = responsibilities(of: node)
        var reasons: [String] = []
        if risks.jobsAtRisk > 0 {
            reasons.append(
                "is the only node that can continue \(Self.count(risks.jobsAtRisk, "running job"))")
        }
        if risks.resultsAtRisk > 0 {
            reasons.append("has the only replica of \(Self.count(risks.resultsAtRisk, "finished result"))")
        }
        return reasons.isEmpty ? nil : reasons.joined(separator: " and ")
    }

    private static func count(_ number: Int, _ noun: String) -> String {
        "\(number) \(noun)\(number == 1 ? "" : "s")"
    }
}

extension FailureRisk.Member {
    package init(_ view: MemberView) {
        self.init(
            id: view.id, name: view.name.isEmpty ? "\(view.id)" : view.name, isAlive: view.status == .alive,
            isGuest: view.engine?.isGuest == true, engine: view.engine?.fingerprint)
    }
}
