/// Hands a job over to another node if its coordinator lacks disk space or the job's rendering engine. It
/// also detects when no node has that engine any more, so that the run restarts with another (Jobs.md, The
/// engine fingerprint; Replicas.md, Disks).
struct Succession: Sendable {
    /// A successor that has not answered within this time is replaced by the next.
    static let handOverTimeout = Span.seconds(3)
    /// A missing engine is awaited this long, because restarting nodes are back by then.
    static let engineTimeout = Span.seconds(60)

    /// What is known of the engine that the job is pinned to.
    enum Engine {
        /// A live node has it, or the job is not pinned yet.
        case present
        /// No live node has the engine, but one may come back.
        case missing
        /// The engine has been missing until the timeout, and another one is available.
        case lost
    }

    /// A pending request to take the job over.
    private struct Asked {
        let node: NodeID
        let since: Instant
        var last: Instant
    }

    private var asked: Asked?
    private var tried: [NodeID] = []
    /// Since when no live node has the engine.
    private var engineMissing: Instant?

    /// Asks another node to take over if this one cannot coordinate. Nodes with a replica of the job's record
    /// come first.
    ///
    /// - Parameters:
    ///   - isGranting: whether tasks are being assigned, so that the phase returns to `running` after a wait.
    ///   - betterNodes: nodes with the memory or the disk space for the assembly, if this one lacks it.
    mutating func advance(
        _ record: inout ReplicatedRecord, isGranting: Bool, betterNodes: [NodeID] = [], _ view: PeerView,
        now: Instant
    ) -> [JobAction] {
        let needed = record.header.termState.fingerprint ?? view.commonestFingerprint
        let hasEngine = needed == nil || view.localPeer.fingerprint == needed
        guard !hasEngine || !view.localPeer.canCoordinateAndStore || !betterNodes.isEmpty else {
            asked = nil
            tried = []
            let waited = [.waitingForRoom, .waitingForEngine].contains(record.header.termState.phase)
            return waited && isGranting ? record.enter(.running) : []
        }
        if let asked, view.isAlive(asked.node), now - asked.since < Self.handOverTimeout {
            guard now - asked.last >= ReplicatedRecord.beatEvery else { return [] }
            self.asked?.last = now
            return [record.send(.order(.handOver(record.header)), to: asked.node)]
        }
        func isSuitable(_ peer: Peer) -> Bool {
            peer.canCoordinateAndStore && (needed == nil || peer.fingerprint == needed)
                && (betterNodes.isEmpty || betterNodes.contains(peer.id))
        }
        let ranked = view.ranked(for: record.header.id).filter(isSuitable).map(\.id)
        let replicas = record.recordReplicas.ids
        let order = replicas.filter(ranked.contains) + ranked.filter { !replicas.contains($0) }
        guard let node = order.first(where: { !tried.contains($0) }) ?? order.first else {
            let isOffered = needed.map(view.offers) ?? true
            let link = view.missingLink(toAnyOf: view.peers.filter(isSuitable).map(\.id))
            return record.change {
                $0.termState.phase = hasEngine && isOffered ? .waitingForRoom : .waitingForEngine
                if link != nil || $0.termState.reason.code == .waitingForLink {
                    $0.termState.reason = link ?? .none
                }
            }
        }
        tried = (tried + [node]).suffix(max(1, order.count - 1))
        asked = Asked(node: node, since: now, last: now)
        return [record.send(.order(.handOver(record.header)), to: node)]
    }

    /// Forgets the pending handover request, because a new run begins.
    mutating func runBegins() { asked = nil }

    /// Whether live nodes have the job's engine.
    mutating func engine(_ record: ReplicatedRecord, _ view: PeerView, now: Instant) -> Engine {
        guard let needed = record.header.termState.fingerprint, !view.offers(needed) else {
            engineMissing = nil
            return .present
        }
        let since = engineMissing ?? now
        let isLost = now - since >= Self.engineTimeout && view.commonestFingerprint != nil
        engineMissing = isLost ? nil : since
        return isLost ? .lost : .missing
    }
}
