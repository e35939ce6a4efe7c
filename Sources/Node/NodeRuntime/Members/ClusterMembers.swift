public import API
public import Cluster
public import NodeState
import Synchronization
import Threads

/// Reports the cluster's members and health from this node's point of view.
public struct ClusterMembers: Sendable {
    let loop: NodeLoop
    let links: NodeLinks
    let queryHandler: NodeQueryHandler
    let peerQueries: PeerQuestions
    let log: NodeLog

    /// The joins, failures, drains and takeovers that this node has seen since it started.
    public var timeline: ClusterTimeline { log.timeline.withLock { $0 } }

    /// Returns what the cluster would lose with each node.
    public func failureRisk() async -> FailureRisk { await loop.readState(\.failureRisk) }

    /// Returns whether this node is being drained, and other nodes have confirmed that they have all its
    /// data.
    public func isHandedOver() async -> Bool {
        await loop.readState {
            $0.isDraining && $0.jobs?.duties.isEmpty == true
        }
    }

    /// Returns the members and the cluster-wide warnings.
    public func view() async -> ClusterView {
        let now = loop.clock.now
        let missed = links.missed
        return await loop.readState { node in
            let membership = node.membership
            let replaced = membership.replaced
            let others = membership.table.rows.filter { !replaced.contains($0.id) }.map {
                MemberView(
                    $0, seenBy: membership.localNetworkNode, isDenied: membership.keys.table.isDenied($0.id),
                    at: now.protocolTime)
            }
            let local = membership.record.map { [MemberView(local: $0)] } ?? []
            return ClusterView(
                members: (others + local).sorted { $0.id < $1.id },
                warnings: Self.warnings(of: membership, missed, at: now), network: NetworkHealth(membership))
        }
    }

    /// All members as this node sees them, itself among them.
    public func all() async -> [MemberView] { await view().members }

    /// Returns why this node is isolated, or nil if it has peers or expects none.
    func isolationReason() async -> IsolationReason? {
        let missed = links.missed
        return await loop.readState { Self.isolationReason(of: $0.membership, missed, at: loop.clock.now) }
    }

    /// Returns the warnings about isolation, network partitions, links, addresses, disks and releases.
    static func warnings(of membership: Membership, _ missed: MissedDials, at now: NodeClock.Instant)
        -> [ClusterWarning]
    {
        let alone = isolationReason(of: membership, missed, at: now).map {
            ClusterWarning(kind: .alone, text: $0.reason)
        }
        let partition = membership.suspectedPartition.map { ClusterWarning($0) }
        return [alone, partition].compactMap(\.self) + NetworkHealth(membership).warnings
            + ClusterWarning.addresses(membership)
            + ClusterWarning.disks(membership) + membership.outdatedNodes.map { ClusterWarning(outdated: $0) }
    }

    private static func isolationReason(
        of membership: Membership, _ missed: MissedDials, at now: NodeClock.Instant
    ) -> IsolationReason? {
        let others = membership.table.rows
        if others.contains(where: \.status.isPresent) { return nil }
        return missed.isolationReason(seeking: membership.missingPeers, at: now)
            ?? (membership.seeksOutdatedNode ? .outdatedPeers : nil)
            ?? (others.allSatisfy(\.record.isGuest) ? nil : .silence)
    }

    /// Changes of members' states from now on.
    public func changes() -> AsyncStream<MemberUpdate> { queryHandler.members.subscribe() }

    /// Returns the largest free disk space of any other node, in bytes.
    func maxFreeBytes() async -> Int {
        var most = 0
        for node in loop.liveMembers() {
            if let answer = try? await peerQueries.facts(of: node) {
                most = max(most, answer.facts.room?.free ?? 0)
            }
        }
        return most
    }

    /// Returns the state of the data share's database, combined from the reports of all live nodes.
    public func shareState() async -> ShareState {
        var known: [ShareState] = []
        for member in await all() where member.status == .alive {
            // Unreachable nodes are skipped.
            guard let answer = try? await peerQueries.facts(of: member.id) else { continue }
            if let state = answer.facts.shareState { known.append(state) }
            if answer.facts.share == true { return ShareState(.connected) }
            if answer.facts.share == false, answer.facts.shareState == nil { known.append(ShareState(.away)) }
        }
        return known.max { ($0.message ?? "").isEmpty && !($1.message ?? "").isEmpty } ?? ShareState(.none)
    }
}

extension NodeLoop {
    /// Returns all members except this node.
    func members() async -> [Member] { await readState { $0.membership.table.rows } }
}
