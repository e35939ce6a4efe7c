// A job may wait for a node that has its scenes or its plan and is alive, but not connected to the
// coordinator (Networks.md, Jobs).

extension Coordinator {
    /// How long a sheet waits for a plan that may be on a node without a connection.
    private static let cutOffPlanTimeout = Span.seconds(5)

    /// Returns how long this node waits for the plan of a job that it has taken over from another
    /// coordinator. A sheet that fails is handed out again, which is faster than waiting for a link.
    func planTimeout(_ view: PeerView) -> Span {
        let mayBeCutOff = view.hasNetworkFaults && !view.unconnected(among: view.peers.map(\.id)).isEmpty
        return header.origin?.kind == .sheet && mayBeCutOff ? Self.cutOffPlanTimeout : Self.planTimeout
    }

    /// Records what planning or assembly waits for. A wait for an unconnected node becomes one for its link.
    mutating func planWaits(_ reason: JobReason, run: RunID, _ view: PeerView, now: Instant) -> [JobAction] {
        guard reason.code == .waitingForNodes, let link = view.missingLink(toAnyOf: reason.nodes) else {
            return planWaits(reason, run: run)
        }
        return planWaits(link, run: run) + advance(view, now: now)
    }

    /// Returns the nodes that are connected to a node for which planning waits in vain. They must have more
    /// connections than this one, so that the job is not handed back and forth.
    func betterConnectedPlanners(_ view: PeerView) -> [NodeID] {
        let reason = header.termState.reason
        guard isPlanning, [.waitingForNodes, .waitingForLink].contains(reason.code) else { return [] }
        let awaited = view.unconnected(among: reason.nodes)
        let able = view.assemblers(with: header.termState.fingerprint, AssemblyNeed()).filter { peer in
            awaited.contains { view.areConnected(peer.id, $0) }
        }
        return view.betterConnected(among: able)
    }
}
