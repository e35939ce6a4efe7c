/// The coordinator's choice of the node (victim) from which an idle node (thief) should steal tasks: the one
/// whose queue will take longest (Stealing.md, How an idle node finds work).
struct BestVictim {
    let node: NodeID
    /// The predicted cost of the tasks that the victim could give away.
    let cost: Double
    /// Whether the victim probably has a task that the thief would finish sooner.
    let isPromising: Bool
    /// When the victim recently had nothing for this thief, if it did.
    private let tried: Instant?
    private let load: Double

    /// Chooses a victim, counting the thieves already sent to each so that they spread out. A node ranks last
    /// if its last task goes to another thief, if it would finish that task sooner itself, or if it has just
    /// refused this thief. Among nodes that refused, the one asked longest ago wins.
    init?(
        for thief: NodeID, _ ask: AskForWork, _ claims: Claims, _ plan: JobPlan, _ model: CostModel,
        _ view: PeerView, now: Instant
    ) {
        var best: BestVictim?
        // The order of this loop does not matter: the ranks decide.
        for id in claims.possibleVictims where id != thief && view.isAlive(id) && view.areConnected(thief, id)
        {
            guard let node = claims.nodes[id], !node.isSaturated else { continue }
            let cost = node.queuedCost - node.costPromisedToThieves
            guard cost > 1e-9 else { continue }
            let measured = node.secondsPerCost > 0 ? node.secondsPerCost : model.secondsPerCost
            let rate = node.rate(of: id, plan, atLeast: measured, now: now)
            let victimRate = rate / Double(max(1, view[id]?.slots ?? 1))
            let thiefRate =
                (ask.secondsPerCost > 0 ? ask.secondsPerCost : rate) / Double(max(1, ask.idleSlots))
            let tried = claims.tried(id, by: thief, now: now)
            let isPromising =
                !node.hasNothingToSteal && tried == nil
                && (node.queued > 1
                    || node.queuedCost * thiefRate < node.ends(plan, victimRate, rate: rate, now: now))
            let victim = BestVictim(
                id, cost: cost, isPromising: isPromising, tried: tried, load: cost * victimRate)
            if best.map({ victim.beats($0) }) ?? true { best = victim }
        }
        guard let best else { return nil }
        self = best
    }

    private init(_ node: NodeID, cost: Double, isPromising: Bool, tried: Instant?, load: Double) {
        self.node = node
        self.cost = cost
        self.isPromising = isPromising
        self.tried = tried
        self.load = load
    }

    private func beats(_ other: BestVictim) -> Bool {
        if isPromising != other.isPromising { return isPromising }
        if tried != other.tried {
            guard let tried else { return true }
            return other.tried.map { tried < $0 } ?? false
        }
        return load > other.load || (load == other.load && node < other.node)
    }
}
