/// The coordinator's table of which nodes store the result blob of each task. It is soft state, which nodes
/// report again after a restart; the digests themselves are in `DoneLog` (Jobs.md, Results).
public struct BlobLocations: Equatable, Sendable {

    private struct Node: Equatable, Sendable {
        let start: UInt64
        var sequence: UInt64
        var held: TaskSet
    }

    private var nodes: [NodeID: Node] = [:]
    private var nodesByTask: [[NodeID]]
    /// The tasks whose blob is on at least one node.
    public private(set) var held = TaskSet()

    /// Creates an empty table for `count` tasks.
    init(count: Int) { nodesByTask = Array(repeating: [], count: count) }

    /// Returns the nodes that store a task's blob, sorted.
    public func nodesWithBlob(of task: TaskID) -> [NodeID] { nodesByTask[task.index] }

    /// Returns the tasks whose blobs a node stores.
    public func held(by node: NodeID) -> TaskSet { nodes[node]?.held ?? TaskSet() }

    /// Returns the last sequence number from this process of `node`, or nil if a full report is needed.
    func sequence(of node: NodeID, start: UInt64) -> UInt64? {
        nodes[node].flatMap { $0.start == start ? $0.sequence : nil }
    }

    /// Records a new blob on `node`. A gap in the sequence numbers leads to a full report later.
    mutating func add(_ task: TaskID, at node: NodeID, start: UInt64, sequence: UInt64) {
        if nodes[node]?.start != start { forget(node) }
        var entry = nodes[node] ?? Node(start: start, sequence: 0, held: TaskSet())
        if sequence == entry.sequence &+ 1 { entry.sequence = sequence }
        if !entry.held.contains(task) {
            entry.held.insert(task)
            insert(node, task)
        }
        nodes[node] = entry
    }

    /// Replaces the list of a node's blobs, unless the report is outdated.
    mutating func replace(_ node: NodeID, start: UInt64, sequence: UInt64, held: TaskSet) {
        let old = nodes[node]
        if let old, old.start == start, old.sequence > sequence { return }
        let before = old?.held ?? TaskSet()
        for task in before.subtracting(held).tasks { remove(node, task) }
        for task in held.subtracting(before).tasks { insert(node, task) }
        nodes[node] = Node(start: start, sequence: sequence, held: held)
    }

    /// Forgets a blob that `node` has lost, or that did not match its digest.
    mutating func drop(_ task: TaskID, at node: NodeID) {
        guard nodes[node]?.held.contains(task) == true else { return }
        nodes[node]?.held.remove(task)
        remove(node, task)
    }

    /// Forgets the blobs of nodes that have died or restarted, or whose cache hangs.
    mutating func forgetDeadNodes(_ view: PeerView) {
        for (id, node) in nodes.sorted(by: { $0.key < $1.key }) where !view.canServeBlobs(id, node.start) {
            forget(id)
        }
    }

    private mutating func forget(_ node: NodeID) {
        guard let old = nodes.removeValue(forKey: node) else { return }
        for task in old.held.tasks { remove(node, task) }
    }

    private mutating func insert(_ node: NodeID, _ task: TaskID) {
        invariant(!nodesByTask[task.index].contains(node), "the blob of \(task) is listed twice on \(node)")
        nodesByTask[task.index] = (nodesByTask[task.index] + [node]).sorted()
        if nodesByTask[task.index].count == 1 { held.insert(task) }
    }

    private mutating func remove(_ node: NodeID, _ task: TaskID) {
        nodesByTask[task.index].removeAll { $0 == node }
        if nodesByTask[task.index].isEmpty { held.remove(task) }
    }
}
