import Cluster

#if canImport(FoundationEssentials)
    internal import FoundationEssentials
#else
    internal import Foundation
#endif

/// Encodes and decodes the order to assemble a partition, which is a group of a job's output files.
extension ProtoPartitionOrder {
    init(_ order: PartitionOrder) {
        self.init()
        (plan, missing) = (Data(order.plan), Data(order.missing))
        (number, count) = (UInt32(clamping: order.number), UInt32(clamping: order.count))
        let sorted = order.sources.sorted { $0.key < $1.key }
        sources = sorted.map(\.key.short)
        held = sorted.map { Data($0.value) }
        if let node = order.replica { replica = node.short }
        isolated = order.isIsolated
    }

    func decoded() throws(WireError) -> PartitionOrder {
        guard number >= 1, number <= count, count <= ChildOrigin.maxCount else {
            throw .refused("assemble.number", "there is no partition \(number) of \(count)")
        }
        guard sources.count == held.count else {
            throw .refused("assemble.held", "\(held.count) sets for \(sources.count) nodes")
        }
        var tasksByProvider: [NodeID: TaskSet] = [:]
        for (node, tasks) in zip(sources, held) {
            tasksByProvider[NodeID(short: node)] = try Field.tasks(tasks, "assemble.held")
        }
        var order = PartitionOrder(
            plan: try Field.digest(plan, "assemble.plan"), number: Int(number), count: Int(count),
            missing: try Field.tasks(missing, "assemble.missing"), sources: tasksByProvider,
            replica: hasReplica ? NodeID(short: replica) : nil)
        order.isIsolated = isolated
        return order
    }
}

extension ProtoPartitionReport {
    init(_ key: PartitionKey, _ failure: PartitionFailure?) {
        self.init()
        self.key = Data(key.encoded)
        guard let failure else { return }
        fatal = failure.isFatal
        self.failure = failure.reason.truncatedForWire
        lost = Data(failure.lost)
        unreachable = Data(failure.unreachable)
    }

    func decoded() throws(WireError) -> JobMessage.Report {
        var details = PartitionFailure(
            reason: try Field.text(failure, most: WireLimit.textBytes, "partition.failure"),
            lost: try Field.tasks(lost, "partition.lost"),
            unreachable: try Field.tasks(unreachable, "partition.unreachable"))
        details.isFatal = fatal
        guard let key = PartitionKey(encoded: try Field.digest(key, "partition.key")) else {
            throw .refused("partition.key", "it is not the key of a partition")
        }
        return .partition(key: key, hasFailure ? details : nil)
    }
}
