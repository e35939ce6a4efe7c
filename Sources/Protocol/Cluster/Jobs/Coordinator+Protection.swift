// Handles jobs that are too large for their coordinator, and jobs that kill the process that works on them
// (Jobs.md, Jobs that kill nodes).

extension Coordinator {
    /// Records that planning needs more memory than this node has.
    struct PlanningShortage: Sendable {
        let bytes: Int
        let reason: String
        let since: Instant
    }

    var isPlanning: Bool { if case .planning = phase { true } else { false } }

    /// Hands the job to a larger node, waits for one that is away, or fails the job.
    mutating func planNeedsMemory(_ bytes: Int, reason: String, run: RunID, _ view: PeerView, now: Instant)
        -> [JobAction]
    {
        guard isPlanning, run == header.state.run else { return [] }
        shortage = PlanningShortage(bytes: bytes, reason: reason, since: now)
        if let ended = endIfTooLarge(view, now: now) { return ended }
        let wait = JobReason("waiting for a node with more memory: \(reason)", code: .noMemory)
        return planWaits(wait, run: run) + advance(view, now: now)
    }

    /// Returns the members that have the memory that planning lacks here, absent ones included.
    func largerPlanners(_ view: PeerView) -> [Peer] {
        guard isPlanning, let shortage else { return [] }
        return view.peers.filter {
            $0.status != .left && !$0.isRenderOnlyGuest && $0.fingerprint == header.termState.fingerprint
                && $0.memory >= shortage.bytes && $0.memory > view.localPeer.memory
        }
    }

    /// Fails the job if no node with the memory to plan it takes over in time, or else returns nil.
    mutating func endIfTooLarge(_ view: PeerView, now: Instant) -> [JobAction]? {
        guard isPlanning, let shortage,
            largerPlanners(view).isEmpty || now - shortage.since >= Self.planTimeout
        else { return nil }
        return end(.partial(done: 0, outputs: nil), note: JobReason(shortage.reason, code: .noMemory))
    }

    /// The job has killed its child process too, so it is not tried again.
    mutating func childDied(_ reason: String, run: RunID) -> [JobAction] {
        guard isPlanning || isGranting, run == header.state.run else { return [] }
        return end(
            .partial(done: done?.done.count ?? 0, outputs: nil), note: JobReason(reason, code: .crashed))
    }
}
