package import API
package import Cluster

// Puts into words what the cluster would lose with each node.

extension Responsibilities {
    package init(_ dependants: FailureRisk.Dependants) {
        self.init()
        jobs = dependants.coordinated.prefix(5).map { Job(job: "\($0.id)", title: $0.title) }
        coordinates = dependants.coordinated.count
        recordReplicas = dependants.recordReplicas
        resultReplicas = dependants.resultReplicas
        jobsAtRisk = dependants.jobsAtRisk
        resultsAtRisk = dependants.resultsAtRisk
        resultsOffline = dependants.offlineResults
    }
}

extension Resilience {
    /// Says whether any one node may fail now, and if not, which nodes are needed and why.
    package init(_ risk: FailureRisk, names: [NodeID: String]) {
        func name(_ id: NodeID) -> String { names[id].flatMap { $0.isEmpty ? nil : $0 } ?? "\(id)" }
        let regular = risk.alive.filter { !$0.isGuest }
        let needed = risk.needed.sorted {
            NodeOrder(name: name($0), id: "\($0)") < NodeOrder(name: name($1), id: "\($1)")
        }
        .map { "\(name($0)) \(Self.reason(toKeep: risk[$0]))" }
        let hubs = Self.indispensableHubs(among: regular).map(name).sorted()
        let canLoseNode = risk.canLoseNode && hubs.isEmpty
        var sentences = [canLoseNode ? "Yes." : "No."]
        if regular.count < 2 {
            let guests = regular.count < risk.alive.count ? " that is not a guest" : ""
            sentences.append(
                regular.first.map { "\(name($0.id)) is the only live node\(guests)." }
                    ?? "Only guest nodes are alive.")
        } else if canLoseNode {
            let kind = risk.offlineResults > 0 ? "available" : "finished"
            sentences.append(
                "Another node can take over every running job, and every \(kind) result is "
                    + (risk.resultsInSharedFolder > 0 ? "served by two nodes." : "stored twice."))
        } else {
            sentences += Self.obstacles(risk, needed: needed, hubs: hubs)
        }
        if risk.resultsInSharedFolder > 0 {
            sentences.append(
                "The only replica of \(Self.count(risk.resultsInSharedFolder, "result")) is in a folder that "
                    + "these nodes share, so the machine with that folder must not fail.")
        }
        if risk.offlineResults > 0 {
            sentences.append(
                "All replicas of \(Self.count(risk.offlineResults, "finished result")) are offline.")
        }
        self.init(canLoseNode: canLoseNode, text: sentences.joined(separator: " "))
    }

    /// Returns the nodes without which no node would be connected to all the others. Nodes relay no data, so
    /// a job might then not find a coordinator that can reach its scenes and results.
    private static func indispensableHubs(among peers: [Peer]) -> [NodeID] {
        guard peers.contains(where: { $0.reachability?.hasFaults == true }) else { return [] }
        let nodes = peers.map { NetworkNode($0.id, $0.reachability) }
        let lacking = nodes.map { node in (node.id, nodes.filter { !node.isConnected(to: $0) }.map(\.id)) }
        return nodes.map(\.id).filter { lost in
            !lacking.contains { node, unconnected in node != lost && unconnected.allSatisfy { $0 == lost } }
        }
    }

    private static func obstacles(_ risk: FailureRisk, needed: [String], hubs: [String]) -> [String] {
        var sentences: [String] = []
        if !needed.isEmpty {
            let rest = needed.count > 3 ? "; and \(count(needed.count - 3, "more node")) must stay" : ""
            sentences.append(needed.prefix(3).joined(separator: "; ") + rest + ".")
        }
        if let hub = hubs.first {
            let others = hubs.count > 1 ? " or one of \(count(hubs.count - 1, "more node"))" : ""
            sentences.append("Without \(hub)\(others), no node would be connected to all the others.")
        }
        if risk.stuckJobs > 0 {
            sentences.append(
                "The live nodes cannot finish \(count(risk.stuckJobs, "running job")); arbutus jobs says why."
            )
        }
        if risk.unknownJobs > 0 {
            sentences.append(
                "It is not known yet which nodes can run \(count(risk.unknownJobs, "job")). "
                    + "That is known once a node of this release has planned a job."
            )
        }
        if risk.stuckJobs + risk.unknownJobs == 0, hubs.isEmpty, needed.count < risk.alive.count {
            sentences.append("Any other node may fail.")
        }
        return sentences
    }

    private static func reason(toKeep node: FailureRisk.Dependants) -> String {
        var reasons: [String] = []
        if node.jobsAtRisk > 0 {
            reasons.append("is the only node that can continue \(count(node.jobsAtRisk, "running job"))")
        }
        if node.resultsAtRisk > 0 {
            reasons.append("has the only replica of \(count(node.resultsAtRisk, "finished result"))")
        }
        return reasons.joined(separator: " and ")
    }

    private static func count(_ number: Int, _ noun: String) -> String {
        "\(number) \(noun)\(number == 1 ? "" : "s")"
    }
}
