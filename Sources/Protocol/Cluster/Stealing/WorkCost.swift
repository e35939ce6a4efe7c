/// Estimates what tasks cost on a given node, including the transfer of inputs, in seconds of one core. The
/// initial assignment, stealing, speculation and the placement of assembly all use it (Stealing.md, The cost
/// rule).
package struct WorkCost {
    /// The CPU time that a byte takes at each end of a link, for copying and encryption.
    package static let perByte = 2e-9

    /// The CPU time of the tasks themselves.
    let computing: Double
    /// The bytes of inputs that each other node has to send.
    private(set) var sent: [NodeID: Int] = [:]

    /// - Parameter readsAll: the node has found all files on its own disk, whatever the plan says.
    init(of tasks: TaskSet, on node: NodeID, in plan: JobPlan, readsAll: Bool = false) {
        computing = plan.cost(tasks)
        for group in plan.inputs where !readsAll && !group.readers.contains(node) {
            let bytes = group.bytes(tasks)
            if bytes > 0 { sent[group.provider, default: 0] += bytes }
        }
    }

    /// The bytes of inputs that the node receives.
    var received: Int { sent.values.reduce(0, +) }

    /// The CPU time of the node that runs the tasks.
    var working: Double { computing + Double(received) * Self.perByte }

    /// Returns the CPU time of a node that sends inputs.
    func serving(by provider: NodeID) -> Double { Double(sent[provider] ?? 0) * Self.perByte }

    /// Whether a second copy of the work would noticeably delay the nodes that send its inputs, which is
    /// assumed if transfers add more than a quarter to the CPU time.
    var burdensProviders: Bool { working > 1.25 * computing }
}

extension JobPlan {
    /// Returns whether a node needs no other node's disk for any task.
    func isLocal(to node: NodeID) -> Bool { inputs.allSatisfy { $0.readers.contains(node) } }

    /// Returns the seconds per unit of cost that a task has taken so far if its inputs come from other nodes,
    /// and 0 otherwise. This reveals a slow link before the node has finished a task and measured its speed.
    func receivingRate(of task: TaskID, on node: NodeID, after elapsed: Span) -> Double {
        let cost = WorkCost(of: TaskSet([task]), on: node, in: self)
        return cost.burdensProviders && cost.computing > 0 ? elapsed.seconds / cost.computing : 0
    }

    /// Returns the tasks whose main inputs a node does not have.
    func remoteTasks(of node: NodeID) -> TaskSet {
        zip(inputs, tasksByInput).reduce(TaskSet()) { remote, pair in
            let (group, tasks) = pair
            return group.readers.contains(node) ? remote : remote.union(tasks)
        }
    }
}
