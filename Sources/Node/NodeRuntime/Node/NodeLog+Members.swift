import Cluster

extension NodeLog {
    /// Logs who advertises the address of another node.
    func warnOfAddresses(_ loop: NodeLoop) {
        loop.ask { [self] node in
            for warning in ClusterWarning.addresses(node.membership) { warn(warning) }
        }
    }

    /// A member's row changed: a line in the log, on the protocol's thread.
    func published(_ change: MemberChange, _ loop: NodeLoop) {
        if change.standing == .alive { warnOfAddresses(loop) }
        loop.ask { [self] node in
            let member = node.membership.table[change.id]
            let record = member?.record
            self.member(
                change, at: record?.claim.address,
                hasShutDown: change.standing == .dead && member?.hasShutDown == true,
                isGuest: record?.isGuest == true)
            if node.membership.record?.isGuest == true, record?.claim.engine?.knowsGuests == false {
                knowsNoGuests(change.id)
            }
            if let theirs = record?.claim.engine?.fingerprint,
                let ours = node.membership.record?.claim.engine?.fingerprint
            {
                engine(theirs, of: change.id, ours: ours)
            }
        }
    }
}
