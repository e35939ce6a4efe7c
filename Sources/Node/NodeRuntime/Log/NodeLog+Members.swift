import Cluster
import Dispatch
import NodeState
import NodeWork
import Synchronization
import Threads

/// Logs membership changes together with details from the member table.
extension NodeLog {
    /// A review reads the whole table, so it waits this long for each member to cover many changes at once.
    private static let reviewDelayPerMember = Duration.milliseconds(20)

    /// Logs shared addresses, ignored connection limits, dial-only nodes and faulty links.
    func reviewMembers(_ loop: NodeLoop) {
        guard !isReviewScheduled.exchange(true, ordering: .relaxed) else { return }
        loop.ask { [self] node in
            clock.after(Self.reviewDelayPerMember * node.membership.table.count) { [self] in
                loop.ask { [self] in review($0.membership) }
            }
        }
    }

    private func review(_ membership: Membership) {
        isReviewScheduled.store(false, ordering: .relaxed)
        for warning in ClusterWarning.addresses(membership) { warn(warning) }
        links(NetworkHealth(membership))
    }

    /// Adds this node's start, or a change of its drain, to the timeline.
    func signed(_ claim: AliveClaim) {
        let state = ClusterTimeline.MemberState(
            status: .alive, start: claim.start, isDraining: claim.engine?.isDraining == true)
        timeline.withLock { $0.note(claim.id, name: claim.name, state, isLocal: true, at: clock.timestamp) }
    }

    /// Logs a change of a member's state, on the protocol's thread.
    func published(_ change: MemberChange, _ loop: NodeLoop) {
        loop.ask { [self] node in
            let member = node.membership.table[change.id]
            let record = member?.record
            let state = ClusterTimeline.MemberState(
                status: change.status, start: change.start,
                isDraining: record?.claim.engine?.isDraining == true, hasShutDown: member?.hasShutDown == true
            )
            timeline.withLock {
                $0.note(change.id, name: record?.claim.name ?? "", state, at: clock.timestamp)
            }
            self.member(
                change, at: record?.claim.address,
                hasShutDown: change.status == .dead && member?.hasShutDown == true,
                isGuest: record?.isGuest == true)
            if let theirs = record?.claim.engine?.fingerprint,
                let ours = node.membership.record?.claim.engine?.fingerprint
            {
                engine(theirs, of: change.id, ours: ours)
            }
        }
        reviewMembers(loop)
    }
}
