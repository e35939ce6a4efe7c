// What a coordinator does that cannot go on: without the job's engine, or without room, it hands the role to
// another node, and when no node has the engine any more, the run begins anew under another (Jobs.md, The
// engine fingerprint, No room).

/// Looks for a successor of one job's coordinator, and for nodes with the job's engine.
struct Succession: Sendable {
    static let handOverFor = Span.seconds(3)
    static let engineFor = Span.seconds(60)

    /// What is known of the engine that the job is pinned to.
    enum Engine {
        /// A live node has it, or the job is not pinned yet.
        case present
        /// It may come back.
        case missing
        /// Nobody has had it for `engineFor`, and another one is there.
        case lost
    }

    /// Who is asked to take over, and when it was.
    private struct Asked {
        let node: NodeID
        let since: Instant
        var last: Instant
    }

    private var asked: Asked?
    private var tried: [NodeID] = []
    /// Since when no live node has the engine.
    private var engineMissing: Instant?

    /// Without the job's engine or room, or from a guest, the role goes to another node; keepers come first.
    ///
    /// - Parameters:
    ///   - isGranting: tasks are granted, which the header says again when nothing is amiss any more.
    ///   - betterNodes: nodes with the memory or the disk space for the assembly, if this one lacks it.
    mutating func advance(
        _ record: inout KeptRecord, isGranting: Bool, betterNodes: [NodeID] = [], _ view: PeerView,
        now: Instant
    ) -> [JobAction] {
        let needed = record.header.reign.fingerprint ?? view.commonestFingerprint
        let hasEngine = needed == nil || view.own.fingerprint == needed
        guard !hasEngine || !view.own.takesRoles || !betterNodes.isEmpty else {
            (asked, tried) = (nil, [])
            let waited = [.waitingForRoom, .waitingForEngine].contains(record.header.reign.phase)
            return waited && isGranting ? record.enter(.running) : []
        }
        if let asked, view.isAlive(asked.node), now - asked.since < Self.handOverFor {
            guard now - asked.last >= KeptRecord.beatEvery else { return [] }
            self.asked?.last = now
            return [record.send(.order(.handOver(record.header)), to: asked.node)]
        }
        let ranked = view.ranked(for: record.header.id).filter {
            $0.takesRoles && (needed == nil || $0.fingerprint == needed)
                && (betterNodes.isEmpty || betterNodes.contains($0.id))
        }.map(\.id)
        let keepers = record.keepers.ids
        let order = keepers.filter(ranked.contains) + ranked.filter { !keepers.contains($0) }
        guard let node = order.first(where: { !tried.contains($0) }) ?? order.first else {
            let isOffered = needed.map(view.offers) ?? true
            return record.enter(hasEngine && isOffered ? .waitingForRoom : .waitingForEngine)
        }
        tried = (tried + [node]).suffix(max(1, order.count - 1))
        asked = Asked(node: node, since: now, last: now)
        return [record.send(.order(.handOver(record.header)), to: node)]
    }

    /// Another run begins: whoever was asked is asked anew.
    mutating func runBegins() { asked = nil }

    /// Whether live nodes have the job's engine.
    mutating func engine(_ record: KeptRecord, _ view: PeerView, now: Instant) -> Engine {
        guard let needed = record.header.reign.fingerprint, !view.offers(needed) else {
            engineMissing = nil
            return .present
        }
        let since = engineMissing ?? now
        let isLost = now - since >= Self.engineFor && view.commonestFingerprint != nil
        engineMissing = isLost ? nil : since
        return isLost ? .lost : .missing
    }

    /// Our own stall extends every deadline.
    mutating func stalled(_ length: Span) { engineMissing = engineMissing.map { $0 + length } }
}
