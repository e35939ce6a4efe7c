// This extension diagnoses network partitions and replaced nodes for display. The protocol also uses it to
// forget replaced nodes sooner.

/// Evidence of a network partition: the hosts of a large part of the cluster do not answer.
public struct SuspectedPartition: Equatable, Sendable {
    /// The number of nodes whose hosts do not answer.
    public let silent: Int
    /// The number of nodes that should be present, including this one.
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
        let replacedRows = table.rows.lazy.filter {
            $0.status == .dead && !$0.record.address.text.isEmpty && taken.contains($0.record.address)
        }
        return Set(replacedRows.map(\.id))
    }

    /// Where live nodes listen, ourselves among them.
    var addressesInUse: Set<Address> {
        let alive = table.rows.filter { $0.status == .alive }.map(\.record) + [record].compactMap(\.self)
        // The address of a dial-only node may be that of a NAT router, with other nodes behind it.
        return Set(alive.filter { $0.reachability?.isDialOnly != true }.map(\.address))
    }

    /// Whether half of the cluster fell silent within the last five minutes.
    ///
    /// A host that refuses connections is reachable, so it does not count. Nor do nodes that announced their
    /// shutdown, or guests (temporary compute nodes).
    public var suspectedPartition: SuspectedPartition? {
        let replaced = replaced
        let expected = table.rows.filter {
            $0.status != .left && !$0.hasShutDown && !$0.record.isGuest && !replaced.contains($0.id)
        }
        let silent = expected.filter { $0.status != .alive && $0.dialFailure == .timedOut }
        guard expected.count >= 2, silent.count * 2 > expected.count,
            silent.contains(where: { now - $0.since < .seconds(300) })
        else { return nil }
        return SuspectedPartition(silent: silent.count, expected: expected.count + 1)
    }
}
