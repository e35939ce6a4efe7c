public import Cluster
import Foundation
import NodeState
import Threads
import Transfers
import Wire

/// Starts and cancels drains, in which a node hands over its work and data and then leaves the cluster. The
/// protocol decides when the node may leave (Members.md, Leaving).
public struct NodeDrains: Sendable {
    let id: NodeID
    let loop: NodeLoop
    let peers: any PeerFiles
    let confirmations: ChangeConfirmations

    /// The outcome of a request to remove a node.
    public enum Removal: String, Sendable {
        /// The node is handing over its work and data, and will then leave.
        case draining
        /// The node was dead, and is no longer a member.
        case removed
    }

    /// Removes any node from the cluster, and drains it first if it is alive.
    ///
    /// - Parameter forced: whether to proceed even if the node has the only replica of a mosaic, or no other
    ///   node can take over its jobs.
    /// - Throws: `RuntimeError` or `BulkFailure` if the node is unreachable or should not leave.
    @discardableResult
    public func begin(_ node: NodeID, forced: Bool) async throws -> Removal {
        if await loop.readState({ $0.membership.isRemovable(node) }) {
            loop.post(.remove(node))
            await loop.readState { _ in }
            try await confirmations.ofRemoval(node)
            return .removed
        }
        try await order(.begin(forced: forced), to: node)
        return .draining
    }

    /// Cancels a node's drain. It has no effect on a node that is not being drained.
    ///
    /// - Throws: `RuntimeError` or `BulkFailure`: it cannot be reached, or has left.
    public func cancel(of node: NodeID) async throws { try await order(.cancel, to: node) }

    private func order(_ order: DrainOrder, to node: NodeID) async throws {
        if node == id { return try await execute(order) }
        guard let member = await loop.members().first(where: { $0.id == node }) else {
            throw RuntimeError("unknown node \(node); to list the nodes, run arbutus members")
        }
        guard member.status.isPresent else {
            throw RuntimeError("node \(node) is \(member.status), so there is nothing to drain")
        }
        guard await loop.readState({ $0.membership.isConnected(to: node) }) else {
            throw RuntimeError(
                "this node has no connection to node \(node); send the command to that node, or to one that "
                    + "is connected to it")
        }
        do {
            _ = try await peers.instruct(node, .drain(order))
        } catch BulkFailure.refused(_, let reason) {
            throw RuntimeError(reason)
        }
    }

    /// Hands an order to this node's protocol.
    func execute(_ order: DrainOrder) async throws {
        loop.post(.job(.drain(order)))
        // Reading the state waits until the posted input has been processed.
        let (isDraining, duties) = await loop.readState {
            ($0.isDraining, $0.jobs?.duties)
        }
        if order == .cancel, isDraining {
            throw RuntimeError("node \(id) has handed over all its work and is leaving; start it again")
        }
        if order != .cancel, !isDraining {
            let reason = duties?.obstacle(on: id) ?? "node \(id) is stopping"
            throw RuntimeError("\(reason) (or force the removal)")
        }
    }
}

extension Duties {
    /// Returns a message about the work or data that no other node can take over, if there is any.
    func obstacle(on node: NodeID) -> String? {
        var found: [String] = []
        if let first = heldAlone.first, !hasReplicaTarget {
            let jobs = "the outputs of \(heldAlone.count) jobs, such as \(first),"
            found.append(
                "\(jobs) are only on node \(node), or on nodes that are also leaving; start another node, "
                    + "or cancel a drain")
        }
        if coordinated > 0, !hasSuccessor {
            found.append(
                "no other node can take the \(coordinated) running jobs of node \(node); "
                    + "start one or wait for the jobs to end")
        }
        return found.isEmpty ? nil : found.joined(separator: "; ")
    }

    /// Returns a message that says what a draining node is waiting for.
    func sentence(on node: NodeID) -> String {
        if let obstacle = obstacle(on: node) { return "waiting: \(obstacle)" }
        let counts = [
            (held.count, "finished job"), (coordinated + kept, "running job"), (tasks, "task"),
        ].filter { $0.0 > 0 }.map { "\($0.0) \($0.1)\($0.0 == 1 ? "" : "s")" }
        return counts.isEmpty ? "everything is handed over" : "handing over " + counts.joined(separator: ", ")
    }
}
