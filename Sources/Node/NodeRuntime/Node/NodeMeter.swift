import Basics
import Blobs
import Cluster
import Engine
import Foundation
import NodeDisk
import NodeState
import NodeWork
import Platform
import Synchronization
import Threads
import Transfers
import Transport

/// Collects a node's metrics and readiness from its components.
public struct NodeMeter: Sendable {
    let node: ClusterNode

    /// The metrics that must be read on the protocol's thread.
    private struct Snapshot: Sendable {
        var members: [String: Int]
        var jobs: [String: Int] = [:]
        var coordinates = 0
        var recordReplicas = 0
        var waiting: [String: Int] = [:]
        /// The numbers of mosaics with zero, one, and several replicas.
        var mosaics = [0, 0, 0]
        var tally: WorkTally

        init(_ node: Node) {
            members = ["alive": 1]
            let replaced = node.membership.replaced
            for member in node.membership.table.rows where !replaced.contains(member.id) {
                guard member.status == .alive || !member.record.isGuest else { continue }
                members["\(member.status)", default: 0] += 1
            }
            tally = node.workTally
            guard let known = node.jobs else { return }
            let counts = known.jobTable.counts
            jobs = [
                "running": counts.running, "complete": counts.complete, "partial": counts.partial,
                "failed": counts.failed, "cancelled": counts.cancelled,
            ]
            waiting = counts.waiting
            mosaics = node.failureRisk.resultsByReplicaCount
            recordReplicas = known.replicatedRecordCount
            coordinates = known.coordinators.values.count { !$0.isOver }
        }
    }

    /// Returns the current metrics. The blob store is measured at most every 15 s.
    public func figures() async -> NodeFigures {
        let snapshot = await node.loop.readState { Snapshot($0) }
        let network = await node.network.transport.counts()
        let counts = node.tally.counts
        let checks = node.scrubber.findings
        let states = node.resources.disks.disks
        let folders = [("data", node.setup.data), ("mosaics", node.resources.outputs.folder)]
        let cache = node.resources.store
        async let disks = node.caches.diskFigures.value { folders.compactMap { DiskFigures($0, $1) } }
        async let usage = node.caches.storeUsage.value { cache.usage() }
        let isolation = await node.cluster.isolationReason()
        let warnings = await node.loop.readState { [missed = node.network.links.missed] in
            ClusterMembers.warnings(of: $0.membership, missed, at: node.clock.now)
        }
        let expiring = ClusterWarning(
            certificateOf: "this node", expiry: node.certificateExpiry, now: node.clock.unixTime)
        func list(_ traffic: [String: NodeCounters.Traffic]) -> [NodeFigures.Traffic] {
            traffic.sorted { $0.key < $1.key }.map {
                NodeFigures.Traffic(kind: $0.key, messages: $0.value.messages, bytes: $0.value.bytes)
            }
        }
        return NodeFigures(
            version: ArbutusVersion.string, engine: node.resources.fingerprint,
            isReady: node.isReady && isolation?.isShutOut != true, isLeaving: node.lifecycle.isLeaving,
            isolationReason: isolation, warnings: warnings + [expiring].compactMap(\.self),
            certificateExpiry: node.certificateExpiry,
            disks: await disks ?? [], diskStates: states,
            members: snapshot.members, jobs: snapshot.jobs, waiting: snapshot.waiting,
            mosaics: snapshot.mosaics,
            checkedBytes: checks.bytes,
            damagedCopies: ["repaired": checks.repaired, "unrepaired": checks.unrepaired],
            coordinates: snapshot.coordinates, recordReplicas: snapshot.recordReplicas,
            tasksAtWork: node.shell.tasks.count,
            slots: node.resources.limits.threads,
            startedTasks: node.shell.tasks.startedCount, tasks: counts.tasks,
            assemblies: counts.assemblies,
            work: snapshot.tally, stealsOut: counts.stealsOut,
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
            inputsDropped: node.loop.droppedInputs, isUplinkFull: node.network.uplink.isFull,
            store: await usage)
    }
}
