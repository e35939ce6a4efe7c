/// Computes the initial assignment of tasks when a run starts. Each node gets contiguous ranges, sized so
/// that all finish together under `WorkCost`, and work stealing corrects the errors. No range is both shorter
/// than four tasks and cheap (Stealing.md, The first tasks).
public enum Offers {
    /// A shorter first range would leave nothing to steal.
    static let minTasksPerRange = 4
    /// The predicted seconds that justify a range of fewer tasks, as with long time series.
    static let minCostPerRange = 0.2
    /// Work with remote inputs is assigned in about this many pieces for each node, up to `maxPieces`.
    private static let piecesPerNode = 16
    private static let maxPieces = 1024
    /// Nothing has been measured at the start, so links are assumed to be gigabit Ethernet.
    private static let link = Configuration().link

    /// A range for a node.
    public struct Offer: Equatable, Sendable {
        public let node: NodeID
        public let tasks: TaskSet

        public init(node: NodeID, tasks: TaskSet) {
            self.node = node
            self.tasks = tasks
        }
    }

    /// Divides `open` among nodes, which come in the order of preference. A node gets nothing if sending it
    /// inputs would only delay the end.
    public static func split(
        _ open: TaskSet, of plan: JobPlan, among nodes: [NodeID], slots: (NodeID) -> Int = { _ in 1 }
    ) -> [Offer] {
        let costly = Int(min(Double(open.count), plan.cost(open) / minCostPerRange))
        let count = min(nodes.count, max(1, open.count / minTasksPerRange, costly))
        guard count > 0, !open.isEmpty else { return [] }
        let nodes = nodes.filter(plan.isLocal) + nodes.filter { !plan.isLocal(to: $0) }
        let chosen = Array(nodes.prefix(count))
        guard !chosen.allSatisfy(plan.isLocal) else {
            return zip(chosen, cut(open, of: plan, into: count)).map(Offer.init)
        }
        let pieceCost = plan.cost(open) / Double(max(count, min(maxPieces, piecesPerNode * count)))
        var pieces = plan.tasksByInput.map { open.intersection($0) }.map {
            cut($0, of: plan, into: max(1, Int((plan.cost($0) / pieceCost).rounded())))[...]
        }
        let counts = assign(pieces, of: plan, among: chosen, slots: slots)
        return chosen.compactMap { node in
            var tasks = TaskSet()
            for group in pieces.indices {
                for _ in 0..<counts[group][node, default: 0] {
                    tasks = tasks.union(pieces[group].removeFirst())
                }
            }
            return tasks.isEmpty ? nil : Offer(node: node, tasks: tasks)
        }
    }

    /// Cuts tasks into at most `count` contiguous parts of equal cost.
    private static func cut(_ tasks: TaskSet, of plan: JobPlan, into count: Int) -> [TaskSet] {
        var rest = tasks
        var parts = [TaskSet]()
        for left in (1...count).reversed() where !rest.isEmpty {
            let part = left == 1 ? rest : plan.head(of: rest, cost: plan.cost(rest) / Double(left))
            parts.append(part)
            rest = rest.subtracting(part)
        }
        return parts
    }

    /// Gives each piece to the node where it ends soonest, counting the CPU and the link of the nodes that
    /// send its inputs. Returns how many pieces of each group each node has.
    private static func assign(
        _ groups: [ArraySlice<TaskSet>], of plan: JobPlan, among nodes: [NodeID], slots: (NodeID) -> Int
    ) -> [[NodeID: Int]] {
        var (cpu, sent) = ([NodeID: Double](), [NodeID: Int]())
        func end(of node: NodeID, after work: Double) -> Double {
            (cpu[node, default: 0] + work) / Double(max(1, slots(node)))
        }
        var counts = groups.map { _ in [NodeID: Int]() }
        for round in 0..<(groups.map(\.count).max() ?? 0) {
            for (group, pieces) in groups.enumerated() where round < pieces.count {
                let choices = nodes.map { node in
                    let cost = WorkCost(of: pieces[round], on: node, in: plan)
                    let workerEnd = end(of: node, after: cost.working)
                    let last = cost.sent.reduce(workerEnd) { last, from in
                        let transfer = link.time(for: sent[from.key, default: 0] + from.value).seconds
                        return max(last, transfer, end(of: from.key, after: cost.serving(by: from.key)))
                    }
                    return (node: node, cost: cost, ends: (last, workerEnd))
                }
                guard let best = choices.min(by: { $0.ends < $1.ends }) else { continue }
                counts[group][best.node, default: 0] += 1
                cpu[best.node, default: 0] += best.cost.working
                for (provider, bytes) in best.cost.sent {
                    cpu[provider, default: 0] += best.cost.serving(by: provider)
                    sent[provider, default: 0] += bytes
                }
            }
        }
        return counts
    }

    /// Nodes that hold the inputs first, then by id.
    public static func preference(_ nodes: [NodeID], holdingInputs: [NodeID]) -> [NodeID] {
        let first = Set(holdingInputs)
        return nodes.filter(first.contains).sorted() + nodes.filter { !first.contains($0) }.sorted()
    }
}
