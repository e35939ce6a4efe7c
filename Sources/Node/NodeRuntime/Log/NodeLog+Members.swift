import Cluster
import NodeState
import NodeWork
import Synchronization
import Threads

/// Logs membership changes together with details from the member table.
extension NodeLog {
    /// Logs a warning for each node that advertises another node's address.
    func warnOfAddresses(_ loop: NodeLoop) {
        loop.ask { [self] node in
            for warning in ClusterWarning.addresses(node.membership) { warn(warning) }
        }
    }

    /// Logs what has changed about the dial-only nodes and the faulty links.
    func noteLinks(_ loop: NodeLoop) { loop.ask { [self] in links(NetworkHealth($0.membership)) } }

    /// Adds this node's start, or a change of its drain, to the timeline.
    func signed(_ claim: AliveClaim) {
        let state = ClusterTimeline.MemberState(
            status: .alive, start: claim.start, isDraining: claim.engine?.isDraining == true)
        timeline.withLock { $0.note(claim.id, name: claim.name, state, isLocal: true, at: clock.timestamp) }
    }

    /// Logs a change of a member's state, on the protocol's thread.
    func published(_ change: MemberChange, _ loop: NodeLoop) {
        if change.status == .alive { warnOfAddresses(loop) }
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
            for record in node.membership.membersIgnoringLimits {
                warn(ClusterWarning(ignoringLimits: record))
            }
        }
        noteLinks(loop)
    }
}
