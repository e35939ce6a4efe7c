public import API
import Cluster
import Synchronization

/// The cluster as this node sees it.
public struct ClusterMembers: Sendable {
    let loop: NodeLoop
    let wires: NodeLinks
    let answers: NodeAnswers
    let questions: PeerQuestions

    /// The members, and what is wrong with them as a whole.
    public func view() async -> ClusterView {
        let now = MonotonicClock().now
        let missed = wires.missed
        return await loop.look { node in
            let membership = node.membership
            let replaced = membership.replaced
            let others = membership.table.rows.filter { !replaced.contains($0.id) }.map {
                MemberView($0, isDenied: membership.keys.table.isDenied($0.id), at: now)
            }
            let own = membership.record.map { [MemberView(own: $0)] } ?? []
            return ClusterView(
                members: (others + own).sorted { $0.id < $1.id },
                warnings: Self.warnings(of: membership, missed))
        }
    }

    /// All members as this node sees them, itself among them.
    public func all() async -> [MemberView] { await view().members }

    /// Why this node has no other to work with, if it should.
    func solitude() async -> IsolationReason? {
        let missed = wires.missed
        return await loop.look { Self.solitude(of: $0.membership, missed) }
    }

    /// What is wrong with the cluster as a whole.
    static func warnings(of membership: Membership, _ missed: MissedDials) -> [ClusterWarning] {
        let alone = solitude(of: membership, missed).map { ClusterWarning(kind: .alone, text: $0.reason) }
        let cut = membership.suspectedPartition.map { ClusterWarning($0) }
        return [alone, cut].compactMap(\.self) + ClusterWarning.addresses(membership)
    }

    private static func solitude(of membership: Membership, _ missed: MissedDials) -> IsolationReason? {
        let others = membership.table.rows
        if others.contains(where: \.standing.isPresent) { return nil }
        return missed.solitude(seeking: membership.sought)
            ?? (others.allSatisfy(\.record.isGuest) ? nil : .silence)
    }

    /// Changes of members' states from now on.
    public func changes() -> AsyncStream<MemberNews> { answers.members.news() }

    /// The most bytes that are free on another node's disk.
    func maxRoom() async -> Int {
        var most = 0
        for node in loop.liveMembers() {
            if let answer = try? await questions.facts(of: node) {
                most = max(most, answer.facts.room?.free ?? 0)
            }
        }
        return most
    }

    /// The team's database, by what all nodes that live say of it.
    public func shareState() async -> ShareState {
        var known: [ShareState] = []
        for member in await all() where member.standing == .alive {
            // Who does not answer says nothing of it.
            guard let answer = try? await questions.facts(of: member.id) else {
                continue
            }
            if let state = answer.facts.shareState { known.append(state) }
            if answer.facts.share == true { return ShareState(.connected) }
            if answer.facts.share == false, answer.facts.shareState == nil { known.append(ShareState(.away)) }
        }
        return known.max { ($0.message ?? "").isEmpty && !($1.message ?? "").isEmpty } ?? ShareState(.none)
    }
}

extension NodeLoop {
    /// The members, this node left out.
    func members() async -> [Member] { await look { $0.membership.table.rows } }
}
