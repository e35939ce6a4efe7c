import API
import Cluster
import Foundation
import NodeState

/// Builds the HTTP API's description of a member, including the text that explains its state.
extension MemberReport {
    /// Combines this node's view of a member with the statistics that the member reports.
    init(_ view: MemberView, facts: NodeFacts? = nil, roundTrip: Double? = nil, clockOffset: Double? = nil) {
        self.init(
            node: "\(view.id)", name: [view.name, facts?.name ?? ""].first { !$0.isEmpty },
            state: "\(view.status)", address: view.address.text, epoch: Int(view.version.epoch),
            incarnation: Int(view.version.incarnation), since: view.seconds.rounded(), isSelf: view.isSelf)
        let engine = view.status.isPresent ? view.engine : nil
        (slots, hasRoom) = (engine?.slots, engine?.takesWork)
        isDraining = engine?.isDraining == true ? true : nil
        disks = engine?.disks.map { states in
            Dictionary(uniqueKeysWithValues: DiskFolder.allCases.map { ($0.rawValue, states[$0].rawValue) })
        }
        self.clockOffset = view.status == .alive ? clockOffset : nil
        isGuest = view.engine?.isGuest == true ? true : nil
        isDialOnly = view.isDialOnly ? true : nil
        isConnected = view.status == .alive ? view.isConnected : nil
        hasShutDown = view.status == .dead ? view.hasShutDown : nil
        why =
            (isGuest == nil ? "" : "guest; ") + Self.reason(view, facts)
            + Self.hungReadsText(view.status == .alive ? facts?.hungReads ?? [] : [])
        self.roundTrip = view.isSelf ? nil : roundTrip
        self.facts = facts
        // A client probably cannot connect to a dial-only node either, and its host may be a NAT router.
        if view.isDialOnly, !view.isSelf {
            self.facts?.web = nil
            self.facts?.pages = nil
        }
    }

    private static func hungReadsText(_ reads: [NodeFacts.HungRead]) -> String {
        guard let first = reads.first else { return "" }
        return "; a read of \(first.source) has hung for \(DurationText.of(Double(first.seconds)))"
            + (reads.count > 1 ? " (and \(reads.count - 1) more)" : "")
    }

    /// Describes the connection to a live member.
    private static func connection(_ view: MemberView) -> String {
        let dialsOut = "dials out only"
        if view.isSelf { return view.isDialOnly ? "this node; \(dialsOut)" : "this node" }
        let obstacle = view.obstacle.map { " (\($0.text))" } ?? ""
        guard view.isConnected else {
            return (view.isDialOnly ? "\(dialsOut); " : "")
                + "not connected to this node\(obstacle), so its statistics are unknown"
        }
        if view.isDialOnly { return dialsOut }
        return view.canBeDialled ? "reachable" : "one-way link: this node cannot connect to it\(obstacle)"
    }

    private static func reason(_ view: MemberView, _ facts: NodeFacts?) -> String {
        let silence = "no answer for \(DurationText.of(view.silence))"
        switch view.status {
        case .alive:
            let reachability = connection(view)
            guard let engine = view.engine, !engine.takesWork else { return reachability }
            if engine.isDraining {
                return "\(reachability); draining" + (facts?.drain.map { ", \($0)" } ?? "")
                    + (engine.disks?.faultText.map { "; \($0)" } ?? "")
            }
            return "\(reachability); takes no new work: \(engine.disks?.faultText ?? "its disk is full")"
        case .suspect: return silence
        case .dead where view.hasShutDown: return "shut down"
        case .dead:
            return view.isRefused ? "\(silence); its machine is up, but the node is not running" : silence
        case .left where view.engine?.isGuest == true && !view.isDenied: return "it has left"
        case .left: return view.isDenied ? "banned from the cluster" : "removed from the cluster"
        }
    }
}

extension MembersReport {
    /// - Parameter now: the seconds since 1970, to find the certificates that expire soon.
    init(node: String, unordered: [MemberReport], warnings: [ClusterWarning], now: Double) {
        let members = unordered.sorted {
            NodeOrder(name: $0.name, id: $0.node) < NodeOrder(name: $1.name, id: $1.node)
        }
        let offsets = members.compactMap { member in
            member.clockOffset.map { (member.name ?? member.node, $0) }
        }
        let expiring = members.filter { $0.state != "left" }.compactMap {
            ClusterWarning(
                certificateOf: "node \($0.name ?? $0.node)", expiry: $0.facts?.certificateExpiry, now: now)
        }
        self.init(
            node: node, members: members,
            warnings: (warnings + expiring).map(\.text) + ClusterWarning.clocks(offsets))
    }

    /// Adds the dial-only nodes, and the links that fail in one or both directions.
    mutating func add(_ network: NetworkHealth) {
        notes = network.notes
        links = network.links
        for index in members.indices {
            guard let names = NodeID(hexadecimal: members[index].node).flatMap(network.undialableNames)
            else { continue }
            members[index].why? += "; cannot connect to \(names)"
        }
    }

    /// Adds what each member is responsible for, and whether the cluster can lose one.
    mutating func add(_ risk: FailureRisk, members views: [MemberView]) {
        resilience = Resilience(risk, names: Dictionary(views.map { ($0.id, $0.name) }) { first, _ in first })
        for index in members.indices {
            members[index].responsibilities = NodeID(hexadecimal: members[index].node).map {
                Responsibilities(risk[$0])
            }
        }
    }
}
