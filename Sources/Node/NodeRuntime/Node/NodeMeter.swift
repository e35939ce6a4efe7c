import Blobs
import Cluster
import Engine
import Foundation
import Mosaic
import Synchronization
import Transport

/// Counts what a node does, for metrics and readiness.
public struct NodeMeter: Sendable {
    let node: ClusterNode

    /// What the protocol's thread knows for `figures`.
    private struct Snapshot: Sendable {
        var members: [String: Int]
        var jobs: [String: Int] = [:]
        var coordinates = 0
        var keeps = 0
        var waiting: [String: Int] = [:]
        var mosaics = [0, 0, 0]
        var tally: WorkTally

        init(_ node: Node) {
            members = ["alive": 1]
            let replaced = node.membership.replaced
            for member in node.membership.table.rows where !replaced.contains(member.id) {
                guard member.standing == .alive || !member.record.isGuest else { continue }
                members["\(member.standing)", default: 0] += 1
            }
            tally = node.workTally
            guard let known = node.jobs else { return }
            let counts = known.book.counts
            jobs = [
                "running": counts.running, "complete": counts.complete, "partial": counts.partial,
                "failed": counts.failed, "cancelled": counts.cancelled,
            ]
            (waiting, mosaics, keeps) = (
                counts.waiting, counts.mosaicsByCopies(in: known.view), known.keptCount
            )
            coordinates = known.coordinators.values.count { !$0.isOver }
        }
    }

    /// The figures now. The store is counted at most every 15 s.
    public func figures() async -> NodeFigures {
        let sight = await node.loop.look { Snapshot($0) }
        let network = await node.transport.counts()
        let (counts, checks) = (node.tally.counts, node.scrubber.findings)
        let solitude = await node.cluster.solitude()
        let warnings = await node.loop.look { [missed = node.wires.missed] in
            ClusterMembers.warnings(of: $0.membership, missed)
        }
        let expiring = ClusterWarning(certificateOf: "this node", expiry: node.certificateExpiry)
        func list(_ traffic: [String: NodeTally.Traffic]) -> [NodeFigures.Traffic] {
            traffic.sorted { $0.key < $1.key }.map {
                NodeFigures.Traffic(kind: $0.key, messages: $0.value.messages, bytes: $0.value.bytes)
            }
        }
        return NodeFigures(
            version: ArbutusVersion.string, engine: node.shell.parts.fingerprint,
            isReady: node.isReady && solitude?.isShutOut != true, isLeaving: node.isLeaving.withLock { $0 },
            solitude: solitude, warnings: warnings + [expiring].compactMap(\.self),
            certificateExpiry: node.certificateExpiry,
            disks: [DiskFigures("data", node.dataFolder), DiskFigures("mosaics", node.outputs.folder)]
                .compactMap(
                    \.self),
            members: sight.members, jobs: sight.jobs, waiting: sight.waiting, mosaics: sight.mosaics,
            checkedBytes: checks.bytes,
            damagedCopies: ["repaired": checks.repaired, "unrepaired": checks.unrepaired],
            coordinates: sight.coordinates, keeps: sight.keeps, tasksAtWork: node.shell.pool.count,
            slots: node.shell.parts.limits.threads,
            startedTasks: node.shell.startedTasks.load(ordering: .relaxed), tasks: counts.tasks,
            assemblies: counts.assemblies,
            work: sight.tally, stealsOut: counts.stealsOut,
            sent: list(counts.sent), received: list(counts.received),
            datagramsSent: NodeFigures.Traffic(
                kind: "gossip", messages: network.datagramsSent, bytes: network.datagramBytesSent),
            datagramsReceived: NodeFigures.Traffic(
                kind: "gossip", messages: network.datagramsReceived, bytes: network.datagramBytesReceived),
            datagramsDropped: [
                "forged": network.datagramsForged, "other_version": network.datagramsOfOtherVersion,
                "unknown_key": network.datagramsUnderUnknownKey, "wrong_size": network.datagramsOfWrongSize,
                "unsent": network.datagramsUnsent,
            ], handshakesFailed: network.handshakesFailed,
            connectionsTurnedAway: network.connectionsTurnedAway,
            inputsDropped: node.loop.droppedInputs, isUplinkFull: node.uplink.isFull,
            store: await storeUsage())
    }

    private func storeUsage() async -> BlobStore.Usage {
        await withCheckedContinuation { continuation in
            node.operations.async(flags: .barrier) { [self] in
                let known = node.storeCount.withLock { $0 }
                if let known, ContinuousClock.now - known.at < .seconds(15) {
                    return continuation.resume(returning: known.usage)
                }
                let usage = node.shell.parts.store.usage()
                node.storeCount.withLock { $0 = (usage, .now) }
                continuation.resume(returning: usage)
            }
        }
    }
}
