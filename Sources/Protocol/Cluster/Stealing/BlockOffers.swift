/// Divides the first tasks of a run so that the tasks of a source block go to one node (Stealing.md, Shared
/// blocks).
enum BlockOffers {
    /// Groups are split if a node would otherwise get this many times its share. A smaller difference is
    /// within the error of the predicted costs.
    static let maxImbalance = 1.5

    /// Divides the tasks of `offers` again, in whole groups. The offers stay as they are if they depend on
    /// the nodes' disks, or if the groups are too large.
    static func regroup(_ offers: [Offers.Offer], of plan: JobPlan) -> [Offers.Offer] {
        guard let shared = plan.sharedBlocks, offers.count > 1,
            offers.allSatisfy({ plan.isLocal(to: $0.node) })
        else { return offers }
        let open = offers.reduce(TaskSet()) { $0.union($1.tasks) }
        var groups = shared.groups.map { $0.intersection(open) }.filter { !$0.isEmpty }[...]
        var regrouped: [Offers.Offer] = []
        // A node gets the cost that those before it have left over, or loses what they took in addition.
        var owed = 0.0
        for (number, offer) in offers.enumerated() {
            let share = plan.cost(offer.tasks)
            owed += share
            var tasks = TaskSet()
            while let group = groups.first, number == offers.count - 1 || plan.cost(group) < 2 * owed {
                tasks.formUnion(group)
                owed -= plan.cost(group)
                groups.removeFirst()
            }
            guard plan.cost(tasks) <= share * maxImbalance else { return offers }
            if !tasks.isEmpty { regrouped.append(Offers.Offer(node: offer.node, tasks: tasks)) }
        }
        return regrouped
    }
}
