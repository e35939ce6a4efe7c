public import Cluster
import Foundation
import Wire

/// What operators say about leaving, and what they are told. When a node goes, the protocol decides
/// (Members.md, Leaving).
public struct NodeDrains: Sendable {
    let id: NodeID
    let loop: NodeLoop
    let orders: PeerOrders
    let confirmations: ChangeConfirmations

    /// What came of an operator's wish that a node leave.
    public enum Removal: String, Sendable {
        /// It hands everything on, and leaves then.
        case draining
        /// It was dead, and is no member any more.
        case removed
    }

    /// Has a node leave the cluster: this one, another, or a dead one.
    ///
    /// - Parameter forced: also when finished mosaics are on that node alone, or nobody is there to take its
    ///   jobs.
    /// - Throws: `RuntimeError` or `BulkFailure`: it cannot be reached, or should not leave, and why.
    @discardableResult
    public func begin(_ node: NodeID, forced: Bool) async throws -> Removal {
        if await loop.look({ $0.membership.isRemovable(node) }) {
            loop.post(.remove(node))
            await loop.look { _ in }
            try await confirmations.ofRemoval(node)
            return .removed
        }
        try await order(.begin(forced: forced), to: node)
        return .draining
    }

    /// Has a node that is being drained stay. Nothing happens to another one.
    ///
    /// - Throws: `RuntimeError` or `BulkFailure`: it cannot be reached, or has left.
    public func cancel(of node: NodeID) async throws { try await order(.cancel, to: node) }

    private func order(_ order: DrainOrder, to node: NodeID) async throws {
        if node == id { return try await obey(order) }
        guard let member = await loop.members().first(where: { $0.id == node }) else {
            throw RuntimeError("no node is called \(node); list the nodes with arbutus members")
        }
        guard member.standing.isPresent else {
            throw RuntimeError("node \(node) is \(member.standing), so there is nothing to drain")
        }
        guard order != .cancel || member.record.claim.engine?.isLegacy == false else {
            throw RuntimeError("node \(node) is too old to call a drain off; restart it instead")
        }
        do {
            _ = try await orders.instruct(node, .drain(order))
        } catch BulkFailure.refused(_, let reason) {
            throw RuntimeError(reason)
        }
    }

    /// Hands an order to this node's protocol.
    func obey(_ order: DrainOrder) async throws {
        loop.post(.job(.drain(order)))
        // A look comes after the inputs before it.
        let (isDraining, duties) = await loop.look {
            ($0.isDraining, $0.jobs?.duties(now: MonotonicClock().now))
        }
        if order == .cancel, isDraining {
            throw RuntimeError("node \(id) has handed everything on and is leaving; start it again")
        }
        if order != .cancel, !isDraining {
            let reason = duties?.obstacle(on: id) ?? "node \(id) is stopping"
            throw RuntimeError("\(reason) (or force the removal)")
        }
    }
}

extension Duties {
    /// What no other node could take, and what to do; nil when there is nothing of the kind.
    func obstacle(on node: NodeID) -> String? {
        var found: [String] = []
        if let first = heldAlone.first, !hasHeir {
            let jobs = "the outputs of \(heldAlone.count) jobs, such as \(first),"
            found.append(
                hasSuccessor
                    ? "\(jobs) would be left to nodes that are too old to keep their plans; update one first"
                    : "\(jobs) are only on node \(node), or on nodes that leave, too; start another node, or "
                        + "call a drain off")
        }
        if coordinated > 0, !hasSuccessor {
            found.append(
                "no other node can take the \(coordinated) running jobs of node \(node); "
                    + "start one or wait for the jobs to end")
        }
        return found.isEmpty ? nil : found.joined(separator: "; ")
    }

    /// What a node that is being drained waits for.
    func sentence(on node: NodeID) -> String {
        if let obstacle = obstacle(on: node) { return "waiting: \(obstacle)" }
        let counts = [
            (held.count, "finished job"), (coordinated + kept, "running job"), (tasks, "task"),
        ].filter { $0.0 > 0 }.map { "\($0.0) \($0.1)\($0.0 == 1 ? "" : "s")" }
        return counts.isEmpty ? "everything is handed on" : "handing on " + counts.joined(separator: ", ")
    }
}
