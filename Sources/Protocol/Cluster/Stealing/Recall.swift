/// Decides at the coordinator which queued tasks return to the node that stores their inputs (the provider)
/// while its link is saturated.
///
/// Nodes that share that link all finish their tasks at about the same time, and then all start their next.
/// Near the end of a job the provider would finish those sooner, but as a thief it takes only one at a time
/// (Stealing.md, What a victim gives).
enum Recall {
    /// Returns the tasks among `allowed` that are queued on nodes that need longer for one task than the
    /// provider needs for its own tasks and for all that wait for its link.
    static func tasks(
        for provider: NodeID, slots: Int, _ claims: Claims, _ plan: JobPlan, allowed: TaskSet, now: Instant
    ) -> TaskSet {
        guard let home = claims.nodes[provider], home.isSaturated, home.secondsPerCost > 0 else {
            return TaskSet()
        }
        let local = claims.open.subtracting(plan.remoteTasks(of: provider)).subtracting(home.claimedTasks)
        var queues: [(tasks: TaskSet, secondsPerTask: Double)] = []
        for (id, node) in claims.nodes.sorted(by: { $0.key < $1.key }) where id != provider {
            let queued = node.claimedTasks.intersection(local).intersection(plan.remoteTasks(of: id))
                .subtracting(TaskSet(node.running.keys))
            let cost = WorkCost(of: queued, on: id, in: plan)
            guard cost.sent[provider] != nil, cost.burdensProviders else { continue }
            let rate = node.rate(of: id, plan, atLeast: node.secondsPerCost, now: now)
            queues.append((queued, cost.computing * rate / Double(queued.count)))
        }
        let rate = home.secondsPerCost / Double(max(1, slots))
        let seconds = queues.reduce(home.ends(plan, rate, rate: home.secondsPerCost, now: now)) {
            $0 + plan.cost($1.tasks) * rate
        }
        let late = queues.filter { $0.secondsPerTask > seconds }.reduce(TaskSet()) { $0.union($1.tasks) }
        return TaskSet(late.intersection(allowed).tasks.filter { claims.claimants(of: $0).count == 1 })
    }
}
