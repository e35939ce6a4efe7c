// This is the one rule for what work costs at a node. The first assignment, stealing, copies and the choice
// of home nodes all use it (Stealing.md, The cost rule).

/// What some tasks cost if a given node runs them. CPU time is in the plan's unit, seconds of one core.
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

    /// Whether a second copy of the work would noticeably delay the nodes that send its inputs.
    var burdensProviders: Bool { working > 1.25 * computing }
}

extension JobPlan {
    /// Returns whether a node needs no other node's disk for any task.
    func isLocal(to node: NodeID) -> Bool { inputs.allSatisfy { $0.readers.contains(node) } }

    /// Returns the tasks whose main inputs a node does not have.
    func remoteTasks(of node: NodeID) -> TaskSet {
        zip(inputs, tasksByInput).reduce(TaskSet()) { $1.0.readers.contains(node) ? $0 : $0.union($1.1) }
    }
}
