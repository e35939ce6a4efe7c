// From whom an idle node should steal, as far as the coordinator knows (Stealing.md, How an idle node finds
// work).

/// The node with the most time's worth of tasks that have not started.
struct BestVictim {
    let node: NodeID
    /// The cost of what it could give.
    let cost: Double
    /// It probably has something to give that the thief ends sooner.
    let isHopeful: Bool
    /// When it had nothing for this thief, if that was a moment ago.
    private let tried: Instant?
    private let load: Double

    /// Each thief that is sent to a victim counts, so that a crowd of them spreads. A node whose last task
    /// goes to another thief, that would end it sooner itself, or that had nothing for this thief a moment
    /// ago, comes after all others, and of several that had nothing the one that was asked longest ago.
    init?(
        for thief: NodeID, _ ask: AskForWork, _ claims: Claims, _ plan: JobPlan, _ model: CostModel,
        _ view: PeerView, now: Instant
    ) {
        var best: BestVictim?
        // The order of this loop does not matter: the ranks decide.
        for id in claims.loaded where id != thief && view.isAlive(id) {
            guard let node = claims.nodes[id], !node.isSaturated else { continue }
            let cost = node.queuedCost - node.pointedAway
            guard cost > 1e-9 else { continue }
            let rate = node.secondsPerCost > 0 ? node.secondsPerCost : model.secondsPerCost
            let mine = rate / Double(max(1, view[id]?.slots ?? 1))
            let theirs = (ask.secondsPerCost > 0 ? ask.secondsPerCost : rate) / Double(max(1, ask.idleSlots))
            let tried = claims.tried(id, by: thief, now: now)
            let isHopeful =
                !node.isPickedClean && tried == nil
                && (node.queued > 1 || node.queuedCost * theirs < node.ends(plan, mine, rate: rate, now: now))
            let victim = BestVictim(id, cost: cost, isHopeful: isHopeful, tried: tried, load: cost * mine)
            if best.map({ victim.beats($0) }) ?? true { best = victim }
        }
        guard let best else { return nil }
        self = best
    }

    private init(_ node: NodeID, cost: Double, isHopeful: Bool, tried: Instant?, load: Double) {
        (self.node, self.cost, self.isHopeful) = (node, cost, isHopeful)
        (self.tried, self.load) = (tried, load)
    }

    private func beats(_ other: BestVictim) -> Bool {
        if isHopeful != other.isHopeful { return isHopeful }
        if tried != other.tried {
            guard let tried else { return true }
            return other.tried.map { tried < $0 } ?? false
        }
        return load > other.load || (load == other.load && node < other.node)
    }
}
