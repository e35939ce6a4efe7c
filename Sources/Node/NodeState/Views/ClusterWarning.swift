public import Cluster
import Foundation

/// A warning about the health or configuration of the cluster, from one node's point of view.
public struct ClusterWarning: Equatable, Sendable {
    /// The category of a warning, which is also its label in metrics.
    public enum Kind: String, CaseIterable, Sendable {
        /// This node expects peers but reaches none.
        case alone
        /// The network may be partitioned.
        case partition
        /// Two nodes advertise the same address.
        case address
        /// A TLS certificate expires within 30 days.
        case certificate
        /// A folder of a node is not ok.
        case disk
        /// A node is refused because its release is too old.
        case release
        /// Two nodes that should work together cannot connect.
        case link
    }

    public let kind: Kind
    /// A message that describes the problem and its remedy.
    public let text: String

    package init(kind: Kind, text: String) {
        self.kind = kind
        self.text = text
    }
}

extension ClusterWarning {
    /// Creates a warning about a suspected network partition.
    public init(_ partition: SuspectedPartition) {
        self.init(
            kind: .partition,
            text:
                "The network may be partitioned: \(partition.silent) of \(partition.expected) nodes and "
                + "their machines do not answer. They may still be working. Look at another node's page "
                + "before you restart anything."
        )
    }

    /// The warning about a node that is refused because only its own machine could connect to it.
    package static let loopbackPeer = ClusterWarning(
        kind: .address,
        text: "A node that announces a loopback address may not join, because other machines cannot connect "
            + "to it. Set its cluster.listen to [::]:PORT, and remove a loopback cluster.advertise.")

    /// Creates a warning about a node that is refused because of its release.
    package init(outdated record: AliveRecord) {
        let name = record.claim.name.isEmpty ? "\(record.id)" : "\(record.claim.name) (\(record.id))"
        let address = record.address.text.isEmpty ? "" : " at \(record.address)"
        self.init(
            kind: .release,
            text: "Node \(name)\(address) may not join, because it runs a release older than "
                + "\(Release.oldestAllowed.name). Upgrade Arbutus on that machine, or stop the node.")
    }

    /// Warns of a certificate that expires within 30 days, or has expired.
    ///
    /// `expiry` and `now` are in seconds since 1970.
    public init?(certificateOf node: String, expiry: Int?, now: Double) {
        guard let expiry, expiry - Int(now) <= 30 * 86_400 else { return nil }
        let date = Date(timeIntervalSince1970: Double(expiry)).formatted(.iso8601)
        self.init(
            kind: .certificate,
            text: "The TLS certificate of \(node) \(expiry > Int(now) ? "expires" : "expired") at \(date). "
                + "Renew it and replace the files named in the setting web.tls; no restart is needed. "
                + "To create a certificate, you can run: arbutus certificates")
    }

    /// Returns a warning for each live node with folders that are not ok.
    package static func disks(_ membership: Membership) -> [ClusterWarning] {
        let records =
            [membership.record].compactMap(\.self)
            + membership.table.rows.filter(\.status.isPresent).map(\.record)
        return records.compactMap { record in
            guard let disks = record.claim.engine?.disks, let faults = disks.faultText else { return nil }
            let name = record.claim.name.isEmpty ? "\(record.id)" : record.claim.name
            let replicas = disks.mosaics.keepsData ? "" : " Its replicas do not count."
            return ClusterWarning(
                kind: .disk,
                text:
                    "Node \(name) takes no work, because \(faults).\(replicas) "
                    + "Its log has the details, and it rejoins by itself once the disk is repaired."
            )
        }
    }

    /// Returns a warning for each clock that is over a minute away from the others.
    ///
    /// - Parameter offsets: the seconds by which each node's clock is ahead of one reference clock.
    public static func clocks(_ offsets: [(name: String, seconds: Double)]) -> [String] {
        let sorted = offsets.sorted { $0.seconds < $1.seconds }
        guard let first = sorted.first, let last = sorted.last, last.seconds - first.seconds > 60 else {
            return []
        }
        let remedy =
            "The dates of jobs, and lists such as jobs of the last hour, may be wrong. "
            + "Set the clock, for example with: timedatectl set-ntp true"
        let median = sorted[sorted.count / 2].seconds
        let wrong = sorted.filter { abs($0.seconds - median) > 60 }
        // Without a majority, nobody can tell which clocks are right.
        guard 2 * wrong.count < sorted.count else {
            let span = DurationText.of(last.seconds - first.seconds)
            return [
                "The clock of node \(first.name) is \(span) behind that of node \(last.name). \(remedy)"
            ]
        }
        return wrong.map {
            let span = DurationText.of(abs($0.seconds - median))
            let direction = $0.seconds < median ? "behind" : "ahead of"
            return "The clock of node \($0.name) is \(span) \(direction) the other clocks. \(remedy)"
        }
    }

    /// Returns warnings about conflicting addresses, which usually come from a copied `cluster.advertise`.
    package static func addresses(_ membership: Membership) -> [ClusterWarning] {
        func name(_ id: NodeID) -> String {
            let record = id == membership.record?.id ? membership.record : membership.table[id]?.record
            return (record?.claim.name).flatMap { $0.isEmpty ? nil : "\($0) (\(id))" } ?? "\(id)"
        }
        var texts: [String] = []
        if let mistake = membership.addressConflict {
            let way = mistake.instead.map { "Others reach this node at \($0) instead" }
            let other = name(mistake.other)
            let conflict =
                mistake.isAnswered
                ? "where node \(other) answers"
                : "the same address as node \(other), but no node answers there"
            texts.append(
                "This node is set to advertise \(mistake.address), \(conflict). "
                    + "\(way ?? "Others cannot reach this node there"). Correct cluster.advertise, and "
                    + "restart "
                    + "this node.")
        }
        texts += membership.sharedAddresses.sorted { $0.key.text < $1.key.text }.map { address, nodes in
            "Nodes \(nodes.sorted().map(name).joined(separator: " and ")) advertise the same address, "
                + "\(address), so others reach only one of them. Give each its own cluster.advertise."
        }
        return texts.map { ClusterWarning(kind: .address, text: $0) }
    }
}

extension DiskStates {
    /// Describes the folders that are not ok, such as "its cache is full". It is nil if all are ok.
    package var faultText: String? {
        guard !faulty.isEmpty else { return nil }
        if faulty.allSatisfy({ self[$0] == .full }), faulty.count == DiskFolder.allCases.count {
            return "its disk is full"
        }
        return faulty.map { folder in
            let name = folder == .mosaics ? "folder of mosaics" : folder.rawValue
            return self[folder] == .missing
                ? "its \(name) is missing" : "the disk of its \(name) is \(self[folder])"
        }.joined(separator: " and ")
    }
}
