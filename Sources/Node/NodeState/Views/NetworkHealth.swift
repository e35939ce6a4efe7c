package import API
package import Cluster

/// Describes the dial-only nodes, and the one-way and broken links, that the members have announced
/// (Networks.md).
package struct NetworkHealth: Sendable {
    /// A present member.
    struct Endpoint: Sendable {
        let network: NetworkNode
        let name: String
        let address: Address

        var id: NodeID { network.id }
        var isDialOnly: Bool { network.reachability?.isDialOnly == true }
    }

    /// A message about one node, or about the link between two.
    package struct Finding: Equatable, Sendable {
        package let subject: Set<NodeID>
        /// Whether nodes that should work together cannot. Otherwise the finding is only a note.
        package let isWarning: Bool
        package let text: String
    }

    /// One direction of a link.
    private struct FailedDirection {
        let from: Endpoint
        let to: Endpoint
        let obstacle: DialObstacle

        var isBroken: Bool { !from.network.isConnected(to: to.network) }
    }

    /// The maximum number of links that the warnings describe, and that the notes do.
    private static let maxDescribed = 10
    private static let maxNamed = 8

    private let nodes: [NodeID: Endpoint]
    private let dialOnly: [Endpoint]
    private let failures: [FailedDirection]

    init(_ endpoints: [Endpoint]) {
        let nodes = Dictionary(endpoints.map { ($0.id, $0) }) { first, _ in first }
        self.nodes = nodes
        dialOnly = Self.sorted(endpoints.filter(\.isDialOnly))
        let faulty = Self.sorted(endpoints.filter { $0.network.reachability?.hasFaults == true })
        failures = faulty.flatMap { from -> [FailedDirection] in
            let undialable = from.network.reachability?.undialable ?? [:]
            return Self.sorted(undialable.keys.compactMap { nodes[$0] }).compactMap { to in
                guard !to.isDialOnly, let obstacle = undialable[to.id] else { return nil }
                return FailedDirection(from: from, to: to, obstacle: obstacle)
            }
        }
    }

    package init(_ membership: Membership) {
        func endpoint(_ network: NetworkNode, _ record: AliveRecord) -> Endpoint {
            let name = record.claim.name.isEmpty ? "\(record.id)" : record.claim.name
            return Endpoint(network: network, name: name, address: record.address)
        }
        let local = membership.record.map { [endpoint(membership.localNetworkNode, $0)] } ?? []
        self.init(
            local
                + membership.table.rows.filter(\.status.isPresent).map { endpoint($0.networkNode, $0.record) }
        )
    }

    /// The warnings about nodes that should work together and cannot.
    package var warnings: [ClusterWarning] {
        summary(ofWarnings: true).map { ClusterWarning(kind: .link, text: $0) }
    }

    /// The notes about dial-only nodes and one-way links, which work.
    package var notes: [String] { summary(ofWarnings: false) }

    /// Every direction in which a live node cannot connect to one that is not dial-only.
    package var links: [LinkReport] {
        failures.map {
            LinkReport(
                from: "\($0.from.id)", to: "\($0.to.id)", address: $0.to.address.text,
                obstacle: $0.obstacle.code, state: $0.isBroken ? "broken" : "oneWay")
        }
    }

    /// One finding for each dial-only node and for each link that fails in some direction.
    package var findings: [Finding] { dialOnly.map { finding(ofDialOnly: [$0]) } + linkFindings }

    /// Names the nodes to which a node cannot connect, except the dial-only ones. Returns nil without any.
    package func undialableNames(of node: NodeID) -> String? {
        let targets = failures.filter { $0.from.id == node }.map(\.to.name)
        return targets.isEmpty ? nil : Self.list(targets)
    }

    /// Says that the subject of a former finding is in order. Returns nil if the finding has ended for
    /// another reason, such as the death of a node.
    package func recovery(of subject: Set<NodeID>) -> String? {
        let ends = Self.sorted(subject.compactMap { nodes[$0] })
        guard ends.count == subject.count, let one = ends.first, let other = ends.last,
            one.network.canDial(other.network), other.network.canDial(one.network)
        else { return nil }
        return ends.count == 1
            ? "Node \(one.name) accepts connections again."
            : "The link between nodes \(one.name) and \(other.name) works in both directions again."
    }

    private func summary(ofWarnings: Bool) -> [String] {
        let aboutLinks = linkFindings.filter { $0.isWarning == ofWarnings }
        var texts = dialOnly.isEmpty || ofWarnings ? [] : [finding(ofDialOnly: dialOnly).text]
        texts += aboutLinks.prefix(Self.maxDescribed).map(\.text)
        if aboutLinks.count > Self.maxDescribed {
            texts.append(
                "\(aboutLinks.count) links are \(ofWarnings ? "broken" : "one-way") in all. The field "
                    + "links in the response of GET /members lists them.")
        }
        return texts
    }

    private func finding(ofDialOnly ends: [Endpoint]) -> Finding {
        let subject = Set(ends.map(\.id))
        let fact = "\(ends.count == 1 ? "Node" : "Nodes") \(Self.list(ends.map(\.name))) can only dial out"
        return Finding(
            subject: subject, isWarning: false,
            text: "\(fact), as behind a firewall or NAT. No action is needed. To let other nodes connect, "
                + "open \(Self.ports(of: ends)).")
    }

    private var linkFindings: [Finding] {
        var pairs = Dictionary(grouping: failures) { Set([$0.from.id, $0.to.id]) }
        return failures.compactMap { pairs.removeValue(forKey: [$0.from.id, $0.to.id]).map(Self.finding) }
    }

    /// Describes a link, given the one or two directions in which it fails.
    private static func finding(_ directions: [FailedDirection]) -> Finding {
        let from = directions[0].from
        let to = directions[0].to
        var causes = directions.map {
            "\($0.from.name) cannot connect to \($0.to.name) at \($0.to.address) (\($0.obstacle.text))"
        }
        if from.isDialOnly { causes.append("\(from.name) can only dial out") }
        let isBroken = directions[0].isBroken
        let state = isBroken ? "broken, so they exchange no tasks or data" : "one-way"
        var sentences = [
            "The link between nodes \(from.name) and \(to.name) is \(state): "
                + "\(causes.joined(separator: ", and "))."
        ]
        if !isBroken { sentences.append("They use the connections that \(to.name) opens.") }
        let closed = directions.filter { $0.obstacle != .largePackets }.map(\.to)
        if !closed.isEmpty { sentences.append("To repair the link, open \(ports(of: closed)).") }
        if closed.count < directions.count {
            sentences.append("Lower the MTU of the network interfaces on both machines.")
        }
        return Finding(
            subject: [from.id, to.id], isWarning: isBroken, text: sentences.joined(separator: " "))
    }

    private static func ports(of ends: [Endpoint]) -> String {
        let ports = ends.map { end in
            end.address.port.map { "port \($0) on \(end.name)" }
                ?? "the port of cluster.listen on \(end.name)"
        }
        return "TCP and UDP \(list(ports))"
    }

    private static func list(_ items: [String]) -> String {
        let named =
            items.count > maxNamed ? items.prefix(maxNamed) + ["\(items.count - maxNamed) more"] : items[...]
        guard let last = named.last, named.count > 1 else { return named.joined() }
        return "\(named.dropLast().joined(separator: ", ")) and \(last)"
    }

    private static func sorted(_ ends: [Endpoint]) -> [Endpoint] {
        ends.sorted { NodeOrder(name: $0.name, id: "\($0.id)") < NodeOrder(name: $1.name, id: "\($1.id)") }
    }
}

extension DialObstacle {
    /// The obstacle in a few words.
    package var text: String {
        switch self {
        case .noAnswer: "no answer"
        case .refused: "refused"
        case .largePackets: "the network drops large packets"
        }
    }

    /// The name in the HTTP API.
    fileprivate var code: String {
        switch self {
        case .noAnswer: "noAnswer"
        case .refused: "refused"
        case .largePackets: "largePackets"
        }
    }
}

extension Address {
    /// The number after the last colon, if there is one.
    package var port: Int? { text.lastIndex(of: ":").flatMap { Int(text[$0...].dropFirst()) } }
}
