// What people are told about the cluster as a whole. The protocol decides nothing by it, but
// forgets sooner who was replaced.

/// The network between nodes may be cut: a large part of the cluster is silent, down to its machines.
public struct SuspectedPartition: Equatable, Sendable {
    /// Nodes that do not answer, nor do their machines.
    public let silent: Int
    /// Nodes that should be there, ourselves among them.
    public let expected: Int

    public init(silent: Int, expected: Int) {
        self.silent = silent
        self.expected = expected
    }
}

extension Membership {
    /// Dead members whose address a live one has now. An address has one process at a time: the node came
    /// back with an empty data folder, and thus as a new one.
    public var replaced: Set<NodeID> {
        guard table.count(.dead) > 0 else { return [] }
        let taken = addressesInUse
        let twins = table.rows.lazy.filter {
            $0.standing == .dead && !$0.record.address.text.isEmpty && taken.contains($0.record.address)
        }
        return Set(twins.map(\.id))
    }

    /// Where live nodes listen, ourselves among them.
    var addressesInUse: Set<Address> {
        let others = table.rows.lazy.filter { $0.standing == .alive }.map(\.record.address)
        return Set(others).union([record?.address].compactMap(\.self))
    }

    /// Whether half of the cluster fell silent within the last five minutes.
    ///
    /// A machine that refuses connections can be reached, so its node was killed; a node that said that it
    /// shuts down is not missed, nor is a guest.
    public var suspectedPartition: SuspectedPartition? {
        let replaced = replaced
        let expected = table.rows.filter {
            $0.standing != .left && !$0.hasShutDown && !$0.record.isGuest && !replaced.contains($0.id)
        }
        let silent = expected.filter { $0.standing != .alive && $0.dialFailure == .timedOut }
        guard expected.count >= 2, silent.count * 2 > expected.count,
            silent.contains(where: { now - $0.since < .seconds(300) })
        else { return nil }
        return SuspectedPartition(silent: silent.count, expected: expected.count + 1)
    }
}
