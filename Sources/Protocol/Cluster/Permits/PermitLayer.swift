/// Connects a node's `Permits` to the members and links of the membership layer.
struct PermitLayer: Sendable {
    /// Changes whenever the `PermitView` may have changed.
    private struct Revision: Equatable, Sendable {
        let changes: Int
        let presenceChanges: Int
        let ownVersion: Version?
    }

    var permits: Permits
    private var revision: Revision?
    /// The time up to which `waitedTime` has counted the current wait.
    private var waitingSince: Instant?
    private(set) var nextDeadline = Instant.never

    init(_ permits: Permits) { self.permits = permits }

    /// Passes an input and membership's notifications to the permits, and performs their actions.
    mutating func step(_ input: Input, _ membership: inout Membership, at now: Instant) {
        guard membership.engine != nil else { return }
        var actions: [PermitAction] = []
        let current = Revision(
            changes: membership.changes, presenceChanges: membership.table.presenceChanges,
            ownVersion: membership.record?.version)
        if membership.isRunning, current != revision {
            revision = current
            actions += permits.viewChanged(membership.permitView, now: now)
        }
        if case .permit(let event) = input { actions += permits.handle(event, now: now) }
        // The jobs get the remaining notes.
        membership.notes.removeAll { note in
            if case .linkUp(let peer) = note { actions += permits.linkUp(to: peer, now: now) }
            guard case .frame(.permits(let message), let peer) = note else { return false }
            actions += permits.received(message, from: peer, now: now)
            return true
        }
        if case .timer = input, permits.nextDeadline <= now { actions += permits.advance(now: now) }
        nextDeadline = permits.nextDeadline
        // A node that has announced its shutdown starts and grants nothing, since others take over its role.
        guard membership.isRunning else { return }
        for action in actions {
            if case .send(let message, let peer) = action {
                _ = membership.sendFrame(.permits(message), to: peer)
            } else {
                membership.outbox.append(.permit(action))
            }
        }
    }

    /// Returns how long requests have waited for permits since the last result. A long wait is returned in
    /// parts, and nil means that there is nothing to count yet.
    mutating func waitedTime(at now: Instant) -> Span? {
        guard let since = waitingSince else {
            if permits.isWaiting { waitingSince = now }
            return nil
        }
        guard !permits.isWaiting || now - since >= PermitClient.reportInterval else { return nil }
        waitingSince = permits.isWaiting ? now : nil
        return now - since
    }
}
